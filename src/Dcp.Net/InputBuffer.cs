namespace Dcp.Net;

/// <summary>
/// A connection's unread input. During a delivery it is a view of the transport's own buffer, so bytes that are
/// consumed at once are never copied. The rest is copied to a block of the pool when the delivery returns. So the
/// transport's buffer is always free before the next delivery, and a slow owner cannot use up the ring's buffers.
/// </summary>
internal unsafe struct InputBuffer
{
    private byte* _window;
    private int _windowLength;
    private Block? _retainedBlock;

    internal readonly int Length => _retainedBlock?.Length ?? _windowLength;

    internal readonly ReadOnlySpan<byte> Unread =>
        _retainedBlock is null ? new ReadOnlySpan<byte>(_window, _windowLength) : _retainedBlock.WrittenSpan;

    internal void OpenWindow(byte* data, int length, BlockPool pool)
    {
        if (_retainedBlock is not null)
        {
            Retain(new ReadOnlySpan<byte>(data, length), pool);
            return;
        }

        _window = data;
        _windowLength = length;
    }

    internal void CloseWindow(BlockPool pool)
    {
        if (_windowLength > 0)
            Retain(new ReadOnlySpan<byte>(_window, _windowLength), pool);
        _window = null;
        _windowLength = 0;
    }

    internal void Consume(int count, BlockPool pool)
    {
        if (_retainedBlock is null)
        {
            ArgumentOutOfRangeException.ThrowIfGreaterThan((uint)count, (uint)_windowLength, nameof(count));
            _window += count;
            _windowLength -= count;
            return;
        }

        _retainedBlock.Consume(count);
        if (_retainedBlock.Length == 0)
            Clear(pool);
    }

    /// <summary>Puts bytes in front of the unread ones.</summary>
    internal void Prepend(ReadOnlySpan<byte> bytes, BlockPool pool)
    {
        if (bytes.IsEmpty)
            return;

        var block = pool.Rent(bytes.Length + Length);
        block.Append(bytes);
        block.Append(Unread);
        Clear(pool);
        _retainedBlock = block;
    }

    internal void Clear(BlockPool pool)
    {
        if (_retainedBlock is not null)
            pool.Return(_retainedBlock);
        _retainedBlock = null;
        _window = null;
        _windowLength = 0;
    }

    private void Retain(ReadOnlySpan<byte> bytes, BlockPool pool)
    {
        if (_retainedBlock is null)
        {
            _retainedBlock = pool.Rent(bytes.Length);
        }
        else if (_retainedBlock.FreeLength < bytes.Length)
        {
            _retainedBlock.Compact();
            if (_retainedBlock.FreeLength < bytes.Length)
            {
                // Twice the size, because a burst that arrives before receiving has stopped must not be copied again
                // for each of its pieces.
                var larger = pool.Rent(Math.Max(_retainedBlock.Length + bytes.Length, 2 * _retainedBlock.Length));
                larger.Append(_retainedBlock.WrittenSpan);
                pool.Return(_retainedBlock);
                _retainedBlock = larger;
            }
        }

        _retainedBlock.Append(bytes);
    }
}
