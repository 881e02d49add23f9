namespace Dcp.Net;

/// <summary>A connection's unsent output: a chain of blocks, of which the kernel may be sending a part.</summary>
internal struct OutputQueue
{
    private const int FirstBlockSize = 2 * 1024;
    private const int NextBlockSize = 32 * 1024;

    /// <summary>
    /// The unused bytes of a large block. Its content then fits into another one as four TLS records.
    /// </summary>
    private const int Headroom = 128;

    private Block? _tail;

    internal Block? Head { get; private set; }

    internal long Length { get; private set; }

    internal readonly bool IsEmpty => Length == 0;

    internal void Write(ReadOnlySpan<byte> bytes, BlockPool pool)
    {
        while (bytes.Length > 0)
        {
            var block = _tail is { FreeLength: > 0 } tail ? tail : AddBlock(bytes.Length, pool);
            var part = bytes[..Math.Min(bytes.Length, block.FreeLength)];
            block.Append(part);
            Length += part.Length;
            bytes = bytes[part.Length..];
        }
    }

    /// <summary>The last block, with space for <paramref name="sizeHint"/> bytes in one piece.</summary>
    internal Block GetBlock(int sizeHint, BlockPool pool)
    {
        var minSize = Math.Max(sizeHint, 64);
        return _tail is { } tail && tail.FreeLength >= minSize
            ? tail
            : Link(pool.Rent(Math.Max(minSize, FirstBlockSize)), pool);
    }

    internal void Advance(int count)
    {
        _tail!.Advance(count);
        Length += count;
    }

    /// <summary>Removes sent bytes from the head. An empty block goes back to the pool.</summary>
    internal void OnSent(int count, BlockPool pool)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan((ulong)count, (ulong)Length, nameof(count));
        Length -= count;
        while (Head is { } block && block.Length <= count)
        {
            count -= block.Length;
            if (block.Next is { } next)
                Head = next;
            else
                Head = _tail = null;
            pool.Return(block);
        }

        Head?.Consume(count);
    }

    internal void Clear(BlockPool pool)
    {
        for (var block = Head; block is not null; )
        {
            var next = block.Next;
            pool.Return(block);
            block = next;
        }

        Head = _tail = null;
        Length = 0;
    }

    /// <summary>
    /// Adds a small block for a small response, and large ones for a stream, whatever the amount written at once.
    /// </summary>
    private Block AddBlock(int minSize, BlockPool pool)
    {
        var block = pool.Rent(Head is null ? Math.Clamp(minSize, FirstBlockSize, NextBlockSize) : NextBlockSize);
        if (block.Capacity == NextBlockSize)
        {
            block.Advance(Headroom);
            block.Consume(Headroom);
        }

        return Link(block, pool);
    }

    private Block Link(Block block, BlockPool pool)
    {
        if (Head is { Length: 0 } unusedBlock)
        {
            // This block was requested and never written to, so a send must not begin with it.
            pool.Return(unusedBlock);
            Head = _tail = null;
        }

        if (_tail is null)
            Head = block;
        else
            _tail.Next = block;
        return _tail = block;
    }
}
