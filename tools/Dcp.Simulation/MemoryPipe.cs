using System.Buffers;

namespace Dcp.Simulation;

/// <summary>
/// One direction of a connection: a ring buffer between one writer and one reader, which may be on different threads.
/// It holds memory only while it holds bytes.
/// </summary>
internal sealed class MemoryPipe(int capacity)
{
    private readonly Lock _gate = new();
    private byte[]? _ring;
    private int _start;
    private int _count;
    private bool _isWriterWaiting;
    private bool _isReaderClosed;
    private CloseKind _closeKind;

    internal enum CloseKind : byte
    {
        None,
        Graceful,
        Reset,
    }

    /// <summary>The stream's closing state, once all bytes have been read. Called by the reader.</summary>
    internal CloseKind EndState
    {
        get
        {
            lock (_gate)
                return _count > 0 ? CloseKind.None : _closeKind;
        }
    }

    /// <summary>True if a write would accept bytes or fail. Called by the writer.</summary>
    internal bool CanWrite
    {
        get
        {
            lock (_gate)
                return _isReaderClosed || _count < capacity;
        }
    }

    /// <summary>True if a read would return bytes or the end of the stream. Called by the reader.</summary>
    internal bool CanRead
    {
        get
        {
            lock (_gate)
                return _count > 0 || _closeKind != CloseKind.None;
        }
    }

    /// <summary>
    /// Returns the number of accepted bytes, 0 if the pipe is full (the reader signals when it has space), or -1 if the
    /// reader has closed.
    /// </summary>
    internal int Write(ReadOnlySpan<byte> bytes)
    {
        lock (_gate)
        {
            if (_isReaderClosed)
                return -1;
            var acceptedCount = Math.Min(bytes.Length, capacity - _count);
            _isWriterWaiting = acceptedCount < bytes.Length;
            if (acceptedCount == 0)
                return 0;
            _ring ??= ArrayPool<byte>.Shared.Rent(capacity);
            var offset = (_start + _count) % capacity;
            var firstPartLength = Math.Min(acceptedCount, capacity - offset);
            bytes[..firstPartLength].CopyTo(_ring.AsSpan(offset));
            bytes[firstPartLength..acceptedCount].CopyTo(_ring);
            _count += acceptedCount;
            return acceptedCount;
        }
    }

    /// <summary>Returns the first contiguous bytes. They remain in the pipe until <see cref="Remove"/>.</summary>
    internal ReadOnlySpan<byte> Peek()
    {
        lock (_gate)
            return _ring.AsSpan(_start, Math.Min(_count, capacity - _start));
    }

    /// <summary>Removes bytes from the front. True if a writer is waiting for space.</summary>
    internal bool Remove(int count)
    {
        lock (_gate)
        {
            if (_isReaderClosed)
                return false;
            count = Math.Min(count, _count);
            _start = (_start + count) % capacity;
            _count -= count;
            if (_count == 0)
                ReturnBuffer();
            var shouldWakeWriter = _isWriterWaiting;
            _isWriterWaiting = false;
            return shouldWakeWriter;
        }
    }

    /// <summary>
    /// Closes the writing side. A reset keeps only the first <paramref name="keptBytes"/> unread bytes.
    /// </summary>
    internal void CloseWriter(CloseKind closeKind, int keptBytes = int.MaxValue)
    {
        lock (_gate)
        {
            if (_closeKind == CloseKind.None || closeKind == CloseKind.Reset)
                _closeKind = closeKind;
            if (keptBytes >= _count)
                return;
            _count = keptBytes;
            if (_count == 0)
                ReturnBuffer();
        }
    }

    /// <summary>Closes the reading side. True if unread bytes were discarded.</summary>
    internal bool CloseReader()
    {
        lock (_gate)
        {
            var hadUnreadBytes = _count > 0 || _isWriterWaiting;
            _isReaderClosed = true;
            _count = 0;
            ReturnBuffer();
            return hadUnreadBytes;
        }
    }

    private void ReturnBuffer()
    {
        _start = 0;
        if (_ring is null)
            return;
        ArrayPool<byte>.Shared.Return(_ring);
        _ring = null;
    }
}
