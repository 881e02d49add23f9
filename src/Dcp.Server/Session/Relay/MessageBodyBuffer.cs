using Dcp.Server.PreparedStatements;

namespace Dcp.Server.Session;

/// <summary>
/// Collects the body of a Parse, Bind or Query that is longer than a client's input holds. The buffer grows as data
/// arrives.
/// </summary>
internal sealed class MessageBodyBuffer(int length)
{
    private const int InitialCapacity = 64 * 1024;

    private byte[] _buffer = TextBuffers.Rent(Math.Min(length, InitialCapacity));
    private int _filledLength;

    internal bool IsComplete => _filledLength == length;

    internal ReadOnlySpan<byte> Body => _buffer.AsSpan(0, _filledLength);

    internal int RemainingLength => length - _filledLength;

    internal void Add(ReadOnlySpan<byte> part)
    {
        if (_buffer.Length < _filledLength + part.Length)
        {
            var largerBuffer = TextBuffers.Rent(
                Math.Min(length, Math.Max(2 * _filledLength, _filledLength + part.Length))
            );
            Body.CopyTo(largerBuffer);
            TextBuffers.Return(_buffer, _filledLength);
            _buffer = largerBuffer;
        }

        part.CopyTo(_buffer.AsSpan(_filledLength));
        _filledLength += part.Length;
    }

    internal void Free()
    {
        if (_buffer.Length > 0)
            TextBuffers.Return(_buffer, _filledLength);
        _buffer = [];
    }
}
