using System.Buffers;

namespace Dcp.Wire;

/// <summary>
/// Collects whole messages that have to be parsed. A body within one chunk is returned as a slice of that chunk. Only a
/// split one is copied to a pooled buffer, which is rented after its length was checked against the limit. One thread
/// at a time. The owner calls <see cref="Reset"/> after reading a body (the next call does it too), so that an idle
/// connection holds no buffer, and <see cref="Dispose"/> at its end.
/// </summary>
/// <remarks>
/// There are three ways to use this type, which must not be mixed within one message: <see cref="Next"/> reads headers
/// itself; <see cref="NextStartup"/> reads packets without type byte; <see cref="Begin"/> and <see cref="Add"/> collect
/// the body of a message whose header a <see cref="MessageScanner"/> has read. Every returned body is valid until the
/// next call or until the chunk is released, whichever comes first.
/// </remarks>
public sealed class MessageAssembler : IDisposable
{
    /// <summary>PostgreSQL's limit of a startup packet, its length field included.</summary>
    public const int MaxStartupLength = 10_000;

    private readonly int _maxBodyLength;
    private readonly ArrayPool<byte> _pool;
    private MessageScanner _scanner = new(int.MaxValue);
    private byte[]? _buffer;
    private int _bodyBytesRead;
    private int _bodyLength;
    private int _lengthBytesRead;
    private int _startupLength;
    private bool _inBody;
    private bool _skipsBody;

    /// <param name="maxBodyLength">Longest body that is collected, in bytes.</param>
    /// <param name="pool">The pool for buffers; the shared one by default.</param>
    public MessageAssembler(int maxBodyLength, ArrayPool<byte>? pool = null)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(maxBodyLength);
        _maxBodyLength = maxBodyLength;
        _pool = pool ?? ArrayPool<byte>.Shared;
    }

    /// <summary>A buffer is rented.</summary>
    public bool HoldsBuffer => _buffer is not null;

    /// <summary>The length of the current message's body, once its header is complete.</summary>
    public int BodyLength => _bodyLength;

    /// <summary>Reads the next whole message of a stream of messages.</summary>
    public AssembleResult Next(ReadOnlySpan<byte> chunk, out int consumed, out byte type, out ReadOnlySpan<byte> body)
    {
        body = default;
        consumed = 0;
        if (!_inBody)
        {
            var scanResult = _scanner.Next(chunk, out consumed);
            type = _scanner.Type;
            if (scanResult == ScanResult.BadLength)
                return AssembleResult.BadLength;
            if (scanResult == ScanResult.NeedHeader)
            {
                ReturnBuffer();
                return AssembleResult.NeedMore;
            }
            var beginResult = Begin(_scanner.BodyLength);
            if (beginResult != AssembleResult.NeedMore)
                return beginResult;
        }
        type = _scanner.Type;
        _scanner.Next(chunk[consumed..], out var partLength);
        var part = chunk.Slice(consumed, partLength);
        consumed += partLength;
        if (!_skipsBody)
            return Add(part, out body);

        _inBody = _skipsBody = !_scanner.AtBoundary;
        return _inBody ? AssembleResult.NeedMore : AssembleResult.Message;
    }

    /// <summary>
    /// Continues after <see cref="Next"/> has returned <see cref="AssembleResult.TooLong"/>. It then returns that
    /// message with an empty body.
    /// </summary>
    public void SkipBody() => _inBody = _skipsBody = true;

    /// <summary>
    /// Reads the next packet without type byte. Its body follows the length, beginning with the code. At most
    /// <see cref="MaxStartupLength"/>.
    /// </summary>
    public AssembleResult NextStartup(ReadOnlySpan<byte> chunk, out int consumed, out ReadOnlySpan<byte> body)
    {
        body = default;
        consumed = 0;
        if (!_inBody)
        {
            ReturnBuffer();
            while (_lengthBytesRead < 4 && consumed < chunk.Length)
            {
                _startupLength = (_startupLength << 8) | chunk[consumed++];
                _lengthBytesRead++;
            }
            if (_lengthBytesRead < 4)
                return AssembleResult.NeedMore;
            if (_startupLength is < 8 or > MaxStartupLength)
                return AssembleResult.BadLength;
            var beginResult = Begin(_startupLength - 4);
            if (beginResult != AssembleResult.NeedMore)
                return beginResult;
        }
        var partLength = Math.Min(_bodyLength - _bodyBytesRead, chunk.Length - consumed);
        var result = Add(chunk.Slice(consumed, partLength), out body);
        consumed += partLength;
        if (result == AssembleResult.Message)
            _lengthBytesRead = _startupLength = 0;
        return result;
    }

    /// <summary>
    /// Begins a body of known length. After <see cref="AssembleResult.NeedMore"/>, continue with <see cref="Add"/>,
    /// even with an empty part if the length is 0.
    /// </summary>
    public AssembleResult Begin(int bodyLength)
    {
        ReturnBuffer();
        if (bodyLength < 0)
            return AssembleResult.BadLength;
        _bodyLength = bodyLength;
        if (bodyLength > _maxBodyLength)
            return AssembleResult.TooLong;
        _inBody = true;
        return AssembleResult.NeedMore;
    }

    /// <summary>
    /// Adds a part of the body begun with <see cref="Begin"/>. The part must not reach beyond the body's end.
    /// </summary>
    /// <exception cref="InvalidOperationException">No body was begun, or the part is too long: an error of the
    /// caller.</exception>
    public AssembleResult Add(ReadOnlySpan<byte> part, out ReadOnlySpan<byte> body)
    {
        if (!_inBody || part.Length > _bodyLength - _bodyBytesRead)
            throw new InvalidOperationException("The part does not belong to the message.");
        body = default;
        if (_bodyBytesRead == 0 && part.Length == _bodyLength)
        {
            _inBody = false;
            body = part;
            return AssembleResult.Message;
        }
        if (part.IsEmpty)
            return AssembleResult.NeedMore;
        _buffer ??= _pool.Rent(_bodyLength);
        part.CopyTo(_buffer.AsSpan(_bodyBytesRead));
        _bodyBytesRead += part.Length;
        if (_bodyBytesRead < _bodyLength)
            return AssembleResult.NeedMore;
        _inBody = false;
        body = _buffer.AsSpan(0, _bodyLength);
        return AssembleResult.Message;
    }

    /// <summary>
    /// Returns the buffer, so that earlier bodies must not be read any more. After <see cref="AssembleResult.Message"/>
    /// the stream continues normally. In the middle of a message, that message is dropped, including its header.
    /// </summary>
    public void Reset()
    {
        ReturnBuffer();
        if (_scanner.AtBoundary && _lengthBytesRead == 0)
            return;
        _scanner = new MessageScanner(int.MaxValue);
        _lengthBytesRead = _startupLength = 0;
    }

    public void Dispose() => Reset();

    private void ReturnBuffer()
    {
        if (_buffer is { } buffer)
        {
            _buffer = null;
            // The bodies of logins and statements are secret, so the buffer's next user must not find them.
            buffer.AsSpan(0, _bodyBytesRead).Clear();
            _pool.Return(buffer);
        }
        _inBody = _skipsBody = false;
        _bodyBytesRead = 0;
        _bodyLength = 0;
    }
}
