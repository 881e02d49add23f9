namespace Dcp.Net;

/// <summary>
/// One reactor's memory for waiting input and output. Not thread-safe: only the reactor's own thread rents and returns
/// blocks. A block may be returned to another reactor's pool, if its connection has moved. So only the sum over all
/// pools matters: <see cref="RentedCount"/> adds up to 0 when no connection holds a block.
/// </summary>
public sealed class BlockPool
{
    /// <summary>One free list per block size. Small ones first, because nearly all messages are small.</summary>
    private readonly FreeList[] _freeLists =
    [
        new() { BlockSize = 512, MaxCount = 4096 },
        new() { BlockSize = 2 * 1024, MaxCount = 2048 },
        new() { BlockSize = 8 * 1024, MaxCount = 512 },
        new() { BlockSize = 32 * 1024, MaxCount = 256 },
        new() { BlockSize = 64 * 1024, MaxCount = 32 },
        new() { BlockSize = 128 * 1024, MaxCount = 32 },
    ];

    private readonly bool _overwritesReturnedBlocks = OverwritesReturnedBlocks;

    /// <summary>
    /// Makes new pools overwrite each returned block. Tests set this, so that code that keeps a span too long reads
    /// garbage at once. In production it would read another client's bytes, and only sometimes.
    /// </summary>
    internal static bool OverwritesReturnedBlocks { get; set; }

    /// <summary>The number of blocks out of the pool, minus those that came in from other pools.</summary>
    public int RentedCount { get; private set; }

    /// <summary>The size of the blocks, rented or free. Only the sum over all pools matters. Any thread.</summary>
    public long AllocatedBytes { get; private set; }

    /// <summary>Leaves the free blocks to the garbage collector.</summary>
    public void Trim()
    {
        foreach (ref var freeList in _freeLists.AsSpan())
        {
            AllocatedBytes -= (long)freeList.Count * freeList.BlockSize;
            (freeList.First, freeList.Count) = (null, 0);
        }
    }

    /// <summary>
    /// A block with space for at least <paramref name="size"/> bytes. Beyond 128 KiB it has exactly that size, and is
    /// not kept.
    /// </summary>
    internal Block Rent(int size)
    {
        RentedCount++;
        for (var i = 0; i < _freeLists.Length; i++)
        {
            ref var freeList = ref _freeLists[i];
            if (size > freeList.BlockSize)
                continue;
            if (freeList.First is not { } block)
                return Allocate(freeList.BlockSize, i);
            freeList.First = block.Next;
            freeList.Count--;
            block.Next = null;
            return block;
        }

        return Allocate(size, -1);
    }

    internal void Return(Block block)
    {
        RentedCount--;
        if (_overwritesReturnedBlocks)
            block.Overwrite();
        if (block.SizeClass < 0)
        {
            AllocatedBytes -= block.Capacity;
            return;
        }

        ref var freeList = ref _freeLists[block.SizeClass];
        if (freeList.Count == freeList.MaxCount)
        {
            AllocatedBytes -= block.Capacity;
            return;
        }

        block.Clear();
        block.Next = freeList.First;
        freeList.First = block;
        freeList.Count++;
    }

    private Block Allocate(int capacity, int sizeClass)
    {
        Block block = new(capacity, sizeClass);
        AllocatedBytes += capacity;
        return block;
    }

    /// <summary>Free blocks of one size, as a chain: the last one returned is the next one rented.</summary>
    private struct FreeList
    {
        internal Block? First;
        internal int Count;
        internal int BlockSize;
        internal int MaxCount;
    }
}
