using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Server.Targets;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// WAIT FOR LSN promises that later reads see a WAL position. That holds only for the standby that ran it, so dcp
/// refuses the wait if the client's next read could run on another one. It does so when the statement runs, because
/// a driver may prepare it outside a transaction block and run it inside one.
/// </summary>
internal static class ReplayWait
{
    private static readonly ErrorFields s_error = ErrorFields.Create(
        "ERROR",
        SqlState.FeatureNotSupported,
        "WAIT FOR LSN is not supported outside a transaction block when clients share several standbys",
        "The next transaction could run on a standby that has not replayed this position.",
        "Run the wait and the reads in one transaction, with the wait first. "
            + "Or set dcp.min_position instead, on a database that has reads in dcp's configuration."
    );

    /// <summary>The text waits on a standby that its client does not keep.</summary>
    internal static bool MayBeRejected(ClientSession session, ServerConnection server, in SqlAnalysis analysis) =>
        analysis.HasAny(SqlTraits.WaitsForReplay)
        && session is { StateTracker: not null, RetainsServer: false }
        && server.InRecovery == true
        && HasOtherStandby(server);

    /// <summary>The error for a Query or Bind that is refused; null for all others.</summary>
    /// <param name="server">It has answered all earlier requests.</param>
    internal static ErrorFields? GetRejection(ClientSession session, ServerConnection server, in SqlAnalysis analysis)
    {
        if (!MayBeRejected(session, server, analysis))
            return null;

        var isInBlock = analysis.LeavesBlockOpen
            ?? (server.Replies.IsBatchOpen ? session.StateTracker!.LeavesBlockOpen : null)
            ?? server.Replies.Status != TransactionStatus.Idle;
        return isInBlock ? null : s_error;
    }

    /// <summary>
    /// A host that is down counts too, because it may return at any moment, far behind. With read routing, each standby
    /// has a pool of its own, and a client never reads older data than before.
    /// </summary>
    private static bool HasOtherStandby(ServerConnection server) =>
        server is { TargetState: { } own, Pool.Database.Targets: { } targets }
        && targets.States.Any(other =>
            !IsSameHost(own, other) && other.AdminState != AdminState.Maint && other.Role is not { InRecovery: false }
        );

    /// <summary>A name such as localhost has an address for IPv4 and one for IPv6.</summary>
    private static bool IsSameHost(TargetState own, TargetState other) =>
        own == other || (own.Name == other.Name && own.EndPoint?.AddressFamily != other.EndPoint?.AddressFamily);
}
