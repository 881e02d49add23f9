using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;

namespace Dcp.Wire;

/// <summary>
/// Finds message boundaries in a stream that arrives in arbitrary chunks. It stores the five bytes of a header and a
/// count, never a body, and allocates nothing. A mutable struct: keep it in a field and never copy it. One thread at a
/// time.
/// </summary>
/// <remarks>
/// Call <see cref="Next"/> with the unread rest of a chunk until the rest is empty. For each message it returns
/// <see cref="ScanResult.Header"/> once, and <see cref="ScanResult.Complete"/> once at the end of the body. That is
/// also true for an empty body, with an empty rest: after <c>Header</c>, call it again at once if
/// <see cref="BodyLength"/> is 0. Otherwise a message that is already complete waits for the next chunk.
/// Code that forwards messages must not send an incomplete header. When it is complete, write all five bytes of
/// <see cref="Header"/> and continue after the consumed bytes, or write something else: nothing of this message was
/// sent yet. <see cref="TryReadComplete"/> handles a message that is complete in the chunk in one step.
/// <c>default</c> has a limit of 0 and refuses every message.
/// </remarks>
public struct MessageScanner
{
    /// <summary>The largest value that PostgreSQL accepts in a length field (1 GiB - 1).</summary>
    public const int MaxMessageLength = 0x3FFF_FFFF;

    public const int HeaderSize = MessageHeader.Size;

    private readonly int _maxLength;
    private MessageHeader _header;
    private byte _headerBytesRead;
    private bool _hasBadLength;
    private int _bodyLength;
    private int _bodyRemaining;

    /// <param name="maxLength">Largest accepted value of the length field, which counts itself: the largest body is 4
    /// bytes shorter.</param>
    public MessageScanner(int maxLength) => _maxLength = maxLength;

    /// <summary>
    /// Type byte of the current message; valid from <see cref="ScanResult.Header"/> until the next header begins.
    /// </summary>
    public readonly byte Type => _header[0];

    /// <summary>Length of the current message's body, without the header.</summary>
    public readonly int BodyLength => _bodyLength;

    /// <summary>The number of body bytes of the current message that have not arrived.</summary>
    public readonly int BodyRemaining => _bodyRemaining;

    /// <summary>The number of header bytes read so far, 0 to 5; 1 to 4 only while a header is incomplete.</summary>
    public readonly int HeaderBytesRead => _headerBytesRead;

    /// <summary>
    /// The current header's bytes. While it is incomplete, only the first <see cref="HeaderBytesRead"/> are valid.
    /// </summary>
    [UnscopedRef]
    public readonly ReadOnlySpan<byte> Header => _header;

    /// <summary>The next byte begins a message: neither header bytes nor body bytes are missing.</summary>
    public readonly bool AtBoundary => _headerBytesRead == 0 && !_hasBadLength;

    /// <summary>The header of a message without a body was read, so the message is complete.</summary>
    public readonly bool IsInEmptyMessage => HeaderBytesRead == HeaderSize && BodyRemaining == 0;

    /// <summary>Moves to the next event of the stream.</summary>
    /// <param name="chunk">The unread rest of the received data.</param>
    /// <param name="consumed">The number of bytes used from the chunk's start: header bytes with
    /// <see cref="ScanResult.Header"/>, <see cref="ScanResult.NeedHeader"/> and <see cref="ScanResult.BadLength"/>,
    /// body bytes with <see cref="ScanResult.NeedBody"/> and <see cref="ScanResult.Complete"/>. Never both.</param>
    public ScanResult Next(ReadOnlySpan<byte> chunk, out int consumed)
    {
        if (_headerBytesRead == MessageHeader.Size)
            return NextBody(chunk, out consumed);
        if (_headerBytesRead == 0 && chunk.Length >= MessageHeader.Size && !_hasBadLength)
        {
            chunk[..MessageHeader.Size].CopyTo(_header);
            consumed = MessageHeader.Size;
            return ParseHeader();
        }
        return NextSplitHeader(chunk, out consumed);
    }

    /// <summary>
    /// Reads one message if the scanner is at a boundary and the chunk contains all of it: <paramref
    /// name="totalLength"/> bytes with the header. <see cref="Type"/> and <see cref="BodyLength"/> describe it.
    /// Otherwise, also for an invalid length, returns false and changes nothing. Then call <see cref="Next"/>.
    /// </summary>
    public bool TryReadComplete(ReadOnlySpan<byte> chunk, out int totalLength)
    {
        totalLength = 0;
        if (_headerBytesRead != 0 || _hasBadLength || chunk.Length < MessageHeader.Size)
            return false;
        var length = BinaryPrimitives.ReadInt32BigEndian(chunk[1..]);
        if (length < 4 || length > _maxLength || length > chunk.Length - 1)
            return false;
        chunk[..MessageHeader.Size].CopyTo(_header);
        _bodyLength = length - 4;
        totalLength = length + 1;
        return true;
    }

    private ScanResult NextBody(ReadOnlySpan<byte> chunk, out int consumed)
    {
        if (_bodyRemaining > chunk.Length)
        {
            consumed = chunk.Length;
            _bodyRemaining -= consumed;
            return ScanResult.NeedBody;
        }
        consumed = _bodyRemaining;
        _bodyRemaining = 0;
        _headerBytesRead = 0;
        return ScanResult.Complete;
    }

    private ScanResult NextSplitHeader(ReadOnlySpan<byte> chunk, out int consumed)
    {
        consumed = 0;
        if (_hasBadLength)
            return ScanResult.BadLength;
        consumed = Math.Min(MessageHeader.Size - _headerBytesRead, chunk.Length);
        chunk[..consumed].CopyTo(((Span<byte>)_header)[_headerBytesRead..]);
        if (_headerBytesRead + consumed < MessageHeader.Size)
        {
            _headerBytesRead += (byte)consumed;
            return ScanResult.NeedHeader;
        }
        return ParseHeader();
    }

    private ScanResult ParseHeader()
    {
        var length = BinaryPrimitives.ReadInt32BigEndian(((ReadOnlySpan<byte>)_header)[1..]);
        if (length < 4 || length > _maxLength)
        {
            _hasBadLength = true;
            _headerBytesRead = 0;
            return ScanResult.BadLength;
        }
        _headerBytesRead = MessageHeader.Size;
        _bodyLength = _bodyRemaining = length - 4;
        return ScanResult.Header;
    }
}
