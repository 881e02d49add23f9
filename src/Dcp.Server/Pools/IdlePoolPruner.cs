namespace Dcp.Server.Pools;

/// <summary>
/// Removes pools that were not used for a long time (pool_idle_timeout) or are too many, and unused databases from the
/// fallback entry (autodb_idle_timeout). Called a few times a second, by one thread.
/// </summary>
internal static class IdlePoolPruner
{
    /// <summary>
    /// The number of empty pools that a database keeps. Systems such as Vault create a user for each pod, and each pool
    /// takes about 20 kB of memory and as much in a scrape.
    /// </summary>
    internal const int MaxEmptyPools = 16;

    /// <summary>A pool that has just been created may be about to get its first client.</summary>
    private static readonly TimeSpan s_minEmptyTime = TimeSpan.FromSeconds(1);

    internal static void Run(PoolSet pools)
    {
        var clock = pools.Reactors[0].Clock;
        List<(Pool Pool, TimeSpan EmptyTime)>? candidates = null;
        foreach (var pool in pools.All)
        {
            var idleTimeout = pool.Settings.PoolIdleTimeout;
            var mayBeSurplus = pool.Database.Pools.All.Count > MaxEmptyPools;
            var hasMinimum = pool is { HasForcedUser: true, Settings.MinServers: > 0 };
            if ((idleTimeout == TimeSpan.Zero && !mayBeSurplus) || hasMinimum || pool.UnusedSince is not { } since)
                continue;
            (candidates ??= []).Add((pool, clock.GetElapsedTime(since)));
        }

        if (candidates is not null)
            RetirePools(pools, candidates);
        RemoveDatabases(pools, clock);
    }

    private static void RetirePools(PoolSet pools, List<(Pool Pool, TimeSpan EmptyTime)> emptyPools)
    {
        foreach (var database in emptyPools.GroupBy(entry => entry.Pool.Database))
        {
            foreach (var (index, (pool, emptyTime)) in database.OrderBy(entry => entry.EmptyTime).Index())
            {
                var (idleTimeout, retryDelay) = (pool.Settings.PoolIdleTimeout, pool.Settings.ServerLoginRetry);
                // A pool that remembers a failed login protects the database from further attempts.
                var isSurplus =
                    index >= MaxEmptyPools
                    && emptyTime >= s_minEmptyTime
                    && (emptyTime >= retryDelay || pool.LoginFailure is null);
                if (isSurplus || (idleTimeout > TimeSpan.Zero && emptyTime >= idleTimeout))
                    pools.Retire(pool);
            }
        }
    }

    private static void RemoveDatabases(PoolSet pools, TimeProvider clock)
    {
        var databaseTimeout = pools.Registry.Settings.AutoDbIdleTimeout;
        if (databaseTimeout == TimeSpan.Zero)
            return;
        foreach (var database in pools.Registry.Databases)
        {
            if (!database.Config.IsAutoCreated)
                continue;
            if (!database.CanBeRecreated || database.Pools.All.Any(pool => pool.UnusedSince is null))
            {
                database.UnusedSince = null;
                continue;
            }

            database.UnusedSince ??= clock.GetTimestamp();
            if (clock.GetElapsedTime(database.UnusedSince.Value) < databaseTimeout)
                continue;
            pools.Registry.Remove(database);
            pools.Remove(database);
        }
    }
}
