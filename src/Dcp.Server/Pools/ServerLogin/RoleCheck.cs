using Dcp.Server.Config;
using Dcp.Server.Targets;
using Dcp.Server.Telemetry;
using Dcp.Wire;

namespace Dcp.Server.Pools;

/// <summary>
/// Checks whether the host of a server that has just logged in has the role that target_session_attrs requires. On the
/// server's reactor.
/// </summary>
internal static class RoleCheck
{
    /// <summary>Null if the host has the role. Otherwise the server is closed.</summary>
    internal static async Task<ServerLoginFailure?> RunAsync(
        ServerConnection server,
        TargetSet targets,
        TargetState target,
        SessionAttrs requiredRole,
        SharedDeadline deadline
    )
    {
        RoleProbe probe = new(query => QueryAsync(server, query, deadline.Remaining));

        // The query also shows whether a known standby has really been promoted.
        var isOnlyHost = targets.States.Count <= 1;
        var shouldQueryTimeline =
            !target.IsTimelineDenied
            && server.Dialect.HasStandbys
            && (!isOnlyHost || target.Role is { InRecovery: true });
        var reported = await probe.RunAsync(
            server.LoginParameters,
            queryRole: true,
            shouldQueryTimeline,
            target.HasKnownTimeline
        );
        // Later logins to an only host would not update its timeline, which counts once a host is added.
        if (isOnlyHost && reported is { Role: { InRecovery: false } primary })
            reported = new HostInfo(primary) { IsRoleOnly = true };

        // Without its timeline, a replaced primary would pass.
        if (probe.TransientError is { } error)
            return ServerLoginFailure.AbortSetup(server, "the query for the host's role", error);
        if ((reported?.Role ?? (AcceptsSql(server) ? null : target.Role)) is not { } role)
            return CloseAndFail(server, CloseReason.RoleUnknown);
        target.IsTimelineDenied |= probe.IsTimelineDenied;
        if (reported is { Role.InRecovery: true } && server.InRecovery == false)
            server.CorrectRoleToStandby();
        // A replication client's own options may have made its session read-only, which says nothing about the host.
        if (reported is { } hostInfo && !(role.ReadOnly && server.IsReplication))
            DatabaseTargets.ApplyHostInfo(server.Pool.PoolSet, server.Pool.Database, target, hostInfo);
        if (targets.RequiresPrimary && role.Satisfies(requiredRole) && target.HostInfo is { Timeline: > 0 })
            await PrimarySurvey.RunAsync(server, targets, target);
        if (target.LastSuccessor is { } successor)
        {
            var reason = CloseReason.PrimaryReplaced.WithDetail(successor.DescribeSuccession());
            return CloseAndFail(server, reason, isWrongRole: true);
        }

        var hasRequiredRole =
            requiredRole == SessionAttrs.PreferStandby
                ? role.InRecovery || !targets.States.Any(MayBeStandby)
                : role.Satisfies(requiredRole);
        return hasRequiredRole
            ? null
            : CloseAndFail(server, CloseReason.WrongRole.Format(role.Label), isWrongRole: true);

        bool MayBeStandby(TargetState other) =>
            !ReferenceEquals(other, target) && other.IsAvailable && other.Role is null or { InRecovery: true };
    }

    /// <summary>Closes a server that has reached one of the <see cref="IdleStandbys"/>.</summary>
    internal static ServerLoginFailure LeaveStandby(ServerConnection server, TargetState target)
    {
        DatabaseTargets.OnRoleReported(server.Pool, target, inRecovery: true);
        return CloseAndFail(
            server,
            CloseReason.WrongRole.Format(new TargetRole(InRecovery: true, ReadOnly: true).Label),
            isWrongRole: true
        );
    }

    /// <summary>A connection for physical replication accepts only replication commands.</summary>
    private static bool AcceptsSql(ServerConnection server) =>
        !server.IsReplication || server.DedicatedStartupParameters!.Contains(new("replication", "database"));

    private static async Task<HostReply> QueryAsync(ServerConnection server, string query, TimeSpan timeout)
    {
        if (!AcceptsSql(server))
            return new HostReply(null);
        var result = await ServerQuery.QueryAsync(server, query, timeout);
        return result.Error is { } error
            ? HostReply.FromError(error.Message, error.IsTransient)
            : new HostReply(result.Rows.FirstOrDefault());
    }

    /// <param name="isWrongRole">The host is healthy, but has another role.</param>
    private static ServerLoginFailure CloseAndFail(
        ServerConnection server,
        CloseReason reason,
        bool isWrongRole = false
    )
    {
        FrontendMessages.WriteTerminate(server.Connection!);
        server.Connection!.Close();
        return new ServerLoginFailure(
            new PoolError(SqlState.ConnectionFailure, reason),
            IsRejected: false,
            IsUnreachable: isWrongRole
        )
        {
            IsWrongRole = isWrongRole,
        };
    }
}
