using System.Buffers;
using System.Buffers.Binary;
using Dcp.Wire;

namespace Dcp.Server.Notifications;

/// <summary>Writes NotificationResponse messages from their bodies.</summary>
internal static class NotificationWriter
{
    /// <summary>
    /// A client recognizes its own notifications by the process id from its login. So that id replaces the id of its
    /// server, if both are given.
    /// </summary>
    internal static void Write(
        IBufferWriter<byte> output,
        ReadOnlySpan<byte> body,
        int clientProcessId = 0,
        int serverProcessId = 0
    )
    {
        var length = MessageScanner.HeaderSize + body.Length;
        var message = output.GetSpan(length);
        message[0] = (byte)BackendCode.NotificationResponse;
        BinaryPrimitives.WriteInt32BigEndian(message[1..], length - 1);
        body.CopyTo(message[MessageScanner.HeaderSize..]);
        if (BinaryPrimitives.TryReadInt32BigEndian(body, out var senderId) && senderId == serverProcessId)
            BinaryPrimitives.WriteInt32BigEndian(message[MessageScanner.HeaderSize..], clientProcessId);
        output.Advance(length);
    }
}
