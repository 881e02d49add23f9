using Dcp.Server.Admin;
using Dcp.Server.Pools;
using Dcp.Server.Session;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Hosting;

/// <summary>The wait of a graceful shutdown: its limits, and its text in the log.</summary>
internal static class ShutdownWait
{
    /// <summary>Idle pinned clients keep their locks this long. An open transaction may be waiting for one.</summary>
    private static readonly TimeSpan s_pinnedGracePeriod = TimeSpan.FromSeconds(5);

    /// <summary>Describes what a shutdown is waiting for.</summary>
    /// <param name="serverCount">The number of servers in use.</param>
    internal static string Describe(ShutdownMode mode, int clientCount, int serverCount) =>
        mode switch
        {
            ShutdownMode.WaitForClients when clientCount > 0 =>
                $"waiting for {Plural.Format(clientCount, "client")} to disconnect",
            ShutdownMode.WaitForServers when serverCount > 0 =>
                $"waiting for {Plural.Format(serverCount, "server")} in use",
            _ when clientCount > 0 => $"disconnecting {Plural.Format(clientCount, "client")}",
            _ => "no clients are connected",
        };

    /// <summary>Applies the limits. True if the remaining clients are to be disconnected now.</summary>
    internal static bool ApplyLimits(SessionHost host, ShutdownMode mode, TimeSpan elapsed, bool waitsForOldProcess)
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
        return !waitsForOldProcess && host.Pools.All.All(pool => IsDrained(pool.Snapshot()));
    }

    private static bool IsDrained(PoolSnapshot pool) =>
        pool.InUseCount == pool.Servers.Count(server => server is { IsParked: true, LinkedClientId: not 0 });
}
