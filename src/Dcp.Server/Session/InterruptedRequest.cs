using Dcp.Server.Pools;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// The database finishes a request even on a closed connection, and applications retry after codes such as 57014. So
/// when dcp ends a session, its error must say if the request may still commit.
/// </summary>
internal static class InterruptedRequest
{
    /// <summary>The error for the client. A protocol violation keeps its code, which implies no rollback.</summary>
    internal static ErrorFields AddOutcome(ClientSession session, ErrorFields error) =>
        MayStillCommit(session) && error.SqlState != SqlState.ProtocolViolation
            ? ErrorFields.Create(
                "FATAL",
                SqlState.TransactionResolutionUnknown,
                $"{error.Message} (outcome unknown, may have committed)",
                error.Detail
            )
            : error;

    /// <summary>Also true if dcp does not analyze all statements, as for a session from PgBouncer.</summary>
    private static bool MayStillCommit(ClientSession session) =>
        session.Lease switch
        {
            { Server: { Kind: not ServerKind.Shared } server } => !server.IsReplication,
            { Server.Replies.IsBusy: true, LostTransaction: null } => session
                is not { StateTracker: not null, TrackedStatements: not null }
                || ResendRule.Decide(session, Attempt.Unconfirmed) == Resend.Never,
            _ => false,
        };
}
