using System.Buffers.Binary;
using System.Net.Sockets;

namespace Dcp.SystemTests.Cockroach.Fake;

/// <summary>Splits a socket's input into messages. Not thread-safe.</summary>
internal sealed class FakeFrameReader(Socket socket)
{
    private const int HeaderLength = 5;

    private byte[] _buffer = new byte[16 * 1024];
    private int _start;
    private int _end;

    /// <summary>Receives more input. Returns false if the peer has closed the connection.</summary>
    internal async Task<bool> ReceiveAsync(CancellationToken cancellationToken = default)
    {
        if (_start > 0)
        {
            Buffer.BlockCopy(_buffer, _start, _buffer, 0, _end - _start);
            (_start, _end) = (0, _end - _start);
        }

        if (_end == _buffer.Length)
            Array.Resize(ref _buffer, _buffer.Length * 2);
        var count = await socket.ReceiveAsync(_buffer.AsMemory(_end), SocketFlags.None, cancellationToken);
        _end += count;
        return count > 0;
    }

    /// <summary>The next whole message with its header; valid until the next <see cref="ReceiveAsync"/>.</summary>
    internal bool TryReadMessage(out char type, out Memory<byte> message)
    {
        (type, message) = ('\0', default);
        if (_end - _start < HeaderLength)
            return false;
        var length = 1 + BinaryPrimitives.ReadInt32BigEndian(_buffer.AsSpan(_start + 1));
        if (_end - _start < length)
            return false;
        type = (char)_buffer[_start];
        message = _buffer.AsMemory(_start, length);
        _start += length;
        return true;
    }

    /// <summary>
    /// Reads a packet without a type byte, such as a startup packet. Null if the peer has closed.
    /// </summary>
    internal async Task<byte[]?> ReadStartupAsync()
    {
        while (_end - _start < 4 || _end - _start < BinaryPrimitives.ReadInt32BigEndian(_buffer.AsSpan(_start)))
        {
            if (!await ReceiveAsync())
                return null;
        }

        var length = BinaryPrimitives.ReadInt32BigEndian(_buffer.AsSpan(_start));
        var body = _buffer.AsSpan(_start + 4, length - 4).ToArray();
        _start += length;
        return body;
    }
}
