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
                && host is { IsUp: true, EndPoint: not null, ConnectErrors: 0, IsTimelineDenied: false }
                && host.HostInfo is null or { Role.InRecovery: false, Timeline: 0 }
            select host.SurveyOnce(() => AskAsync(server, host)),
        ];
        foreach (var survey in surveys)
            await survey;
    }

    private static async Task AskAsync(ServerConnection server, TargetState host)
    {
        var (session, _) = await SideConnection.OpenAsync(
            server.Pool,
            server.Reactor,
            host.Entry.Target,
            host.EndPoint!,
            host.Entry.Check.EffectiveTimeout
        );
        if (session is null)
            return;
        using (session)
        {
            if (
                await RoleProbe.For(session).RunAsync(session.LoginParameters, queryRole: true, queryTimeline: true) is
                { } info
            )
                DatabaseTargets.ApplyHostInfo(server.Pool.PoolSet, server.Pool.Database, host, info);
        }
    }
}
