namespace Dcp.Server.Pools;

/// <summary>
/// The pools under a shared limit that may have a server or want one. Other pools hold no slot and wait for none, so
/// scans can skip them. Usually only a few pools are active. Any thread.
/// </summary>
internal sealed class ActivePools
{
    /// <summary>Each pool with a version that increases whenever the pool is added again.</summary>
    private readonly Dictionary<Pool, long> _versionByPool = [];
    private long _lastVersion;

    /// <summary>The number of pools checked so far.</summary>
    internal long VisitCount { get; private set; }

    /// <summary>Adds a pool that is about to ask for a slot. Under its lock.</summary>
    internal void Add(Pool pool)
    {
        lock (_versionByPool)
            _versionByPool[pool] = ++_lastVersion;
    }

    internal void Remove(Pool pool)
    {
        lock (_versionByPool)
            _versionByPool.Remove(pool);
    }

    /// <summary>
    /// The pools that are in use now. The others are removed. Must not be called under a pool's lock.
    /// </summary>
    internal List<Pool> GetActive()
    {
        KeyValuePair<Pool, long>[] entries;
        lock (_versionByPool)
        {
            entries = [.. _versionByPool];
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
        lock (_versionByPool)
        {
            if (_versionByPool.GetValueOrDefault(pool) == version)
                _versionByPool.Remove(pool);
        }
    }
}
