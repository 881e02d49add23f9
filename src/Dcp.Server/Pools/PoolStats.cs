using Dcp.Server.Targets;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Pools;

/// <summary>Statistics of a pool for its maintenance and its reports. Any thread.</summary>
internal static class PoolStats
{
    /// <summary><c>database/user</c>, the subject of the pool's problems.</summary>
    internal static string GetName(this Pool pool) => $"{pool.Database.Name}/{pool.User.Name}";

    /// <summary>The latencies of one kind, over all reactors.</summary>
    internal static LatencyStats GetLatencies(this Pool pool, LatencyKind kind)
    {
        LatencyStats stats = new();
        foreach (var counters in pool.CountersByReactor)
            counters.Latencies.AddTo(kind, stats);
        return stats;
    }

    /// <summary>The number of servers that are being closed because there are too many.</summary>
    internal static int CountBeingTrimmed(this Pool pool) =>
        pool.WithLock(static scheduler =>
            scheduler.Servers.Count(server => server.CloseReason == CloseReason.AboveLimitShare)
        );

    /// <summary>The number of servers on this host that are marked for rebalancing and are still open.</summary>
    internal static int CountRebalancing(this Pool pool, TargetState target) =>
        pool.WithLock(scheduler => scheduler.CountRebalancing(target));
}
