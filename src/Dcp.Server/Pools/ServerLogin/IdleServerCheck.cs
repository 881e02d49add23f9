using System.Net.Sockets;
using Dcp.Net;
using Dcp.Server.Targets;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Pools;

/// <summary>
/// Checks an idle server before a client gets it: by server_check_query if it was idle for a long time, for changes in
/// the database if that is overdue, and for taints if they are unknown. On the server's reactor.
/// </summary>
internal static class IdleServerCheck
{
    /// <summary>The time for which a client waits for a check, before the pool looks for another server.</summary>
    private static readonly TimeLimit s_expectedTime = TimeLimit.PlusRoundTrips(TimeSpan.FromSeconds(1));

    internal static async Task RunAsync(ServerConnection server)
    {
        // Messages that the server sent while idle are read first, because one may be a fatal error.
        var problem = (server.Connection!.IsAlive ? AsyncMessages.Drain(server) : CloseReason.ServerLost)?.Text;
        var pool = server.Pool;
        if (problem is null && pool.Settings.EffectiveCheckQuery is { } query && pool.NeedsCheck(server))
            problem = await QueryAsync(server, query);
        if (problem is null && server.Reactor.Now >= pool.OverdueAt && !await CatchUpAsync(server))
            problem = CloseReason.ServerLost.Text;
        if (problem is null && server.Taints.SettingsToProbe is not null && !await ProbeAsync(server))
            problem = CloseReason.ServerLost.Text;

        if (problem is null)
            pool.Return(server);
        else
            pool.Discard(server, CloseReason.CheckFailed.WithDetail(problem));
    }

    private static async Task<bool> CatchUpAsync(ServerConnection server)
    {
        var timer = server.Reactor.Schedule(RecurringCheck.MaxWait, () => server.Pool.OnCheckOverdue(server));
        var isUsable = await server.Pool.Database.Watch.CatchUpAsync(server);
        timer.Cancel();
        return isUsable;
    }

    private static async Task<bool> ProbeAsync(ServerConnection server)
    {
        var timer = ScheduleOverdue(server, server.TargetState?.RoundTrip.Allowance ?? TimeSpan.Zero);
        var isUsable = await TaintProbe.RecordInheritedAsync(server);
        timer.Cancel();
        return isUsable;
    }

    private static async Task<string?> QueryAsync(ServerConnection server, string query)
    {
        var roundTrip = server.TargetState?.RoundTrip.Allowance ?? TimeSpan.Zero;
        var timer = ScheduleOverdue(server, roundTrip);
        var error = await ServerQuery.RunAsync(
            server,
            OwnTransaction.Wrap(server, query),
            GetTimeout(server, roundTrip)
        );
        timer.Cancel();
        if (server.Connection!.Error == SocketError.ConnectionReset)
            server.Pool.OnCheckOverdue(server);
        return error?.Message ?? (server.IsUsable ? null : "not in sync");
    }

    private static ReactorTimer ScheduleOverdue(ServerConnection server, TimeSpan roundTrip) =>
        server.Reactor.Schedule(s_expectedTime.Allow(roundTrip), () => server.Pool.OnCheckOverdue(server));

    /// <summary>A host that is down may be frozen, so its servers get the timeout of its health checks.</summary>
    private static TimeSpan GetTimeout(ServerConnection server, TimeSpan roundTrip)
    {
        var timeout = server.Pool.Settings.EffectiveConnectTimeout;
        if (server.TargetState is not { IsHealthy: false } host)
            return timeout;
        var healthCheckTimeout = TimeLimit.For(host.Entry.Check).Allow(roundTrip);
        return healthCheckTimeout < timeout ? healthCheckTimeout : timeout;
    }
}
