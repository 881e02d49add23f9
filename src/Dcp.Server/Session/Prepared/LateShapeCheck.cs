using Dcp.Net;
using Dcp.Server.Pools;
using Dcp.Server.PreparedStatements;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Compares the columns of a statement that the server lacked while it already runs, which saves a round trip. If they
/// have changed, the client gets PostgreSQL's error in place of the result. So the statement must leave nothing behind:
/// it is a read, or part of a transaction block that then fails.
/// </summary>
internal sealed class LateShapeCheck(
    ServerConnection server,
    ServerStatement prepared,
    long shapeHash,
    TypeOrigin origin
) : ResponseRewriter
{
    /// <summary>Prepares and describes the input's last statement. False if its Bind has to wait for that.</summary>
    internal static bool TryBegin(ClientSession session, ServerConnection server, ClientStatement statement)
    {
        var (lease, replies, preparer) = (session.Lease, server.Replies, session.Statements!.GetPreparer(server));
        var analysis = statement.GetAnalysis(session.LexerRules, session.SchemaEffects);

        // Only with state tracking does dcp know which functions write.
        var isRead = analysis.IsStandbyRead && session.StateTracker is not null;
        var isInBlock = replies.Status == TransactionStatus.InTransaction || lease.PendingCommit.HasBegin;
        if (
            !(isInBlock ? analysis.IsPlain : isRead && !replies.IsBatchOpen)
            || lease.PendingCommit.IsPossible(replies.Status)
            || replies.HasEarlierBatch
            || preparer.FindUsable(statement) is not null
            // These hold responses back, and decide on them by themselves.
            || lease.IsIntercepting
            || session.Retry is { IsBuffering: true }
        )
            return false;

        var prepared = preparer.RequestShape(statement, rewriter: null);
        LateShapeCheck check = new(server, prepared, statement.ShapeHash, session.Statements.TypeOrigin);
        replies.OnDescribed = check.OnDescribed;
        return true;
    }

    /// <summary>An error of the discarded execution is not for the client.</summary>
    internal override bool WriteError(Connection client, RequestKind failedRequest, ReadOnlySpan<byte> body) => false;

    private void OnDescribed(ServerStatement described)
    {
        if (described != prepared)
            return;

        server.Replies.OnDescribed = null;
        if (ResultShape.Matches(shapeHash, described.ShapeHash))
            return;

        described.Statement.IsRetired = true;
        origin.OnShapeChanged(described);
        server.Replies.MakeInternal(this);
        RejectedRequest.SendBind(server, StatementErrors.ResultTypeChanged);
        new OwnMessages(server, Placement.Instead).Sync();
        server.Connection!.Flush();
    }
}
