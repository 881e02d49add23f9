using System.Buffers.Binary;
using Dcp.Net;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// A relay's position in its input. Bytes that pass are written late, so that many messages need only one write.
/// </summary>
/// <param name="output">Null while a client has no server; nothing may pass then.</param>
internal ref struct RelayCursor(ReadOnlySpan<byte> input, Connection? output)
{
    private readonly ReadOnlySpan<byte> _input = input;

    /// <summary>Bytes before this offset have been written or dropped.</summary>
    private int _writtenOffset;

    /// <summary>The number of bytes that have been read.</summary>
    internal int Position { get; private set; }

    internal readonly bool HasMore => Position < _input.Length;

    internal readonly ReadOnlySpan<byte> Remaining => _input[Position..];

    /// <summary>Reads bytes that go to the output as they are.</summary>
    internal void Forward(int count) => Position += count;

    /// <summary>Forwards messages by their lengths, up to one that is incomplete, invalid or of another type.</summary>
    internal void ForwardMessages(byte type)
    {
        var rest = Remaining;
        while (rest.Length >= MessageScanner.HeaderSize && rest[0] == type)
        {
            var length = BinaryPrimitives.ReadInt32BigEndian(rest[1..]);
            if (length < sizeof(int) || length >= rest.Length)
                break;
            rest = rest[(1 + length)..];
        }

        Position = _input.Length - rest.Length;
    }

    /// <summary>Reads bytes that the output does not get. Flushes the bytes before them.</summary>
    internal void Drop(int count)
    {
        Flush();
        _writtenOffset = Position += count;
    }

    /// <summary>Writes the bytes that have passed. Call it before writing anything else to the output.</summary>
    internal void Flush()
    {
        if (_writtenOffset == Position)
            return;
        output!.Write(_input[_writtenOffset..Position]);
        _writtenOffset = Position;
    }
}
