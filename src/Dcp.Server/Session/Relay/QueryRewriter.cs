using Dcp.Net;
using Dcp.Server.Pools;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Queries that dcp sends in a changed form: a refused one, one that uses prepared statements by the client's own
/// names, and one that must see the client's startup parameters after a RESET.
/// </summary>
internal static class QueryRewriter
{
    /// <param name="request">A whole query.</param>
    internal static bool IsNeeded(ClientSession session, ServerConnection server, ClientRequest request) =>
        GetRejection(session, server, request) is not null
        || session.TrackedStatements?.NeedsAliases(server, request.Analysis) == true
        || (session.StartupDefaults is not null && StartupDefaults.MayNeedRewrite(request.Analysis));

    /// <summary>
    /// Sends a changed form of the next query to a server that has no pending replies, and removes the query from the
    /// client's input. False if the query can be sent as it is.
    /// </summary>
    internal static bool TrySend(ClientSession session, ServerConnection server)
    {
        var request = session.PeekRequest();
        if (request.Shape != RequestShape.Query)
            return false;

        var sql = request.FirstBody;
        var (analysis, length) = (request.Analysis, request.Length);
        if (GetRejection(session, server, request) is { } rejection)
        {
            session.ReadRouter?.OnRejected(rejection);
            RejectedRequest.SendQuery(server, rejection);

            // The query's BEGIN or COMMIT does not run either, and later requests rely on it.
            if (analysis.ControlsTransaction)
                session.Stop(StopRequest.FromError(rejection));
        }
        else if (session.TrackedStatements?.NeedsAliases(server, analysis) == true)
        {
            var references = analysis.StatementReferences;
            var (aliases, rewriter) = (session.Statements!.EnsureAliases(), new AliasedQuery());
            aliases.PrepareDeallocation(server, analysis.DeallocatedNames);
            aliases.Prepare(server, references, rewriter);
            // An error in those must not make the server skip the query.
            server.Own.Sync();
            server.Connection!.Write(request.Input[..length]);
            var mayDeallocate = aliases.RecordExecution(references);
            StatementRecorder.OnQuerySent(session, server, analysis, sql, rewriter, mayDeallocate);
        }
        else if (session.StartupDefaults?.GetRewrite(sql, analysis, session.LexerRules, server.Pool) is { } rewrite)
        {
            session.TrackedStatements?.PrepareDeallocation(server, analysis.DeallocatedNames);
            FrontendMessages.WriteQuery(server.Connection!, rewrite.Sql);
            StatementRecorder.OnQuerySent(session, server, analysis, sql, rewrite);
            session.StartupDefaults.OnRestoredInRequest(rewrite.RestoredNames);
        }
        else
        {
            return false;
        }

        session.ConsumeInput(length);
        session.Counters.BytesReceived += length;
        session.Lease.StatementTimer?.OnBytesSent(length);
        session.Lease.OnQueryStarted();
        server.Connection!.Flush();
        return true;
    }

    private static ErrorFields? GetRejection(ClientSession session, ServerConnection server, ClientRequest request) =>
        RejectedRequest.GetRejection(session, server, request.FirstBody, request.Analysis)
        ?? ReplayWait.GetRejection(session, server, request.Analysis);
}

/// <summary>
/// A query that uses prepared statements by the client's own names. The server has to prepare them under these names
/// first. If it could not, the client gets that error when the query uses the statement.
/// </summary>
internal sealed class AliasedQuery : ResponseRewriter
{
    private byte[]? _parseError;

    internal override bool WriteError(Connection client, RequestKind failedRequest, ReadOnlySpan<byte> body)
    {
        if (!ErrorFields.TryParse(body, out var error))
            return ForwardError(client, body);
        if (failedRequest == RequestKind.Parse && !error!.IsFatal)
        {
            _parseError = body.ToArray();
            return false;
        }

        var mayBeConsequence = error!.SqlState is SqlState.InvalidStatementName or SqlState.InFailedTransaction;
        return ForwardError(client, _parseError is not null && mayBeConsequence ? _parseError : body);
    }
}
