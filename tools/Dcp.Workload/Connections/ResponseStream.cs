using System.Net.Sockets;
using System.Runtime.CompilerServices;

namespace Dcp.Workload.Connections;

/// <summary>The stream from which Npgsql reads a connection's responses.</summary>
/// <param name="readsAhead">
/// Starts each read before the next request is sent. A local database often answers before the client's first read,
/// which then would not wait: the client would keep its thread for cycle after cycle, and the other clients' wait would
/// count as the database's latency. A pending read takes its turn among all sockets, but cannot be canceled.
/// </param>
internal sealed class ResponseStream(Stream inner, bool readsAhead) : Stream
{
    /// <summary>PostgreSQL sends this much at a time.</summary>
    private const int BufferSize = 8 * 1024;

    private readonly byte[] _buffer = readsAhead ? new byte[BufferSize] : [];
    private ReadOnlyMemory<byte> _unread;
    private ValueTask<int>? _nextRead;

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        try
        {
            if (!readsAhead)
                return await inner.ReadAsync(buffer, cancellationToken);

            if (_unread.IsEmpty)
            {
                var read = _nextRead ?? StartRead();
                _nextRead = null;
                _unread = _buffer.AsMemory(0, await read);
            }

            var count = Math.Min(buffer.Length, _unread.Length);
            _unread[..count].CopyTo(buffer);
            _unread = _unread[count..];
#pragma warning disable CA2012 // The next call awaits it once. A Task would be an allocation for each read.
            if (_unread.IsEmpty && count > 0)
                _nextRead = StartRead();
#pragma warning restore CA2012
            return count;
        }
        catch (IOException e) when (e.InnerException is SocketException { SocketErrorCode: SocketError.TimedOut })
        {
            // Npgsql takes ETIMEDOUT for a slow query, and sends a cancel request to the dead host. That request blocks
            // a thread on which other clients run.
            throw new IOException("the host stopped responding", e);
        }
    }

    public override int Read(byte[] buffer, int offset, int count) =>
        readsAhead
            ? throw new NotSupportedException("A blocking read would stop other clients. Use Npgsql's async methods.")
            : inner.Read(buffer, offset, count);

    public override void Flush() { }

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    private ValueTask<int> StartRead() => inner.ReadAsync(_buffer, CancellationToken.None);
}
