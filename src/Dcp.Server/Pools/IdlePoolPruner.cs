namespace Dcp.Server.Pools;

/// <summary>
/// Removes pools that were not used for a long time (pool_idle_timeout), and such databases from the fallback entry
/// (autodb_idle_timeout). Called a few times a second, by one thread.
/// </summary>
internal static class IdlePoolPruner
{
    internal static void Run(PoolSet pools)
    {
        var clock = pools.Reactors[0].Clock;
        foreach (var pool in pools.All)
        {
            var idleTimeout = pool.Settings.PoolIdleTimeout;
            var hasMinimum = pool is { HasForcedUser: true, Settings.MinServers: > 0 };
            if (idleTimeout == TimeSpan.Zero || hasMinimum || pool.UnusedSince is not { } since)
                continue;
            if (clock.GetElapsedTime(since) >= idleTimeout)
                pools.Retire(pool);
        }

        var databaseTimeout = pools.Registry.Settings.AutoDbIdleTimeout;
        if (databaseTimeout == TimeSpan.Zero)
            return;
        foreach (var database in pools.Registry.Databases)
        {
            if (!database.Config.IsAutoCreated)
                continue;
            if (database.IsPaused || database.IsDisabled || database.Pools.All.Any(pool => pool.UnusedSince is null))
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
