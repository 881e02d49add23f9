using System.Buffers.Binary;
using System.Text;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Queries that dcp sends in a changed form: a refused one, one that uses prepared statements by the client's own
/// names, and one that must see the client's startup parameters after a RESET.
/// </summary>
internal static class QueryRewriter
{
    /// <summary>
    /// The text has to be refused, or uses the client's names for prepared statements. <see cref="StartupDefaults"/>
    /// knows about the third case.
    /// </summary>
    /// <param name="sql">A text that is not plain.</param>
    internal static bool IsNeeded(
        ClientSession session,
        ServerConnection server,
        ReadOnlySpan<byte> sql,
        in SqlAnalysis analysis
    ) =>
        session.StateTracker is not null
        && (
            GetRejection(session, server, sql, analysis) is not null
            || GetReferences(session, server, analysis) is not null
        );

    /// <summary>The error for a text that may not be run on this server; null for all others.</summary>
    internal static ErrorFields? GetRejection(
        ClientSession session,
        ServerConnection server,
        ReadOnlySpan<byte> sql,
        in SqlAnalysis analysis
    ) =>
        (session.ReadRouter is { } router ? StandbyGuard.GetRejection(router, server, sql, analysis) : null)
        ?? session.StateTracker?.GetRejection(server, analysis)
        ?? GetPrepareError(session, server, analysis);

    /// <summary>The next request may be sent in a changed form.</summary>
    internal static bool MayRewrite(ClientSession session, ServerConnection server)
    {
        if (
            !RetryEligibility.TryReadMessage(session.Connection.Input, out var type, out var sql, out _)
            || type != FrontendCode.Query
        )
            return false;

        var analysis = session.Planner.AnalyzeNext(sql);
        return GetRejection(session, server, sql, analysis) is not null
            || analysis.StatementReferences.Length > 0
            || (analysis.MayReset && !analysis.HasAny(SqlTraits.LocallyAnswerable));
    }

    /// <summary>
    /// Sends a changed form of the next query to a server that has no pending replies, and removes the query from the
    /// client's input. False if the query can be sent as it is.
    /// </summary>
    internal static bool TrySend(ClientSession session, ServerConnection server)
    {
        var input = session.Connection.Input;
        if (input[0] != (byte)FrontendCode.Query)
            return false;
        var length = BinaryPrimitives.ReadInt32BigEndian(input[1..]) + 1;
        if (length > input.Length)
            return false;
        var sql = input[MessageScanner.HeaderSize..length];
        var planner = session.Planner;
        var analysis = planner.AnalyzeNext(sql);
        if (GetRejection(session, server, sql, analysis) is { } rejection)
        {
            RejectedRequest.SendQuery(server, rejection);
        }
        else if (GetReferences(session, server, analysis) is { } references)
        {
            planner.OnForward(Request.Query, sql, sql.Length, isTracked: true);
            session.Statements!.SendAliasedQuery(server, references, input[..length], analysis);
        }
        else if (session.StartupDefaults?.GetRewrite(sql, analysis, server.Pool.Database.Schema.Effects) is { } rewrite)
        {
            planner.OnForward(Request.Query, sql, sql.Length, isTracked: true);
            session.Statements?.OnQuery(analysis);
            session.StateTracker?.PendingSettings?.MarkIncomplete();
            FrontendMessages.WriteQuery(server.Connection!, rewrite.Sql);
            server.Replies.OnSent(
                new PendingRequest
                {
                    Request = Request.Query,
                    MayDeallocate = analysis.HasAny(SqlTraits.DeallocatesStatements),
                    ResponseRewriter = rewrite,
                }
            );
        }
        else
        {
            return false;
        }

        session.Connection.Consume(length);
        session.Counters.Received += length;
        session.Lease.StatementTimer?.OnBytesSent(length);
        session.Lease.OnQueryStarted();
        server.Connection!.Flush();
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
            || analysis.StatementReferences is not [{ IsPrepare: false, Name: var bytes }]
            || server.Replies.Status == TransactionStatus.Failed
        )
            return null;

        var name = Encoding.UTF8.GetString(bytes);
        var isMissing =
            server.SqlPrepared.Find(name) is null
            && ((session.StateTracker?.PendingEffects ?? 0) & StateEffects.Prepares) == 0;
        return isMissing ? session.SqlPrepared.Find(name)?.Error : null;
    }

    /// <summary>The client's names that the text uses; null if the server need not know any of them.</summary>
    private static StatementReference[]? GetReferences(
        ClientSession session,
        ServerConnection server,
        in SqlAnalysis analysis
    )
    {
        if (
            analysis.StatementReferences.Length == 0
            || session.StateTracker is null
            || session.TrackedStatements is not { } statements
        )
            return null;

        var references = statements.GetRelevantReferences(server, analysis);
        return references.Length > 0 && statements.Aliases!.ContainsAny(references) ? references : null;
    }
}
