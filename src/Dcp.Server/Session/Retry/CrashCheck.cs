using Dcp.Net;
using Dcp.Server.Pools;
using Dcp.Server.Targets;

namespace Dcp.Server.Session;

/// <summary>
/// Finds out whether a PostgreSQL process has survived the statement during which its connection broke. A successful
/// login is no proof, because a busy host notices a crash late. But the crashed process stays active in
/// pg_stat_activity until the host restarts, which resets its statistics. On the server's reactor.
/// </summary>
internal static class CrashCheck
{
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(2);

    /// <summary>False also if the host does not tell.</summary>
    internal static async Task<bool> HasSurvivedAsync(ServerConnection server)
    {
        using var check = (await SideConnection.OpenInPlaceOfAsync(server)).Session;
        if (check is null)
            return false;

        Signal signal = new(server.Reactor);
        // The cancel request and the queries around it travel as often as a login.
        using Deadline deadline = new(signal, s_timeout + (check.Host.RoundTrip.Allowance * RoundTrip.PerLogin));
        for (var isCanceled = false; !deadline.IsExpired; isCanceled = true)
        {
            if (await check.QueryAsync(GetSql(server)) is not ([[not "t", var isRunning]], null))
                return false;
            if (isRunning == "f")
                return true;

            // A living process runs its statement to the end, even without a connection.
            if (!isCanceled)
                _ = server.Pool.PoolSet.Log.WatchAsync(CancelRequest.SendAsync(server), server.LogName);
            using Deadline pause = new(signal, s_pollInterval);
            await signal.WaitAsync();
        }

        return false;
    }

    /// <summary>Asks whether the host has restarted since the server's login, and whether it still runs.</summary>
    internal static string GetSql(ServerConnection server) =>
        "SELECT stats_reset>pg_catalog.now()-interval "
        + $"'{server.Reactor.Elapsed(server.ConnectedAt, server.Reactor.Now).TotalMilliseconds:F0} ms',"
        + $"EXISTS(SELECT FROM pg_catalog.pg_stat_activity WHERE pid={server.ProcessId} "
        + "AND coalesce(state,'') NOT LIKE 'idle%') FROM pg_catalog.pg_stat_bgwriter";
}
