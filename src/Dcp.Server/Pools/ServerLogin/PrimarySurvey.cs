using Dcp.Net;
using Dcp.Server.Targets;
using Dcp.Wire;

namespace Dcp.Server.Pools;

/// <summary>
/// Asks each host once for its role and timeline before a primary is used. The first host to answer may be a primary
/// that was replaced before dcp started, and most kinds of health check would never show that.
/// </summary>
internal static class PrimarySurvey
{
    /// <summary>A host that keeps failing must not keep clients from the only primary that works.</summary>
    private const int MaxAttempts = 3;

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
            select host.SurveyOnce(() => SurveyAsync(server, host)),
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
            _ = server.Pool.PoolSet.Log.WatchAsync(host.RecheckAsync(() => TryAskAsync(server, host)), host.Name);
    }

    /// <summary>Logs in to a host as the pool does. Null after a failure. On that reactor.</summary>
    internal static async Task<CheckSession?> OpenAsync(Pool pool, Reactor reactor, TargetState host) =>
        (await TryOpenAsync(pool, reactor, host)).Session;

    internal static Task<HostInfo?> QueryRoleAsync(CheckSession session, TargetState host) =>
        QueryRoleAsync(RoleProbe.For(session), session, host);

    private static Task<HostInfo?> QueryRoleAsync(RoleProbe probe, CheckSession session, TargetState host) =>
        probe.RunAsync(session.LoginParameters, queryRole: true, !host.IsTimelineDenied, host.HasKnownTimeline);

    private static Task<(CheckSession? Session, CheckResult? Failure)> TryOpenAsync(
        Pool pool,
        Reactor reactor,
        TargetState host
    )
    {
        var (checkTime, loginTime) = (TimeLimit.For(host.Entry.Check).Base, pool.Settings.EffectiveConnectTimeout);
        return SideConnection.OpenAsync(
            pool,
            reactor,
            host.Entry.Target,
            host.EndPoint!,
            new TimeLimit(checkTime, Max: loginTime > checkTime ? loginTime : checkTime) { WaitsForSlowHost = true }
        );
    }

    /// <summary>
    /// The host answers, and may only have missed the deadlines of checks or logins. That must not choose the primary.
    /// </summary>
    private static bool IsSlow(TargetState host) =>
        host is { RoundTrip.IsAnswering: true, EffectiveAdminState: not AdminState.Maint }
        && host.AgentReport?.IsUp != false
        && (host.IsHealthy || host.Health?.Report.LastResult is { IsTimeout: true } or { Passed: true });

    private static async Task SurveyAsync(ServerConnection server, TargetState host)
    {
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
        {
            if (await TryAskAsync(server, host))
                return;
        }
    }

    /// <summary>False if the host is there, and may answer the next time.</summary>
    private static async Task<bool> TryAskAsync(ServerConnection server, TargetState host)
    {
        var (session, failure) = await TryOpenAsync(server.Pool, server.Reactor, host);
        if (session is null)
            return failure!.Code != "L7RSP" && !SqlState.IsTransient(failure.SqlState);

        using (session)
        {
            var probe = RoleProbe.For(session);
            if (await QueryRoleAsync(probe, session, host) is { } info)
                DatabaseTargets.ApplyHostInfo(server.Pool.PoolSet, server.Pool.Database, host, info);
            return probe.TransientError is null;
        }
    }
}
