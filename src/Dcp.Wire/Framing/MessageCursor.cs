using System.Buffers.Binary;

namespace Dcp.Wire;

/// <summary>
/// Walks over the whole messages at the start of a buffer. It stops before one that is incomplete or has an invalid
/// length. Streams whose messages may be split need a <see cref="MessageScanner"/>.
/// </summary>
public ref struct MessageCursor(ReadOnlySpan<byte> input)
{
    /// <summary>The bytes after the last message that was read.</summary>
    public ReadOnlySpan<byte> Remaining { get; private set; } = input;

    /// <summary>Reads a client's next message.</summary>
    public bool TryRead(out FrontendCode type, out ReadOnlySpan<byte> body)
    {
        var input = Remaining;
        var length = input.Length < MessageHeader.Size ? 0 : BinaryPrimitives.ReadInt32BigEndian(input[1..]);
        if (length < 4 || length >= input.Length)
        {
            type = default;
            body = default;
            return false;
        }

        type = (FrontendCode)input[0];
        body = input[MessageHeader.Size..(length + 1)];
        Remaining = input[(length + 1)..];
        return true;
    }

    /// <summary>Reads a server's next message.</summary>
    public bool TryReadResponse(out BackendCode type, out ReadOnlySpan<byte> body)
    {
        var isRead = TryRead(out var code, out body);
        type = (BackendCode)code;
        return isRead;
    }
}
