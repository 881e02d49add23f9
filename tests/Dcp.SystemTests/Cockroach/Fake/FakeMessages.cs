using System.Buffers;
using System.Buffers.Binary;
using System.Text;

namespace Dcp.SystemTests.Cockroach.Fake;

/// <summary>The few messages that a node writes itself.</summary>
internal static class FakeMessages
{
    internal static byte[] Create(char type, params ReadOnlySpan<string> texts)
    {
        ArrayBufferWriter<byte> body = new();
        foreach (var text in texts)
        {
            body.Write(Encoding.UTF8.GetBytes(text));
            body.Write("\0"u8);
        }

        return Create(type, body.WrittenSpan);
    }

    internal static byte[] Create(char type, ReadOnlySpan<byte> body)
    {
        var message = new byte[5 + body.Length];
        message[0] = (byte)type;
        BinaryPrimitives.WriteInt32BigEndian(message.AsSpan(1), 4 + body.Length);
        body.CopyTo(message.AsSpan(5));
        return message;
    }

    internal static byte[] CreateError(string severity, string sqlState, string message) =>
        Create('E', [$"S{severity}", $"V{severity}", $"C{sqlState}", $"M{message}", ""]);

    /// <summary>A packet without a type: a startup packet, a cancel request.</summary>
    internal static byte[] CreatePacket(ReadOnlySpan<byte> body)
    {
        var packet = new byte[4 + body.Length];
        BinaryPrimitives.WriteInt32BigEndian(packet, packet.Length);
        body.CopyTo(packet.AsSpan(4));
        return packet;
    }

    /// <summary>Reads the zero-terminated string at a position in a message.</summary>
    internal static string ReadText(ReadOnlySpan<byte> message, int position)
    {
        var rest = message[position..];
        var end = rest.IndexOf((byte)0);
        return Encoding.UTF8.GetString(end < 0 ? rest : rest[..end]);
    }
}
