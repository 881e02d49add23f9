using System.Buffers.Binary;
using System.Text;
using Dcp.Wire;

namespace Dcp.Server.Notifications;

/// <summary>One notification as sent by the database. All clients that receive it share its bytes.</summary>
/// <param name="Channel">The channel's name.</param>
/// <param name="Message">The whole message, including its header.</param>
internal sealed record SharedNotification(string Channel, byte[] Message)
{
    private const int ProcessIdSize = 4;
    private const int QueueNodeSize = 48;

    /// <summary>The text is the same in every encoding.</summary>
    internal bool IsAscii { get; } = Ascii.IsValid(Message.AsSpan(MessageScanner.HeaderSize + ProcessIdSize));

    /// <summary>The memory for the message and its place in a queue, in bytes.</summary>
    internal int Size => Message.Length + QueueNodeSize;

    internal static SharedNotification Create(string channel, ReadOnlySpan<byte> body) =>
        new(channel, BuildMessage(body));

    /// <summary>
    /// The message with this body. A client recognizes its own notifications by the process id from its login, so this
    /// replaces the id of its server.
    /// </summary>
    internal static byte[] BuildClientMessage(ReadOnlySpan<byte> body, int clientProcessId, int serverProcessId)
    {
        var message = BuildMessage(body);
        var senderId = message.AsSpan(MessageScanner.HeaderSize);
        if (senderId.Length >= ProcessIdSize && BinaryPrimitives.ReadInt32BigEndian(senderId) == serverProcessId)
            BinaryPrimitives.WriteInt32BigEndian(senderId, clientProcessId);
        return message;
    }

    /// <summary>The message with this body, unchanged.</summary>
    internal static byte[] BuildMessage(ReadOnlySpan<byte> body)
    {
        var message = new byte[MessageScanner.HeaderSize + body.Length];
        message[0] = (byte)BackendCode.NotificationResponse;
        BinaryPrimitives.WriteInt32BigEndian(message.AsSpan(1), 4 + body.Length);
        body.CopyTo(message.AsSpan(MessageScanner.HeaderSize));
        return message;
    }
}
