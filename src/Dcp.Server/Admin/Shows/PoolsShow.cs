using Dcp.Server.Config;
using Dcp.Server.Config.Schema;
using Dcp.Server.Pools;

namespace Dcp.Server.Admin.Shows;

/// <summary>The clients and servers of each pool by state, and the wait of the first client in the queue.</summary>
internal sealed class PoolsShow(string name)
    : Show(
        name,
        "database = database entry",
        "user = user that logs in to the database",
        "cl_active:int4 = clients that are not waiting, including idle ones",
        "cl_waiting:int4 = clients waiting for a server connection",
        "cl_active_cancel_req:int4 = cancel requests being forwarded to the database",
        "cl_waiting_cancel_req:int4 = always 0",
        "sv_active:int4 = server connections linked to a client",
        "sv_active_cancel:int4 = connections forwarding a cancel request",
        "sv_being_canceled:int4 = server connections held until a cancel request completes",
        "sv_idle:int4 = idle server connections",
        "sv_used:int4 = idle server connections that need a check before reuse",
        "sv_tested:int4 = server connections being reset or checked",
        "sv_login:int4 = server connections logging in",
        "maxwait:int4 = wait time of the oldest queued client, in seconds",
        "maxwait_us:int4 = microsecond part of the wait time",
        "pool_mode = session, transaction or statement",
        "load_balance_hosts = load balancing method; NULL with a single host",
        "pool_size:int4 = current limit on server connections"
    )
{
    internal override async ValueTask<IEnumerable<string?[]>> GetRowsAsync(ConsoleContext context)
    {
        var consoleFlags = await context.Host.CollectAsync(session => session.IsConsole);
        List<string?[]> rows = [.. context.Host.Pools.All.Select(pool => Row(context, pool.Snapshot()))];
        rows.Add(Row(DcpConfig.ConsoleDatabase, DcpConfig.ConsoleDatabase, consoleFlags.Count(isConsole => isConsole)));
        return rows.OrderBy(row => row[0], StringComparer.Ordinal).ThenBy(row => row[1], StringComparer.Ordinal);
    }

    private static string?[] Row(ConsoleContext context, PoolSnapshot snapshot)
    {
        var pool = snapshot.Pool;
        var config = pool.Database.Config;
        var clock = context.Session.Reactor.Clock;
        var maxWait = snapshot.OldestWaitSince is { } since ? clock.GetElapsedTime(since) : TimeSpan.Zero;
        // Each cancel request has its own connection to the database.
        var cancelCount = snapshot.Servers.Sum(server => server.PendingCancelCount);
        return
        [
            pool.Database.Name,
            pool.User.Name,
            Cell.Format(Math.Max(0, pool.ClientCount - snapshot.WaitingCount)),
            Cell.Format(snapshot.WaitingCount),
            Cell.Format(cancelCount),
            "0",
            Cell.Format(snapshot.ActiveCount),
            Cell.Format(cancelCount),
            Cell.Format(snapshot.BeingCanceledCount),
            Cell.Format(snapshot.IdleCount),
            Cell.Format(snapshot.NeedsCheckCount),
            Cell.Format(snapshot.TestedCount),
            Cell.Format(snapshot.LoginCount),
            Cell.Seconds(maxWait),
            Cell.MicrosecondsPart(maxWait),
            ValueKinds.PoolMode.Format(pool.Settings.PoolMode),
            DatabasesShow.GetLoadBalanceHosts(config),
            Cell.Format(pool.Size),
        ];
    }

    private static string?[] Row(string database, string user, int clientCount) =>
        [
            database,
            user,
            Cell.Format(clientCount),
            .. Enumerable.Repeat("0", 12),
            ValueKinds.PoolMode.Format(PoolMode.Statement),
            null,
            Cell.Format(DatabasesShow.ConsolePoolSize),
        ];
}
