using Dcp.Server.Metrics;
using Dcp.Server.Targets;

namespace Dcp.Server.Pools;

/// <summary>Figures of a pool for its regular work and its reports. Any thread.</summary>
internal static class PoolFigures
{
    /// <summary><c>database/user</c>, the subject of the pool's problems.</summary>
    internal static string Name(this Pool pool) => $"{pool.Database.Name}/{pool.User.Name}";

    /// <summary>The latencies of one kind, over all reactors.</summary>
    internal static LatencyFigures LatenciesOf(this Pool pool, LatencyKind kind)
    {
        LatencyFigures figures = new();
        foreach (var counters in pool.CountersByReactor)
            counters.Latencies.AddTo(kind, figures);
        return figures;
    }

    /// <summary>The number of servers that are being closed because there are too many.</summary>
    internal static int CountBeingTrimmed(this Pool pool) =>
        pool.UnderLock(static state => state.Servers.Count(server => server.CloseNeeded == PoolReason.AboveShare));

    /// <summary>The number of servers on this host that are to be moved and still exist.</summary>
    internal static int CountMoving(this Pool pool, Member from) => pool.UnderLock(state => state.CountMoving(from));
}
