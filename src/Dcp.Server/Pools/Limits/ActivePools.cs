namespace Dcp.Server.Pools;

/// <summary>
/// The pools under a shared limit that may have a server or want one. The others have nothing to give, and wait for
/// nothing. Only few pools are in use, however many there are. Any thread.
/// </summary>
internal sealed class ActivePools
{
    /// <summary>Each pool with the number of its last entry.</summary>
    private readonly Dictionary<Pool, long> _entries = [];
    private long _lastVersion;

    /// <summary>The number of pools checked so far.</summary>
    internal long VisitCount { get; private set; }

    /// <summary>Adds a pool that is about to ask for a slot. Under its lock.</summary>
    internal void Add(Pool pool)
    {
        lock (_entries)
            _entries[pool] = ++_lastVersion;
    }

    internal void Remove(Pool pool)
    {
        lock (_entries)
            _entries.Remove(pool);
    }

    /// <summary>
    /// The pools that are in use now. The others are removed. Must not be called under a pool's lock.
    /// </summary>
    internal List<Pool> GetActive()
    {
        KeyValuePair<Pool, long>[] entries;
        lock (_entries)
        {
            entries = [.. _entries];
            VisitCount += entries.Length;
        }

        List<Pool> active = [];
        foreach (var (pool, version) in entries)
        {
            if (!pool.WithLock(static scheduler => scheduler.IsUnused))
                active.Add(pool);
            else
                RemoveIfUnchanged(pool, version);
        }

        return active;
    }

    private void RemoveIfUnchanged(Pool pool, long version)
    {
        lock (_entries)
        {
            if (_entries.GetValueOrDefault(pool) == version)
                _entries.Remove(pool);
        }
    }
}
