using Dcp.Server.Targets;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Pools;

/// <summary>Sums over a pool's reactors and servers. Any thread.</summary>
internal static class PoolCounts
{
    extension(Pool pool)
    {
        /// <summary>The number of clients that wait in an <see cref="IReadPipeline"/>.</summary>
        internal int CountFollowers() =>
            (int)pool.CountersByReactor.Sum(counters => Volatile.Read(ref counters.Followers));

        /// <summary>The latencies of one kind.</summary>
        internal LatencyStats GetLatencies(LatencyKind kind)
        {
            LatencyStats stats = new();
            foreach (var counters in pool.CountersByReactor)
                counters.Latencies.AddTo(kind, stats);
            return stats;
        }

        /// <summary>The number of servers that are being closed because there are too many.</summary>
        internal int CountBeingTrimmed() =>
            pool.CountServers(static server => server.CloseReason == CloseReason.AboveLimitShare);

        /// <summary>The number of servers on this host that are marked for rebalancing and are still open.</summary>
        internal int CountRebalancing(TargetState target) =>
            pool.CountServers(server => server.TargetState == target && server.CloseReason == CloseReason.Rebalanced);

        /// <summary>A client keeps a server outside a transaction.</summary>
        internal bool HasIdleSession() =>
            pool.CountServers(static server =>
                server is ServerConnection { Kind: ServerKind.Shared, IsRetained: true, Replies.IsInSync: true }
            ) > 0;
    }
}
