using System.Text;
using Dcp.Net;
using Dcp.Server.Pools;
using Dcp.Server.PreparedStatements;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// A request that dcp refuses. The server receives a failing request in its place, so that the transaction fails too.
/// The client gets dcp's reason as the error.
/// </summary>
internal sealed class RejectedRequest(ErrorFields reason, string expectedSqlState) : ResponseRewriter
{
    private static ReadOnlySpan<byte> FailingStatementName => "PGBOUNCER_refused"u8;

    /// <summary>A statement that fails on the server, and explains itself in its log.</summary>
    private static ReadOnlySpan<byte> FailingSql => "/* refused by the pooler */ refused"u8;

    /// <summary>The error for a text that may not be run on this server; null for all others.</summary>
    internal static ErrorFields? GetRejection(
        ClientSession session,
        ServerConnection server,
        ReadOnlySpan<byte> sql,
        in SqlAnalysis analysis
    ) =>
        session.ReadRouter?.GetRejection(server, sql, analysis)
        ?? StateRejection.Find(session, server, analysis)
        ?? GetPrepareError(session, server, analysis);

    internal static void SendQuery(ServerConnection server, ErrorFields rejection) =>
        Replace(server, new RejectedRequest(rejection, SqlState.SyntaxError)).Query(FailingSql);

    internal static void SendParse(ServerConnection server, ErrorFields rejection) =>
        Replace(server, new RejectedRequest(rejection, SqlState.SyntaxError))
            .Parse(FailingStatementName, [.. FailingSql, 0, 0, 0]);

    /// <summary>Replaces a Bind or Describe with a Bind of a statement that no server has.</summary>
    internal static void SendBind(
        ServerConnection server,
        ErrorFields rejection,
        FrontendCode type = FrontendCode.Bind,
        ClientStatement? statement = null
    )
    {
        RejectedRequest rewriter = new(rejection, SqlState.InvalidStatementName);
        Replace(server, FailedDescribe.WrapIfDescribe(type, statement, rewriter)).Bind(FailingStatementName);
    }

    internal override bool WriteError(Connection client, RequestKind failedRequest, ReadOnlySpan<byte> body)
    {
        // The error may have another cause, such as a cancel request or a shutdown.
        if (ErrorFields.TryParse(body, out var serverError) && serverError!.SqlState != expectedSqlState)
            return ForwardError(client, body);
        BackendMessages.WriteErrorResponse(client, reason);
        return true;
    }

    /// <summary>
    /// The error for an EXECUTE of a statement that this server could not prepare. The client still has it, so it gets
    /// the reason instead of "does not exist".
    /// </summary>
    private static ErrorFields? GetPrepareError(ClientSession session, ServerConnection server, in SqlAnalysis analysis)
    {
        if (
            session.SqlPrepared.Count == 0
            || analysis.StatementReferences is not [{ IsPrepare: false, Name: var nameBytes }]
            || server.Replies.Status == TransactionStatus.Failed
        )
            return null;

        var name = Encoding.UTF8.GetString(nameBytes);
        var isMissing =
            server.SqlPrepared.Find(name) is null
            && ((session.StateTracker?.PendingEffects ?? 0) & StateEffects.Prepares) == 0;
        return isMissing ? session.SqlPrepared.Find(name)?.PrepareError : null;
    }

    private static OwnMessages Replace(ServerConnection server, ResponseRewriter? rewriter) =>
        new(server, Placement.Instead, rewriter);
}
