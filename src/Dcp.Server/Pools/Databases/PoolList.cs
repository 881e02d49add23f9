namespace Dcp.Server.Pools;

/// <summary>
/// Pools in the order of their creation. Adding and removing one takes the same time however many there are, because
/// the array for readers is only built when needed. Any thread.
/// </summary>
internal sealed class PoolList
{
    private readonly List<Pool> _pools = [];
    private volatile Pool[]? _snapshot = [];
    private int _removedCount;

    internal IReadOnlyList<Pool> All
    {
        get
        {
            if (_snapshot is { } cached)
                return cached;
            lock (_pools)
            {
                PruneRemoved();
                return _snapshot ??= [.. _pools];
            }
        }
    }

    internal void Add(Pool pool)
    {
        lock (_pools)
        {
            _pools.Add(pool);
            _snapshot = null;
        }
    }

    /// <summary>Records that one of the pools is now <see cref="Pool.IsRemoved"/>.</summary>
    internal void OnPoolRemoved()
    {
        lock (_pools)
        {
            _snapshot = null;
            // The array might never be needed again, so removed pools are dropped here too.
            if (++_removedCount > _pools.Count / 2)
                PruneRemoved();
        }
    }

    private void PruneRemoved()
    {
        if (_removedCount > 0)
            _pools.RemoveAll(static pool => pool.IsRemoved);
        _removedCount = 0;
    }
}
