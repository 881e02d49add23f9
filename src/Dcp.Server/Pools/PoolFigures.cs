using Dcp.Server.Targets;

namespace Dcp.Server.Pools;

/// <summary>Counts that the regular work needs of a pool. Any thread.</summary>
internal static class PoolFigures
{
    /// <summary>The number of servers that are being closed because there are too many.</summary>
    internal static int CountBeingTrimmed(this Pool pool) =>
        pool.UnderLock(static state => state.Servers.Count(server => server.CloseNeeded == PoolReason.AboveShare));

    /// <summary>The number of servers on this host that are to be moved and still exist.</summary>
    internal static int CountMoving(this Pool pool, Member from) => pool.UnderLock(state => state.CountMoving(from));
}
