using Dcp.Net;
using Dcp.Server.Targets;

namespace Dcp.Server.Pools;

/// <summary>
/// Asks each host once for its role and timeline before a primary is used. The first host to answer may be a primary
/// that was replaced before dcp started, and most kinds of health check would never show that.
/// </summary>
internal static class PrimarySurvey
{
    /// <summary>Completes when every other host has answered, failed or timed out. On the server's reactor.</summary>
    internal static async Task RunAsync(ServerConnection server, TargetSet targets, TargetState candidate)
    {
        Task[] surveys =
        [
            .. from host in targets.States
            where
                host != candidate
                && host is { EndPoint: not null, IsTimelineDenied: false }
                && (host is { IsUp: true, ConnectErrors: 0 } || IsSlow(host))
                && host.HostInfo is null or { Role.InRecovery: false, Timeline: 0 }
            select host.SurveyOnce(() => AskAsync(server, host)),
        ];
        foreach (var survey in surveys)
            await survey;
    }

    /// <summary>
    /// Asks the replaced primaries again after a login has found no usable host, and the successors that it could not
    /// try. Unlike in <see cref="ReplacedPrimaryWatcher"/>, every answer counts, or dcp would miss a failback. A silent
    /// host must not delay the next login, so nothing waits for the answers. On the server's reactor.
    /// </summary>
    internal static void RecheckReplaced(ServerConnection server, TargetSet targets)
    {
        foreach (var host in targets.States)
        {
            if (host.Successor is not { } successor)
                continue;
            Recheck(host);
            if (successor is { IsAvailable: false, EndPoint: not null })
                Recheck(successor);
        }

        void Recheck(TargetState host) =>
            _ = server.Pool.PoolSet.Log.WatchAsync(host.RecheckAsync(() => AskAsync(server, host)), host.Name);
    }

    /// <summary>Logs in to a host as the pool does. Null after a failure. On that reactor.</summary>
    internal static async Task<CheckSession?> OpenAsync(Pool pool, Reactor reactor, TargetState host)
    {
        var (checkTime, loginTime) = (TimeLimit.For(host.Entry.Check).Base, pool.Settings.EffectiveConnectTimeout);
        var (session, _) = await SideConnection.OpenAsync(
            pool,
            reactor,
            host.Entry.Target,
            host.EndPoint!,
            new TimeLimit(checkTime, Max: loginTime > checkTime ? loginTime : checkTime) { WaitsForSlowHost = true }
        );
        return session;
    }

    internal static Task<HostInfo?> QueryRoleAsync(CheckSession session, TargetState host) =>
        RoleProbe
            .For(session)
            .RunAsync(session.LoginParameters, queryRole: true, !host.IsTimelineDenied, host.HasKnownTimeline);

    /// <summary>
    /// The host answers, and may only have missed the deadlines of checks or logins. That must not choose the primary.
    /// </summary>
    private static bool IsSlow(TargetState host) =>
        host is { RoundTrip.IsAnswering: true, EffectiveAdminState: not AdminState.Maint }
        && host.AgentReport?.IsUp != false
        && (host.IsHealthy || host.Health?.Report.LastResult is { IsTimeout: true } or { Passed: true });

    private static async Task AskAsync(ServerConnection server, TargetState host)
    {
        using var session = await OpenAsync(server.Pool, server.Reactor, host);
        if (session is not null && await QueryRoleAsync(session, host) is { } info)
            DatabaseTargets.ApplyHostInfo(server.Pool.PoolSet, server.Pool.Database, host, info);
    }
}
