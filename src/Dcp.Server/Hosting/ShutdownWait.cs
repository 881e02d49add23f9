using Dcp.Server.Admin;
using Dcp.Server.Pools;
using Dcp.Server.Session;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Hosting;

/// <summary>The limits of a graceful shutdown's wait.</summary>
internal static class ShutdownWait
{
    /// <summary>Idle pinned clients keep their locks this long. An open transaction may be waiting for one.</summary>
    private static readonly TimeSpan s_pinnedGracePeriod = TimeSpan.FromSeconds(5);

    /// <summary>Applies the limits. True if the remaining clients are to be disconnected now.</summary>
    internal static bool ApplyLimits(SessionHost host, ShutdownMode mode, TimeSpan elapsed)
    {
        if (host.Settings.ShutdownTimeout is { Ticks: > 0 } timeout && elapsed >= timeout)
        {
            host.Log.Warn($"shutdown_timeout: disconnecting {Plural.Format(host.ClientCount, "client")}");
            return true;
        }

        if (mode != ShutdownMode.WaitForServers)
            return false;
        if (elapsed >= s_pinnedGracePeriod)
            host.StopSessions(StopRequest.ServerShutdown, PinnedPause.IsIdlePinned);
        return host.Pools.All.All(pool => IsDrained(pool.Snapshot()));
    }

    private static bool IsDrained(PoolSnapshot pool) =>
        pool.InUseCount == pool.Servers.Count(server => server is { IsParked: true, LinkedClientId: not 0 });
}
