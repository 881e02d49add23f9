using Dcp.Server.Admin;
using Dcp.Server.Pools;
using Dcp.Server.Session;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Hosting;

/// <summary>The wait of a graceful shutdown: its limits, and its text in the log.</summary>
/// <param name="onDisconnectingAll">Called once, when the remaining clients begin to be disconnected.</param>
internal sealed class ShutdownWait(SessionHost host, Action onDisconnectingAll)
{
    /// <summary>Idle pinned clients keep their locks this long. An open transaction may be waiting for one.</summary>
    private static readonly TimeSpan s_pinnedGracePeriod = TimeSpan.FromSeconds(5);

    /// <summary>
    /// The time at the end of the wait in which clients are disconnected between two calls. It allows for a silence
    /// before and after a driver's reset.
    /// </summary>
    private static readonly TimeSpan s_maxFinalPeriod = TimeSpan.FromSeconds(3);

    private TimeSpan _timeoutBeganAt;
    private TimeSpan? _timesOutAt;
    private TimeSpan? _drainedAt;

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

    /// <summary>Applies shutdown_timeout. True if the remaining clients are to be disconnected at once.</summary>
    internal bool HasTimedOut(TimeSpan elapsed)
    {
        // The clients that an online restart has yet to move must not pay for the time that it takes.
        if (host.HasQueuedTransfers)
        {
            _timeoutBeganAt = elapsed;
            return false;
        }

        if (host.Settings.ShutdownTimeout is not { Ticks: > 0 } timeout)
            return false;
        var finalPeriod = timeout / 2 < s_maxFinalPeriod ? timeout / 2 : s_maxFinalPeriod;
        if (_timesOutAt is null && elapsed - _timeoutBeganAt >= timeout - finalPeriod)
        {
            _timesOutAt = elapsed + finalPeriod;
            host.Log.Warn($"shutdown_timeout: disconnecting {Plural.Format(host.ClientCount, "client")}");
        }

        if (_timesOutAt is not null)
            DisconnectAll();
        return elapsed >= _timesOutAt;
    }

    /// <summary>
    /// Disconnects the clients once no server is in use. True if those that remain are to be disconnected at once.
    /// </summary>
    /// <param name="hasClients">Clients other than the console's are connected.</param>
    internal bool HasDrained(TimeSpan elapsed, bool waitsForOldProcess, bool hasClients)
    {
        if (elapsed >= s_pinnedGracePeriod)
            host.ForEachSession(DisconnectIfPinned);
        if (waitsForOldProcess || !host.Pools.All.All(pool => IsDrained(pool.Snapshot())))
            return false;
        DisconnectAll();
        return !hasClients || elapsed - (_drainedAt ??= elapsed) >= s_maxFinalPeriod;
    }

    private void DisconnectAll()
    {
        if (!host.IsDisconnectingAll)
            onDisconnectingAll();
        host.DisconnectAll();
    }

    private static void DisconnectIfPinned(ClientSession session)
    {
        if (PinnedPause.IsIdlePinned(session))
            PlannedDisconnect.Order(session, StopRequest.ServerShutdown, isAwaited: true);
    }

    private static bool IsDrained(PoolSnapshot pool) =>
        pool.InUseCount == pool.Servers.Count(server => server is { IsParked: true, LinkedClientId: not 0 });
}
