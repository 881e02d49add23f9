using System.Runtime.CompilerServices;
using Dcp.Server.Pools;
using Dcp.Server.PreparedStatements;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>Finds the reasons for which a request may have to run again.</summary>
internal static class RetryEligibility
{
    /// <summary>Longest request outside of a transaction block that runs again, in bytes.</summary>
    internal const int MaxRequestLength = 16 * 1024;

    /// <summary>There is a reason why the request may have to run again. Cheap if there is none.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal static bool MayNeedRetry(ClientSession session, ServerConnection server, ClientRequest request) =>
        (session.Pool!.CanRetry || !request.IsSingleStatement)
        && GetPossibleReasons(session, server, request) != RetryReasons.None;

    /// <summary>
    /// The only possible retry of this standby read is on the primary, so the journal suffices, without interception.
    /// </summary>
    internal static bool CanOnlyFallBack(ClientSession session, ServerConnection server, ClientRequest request) =>
        GetPossibleReasons(session, server, request) == RetryReasons.StandbyRejected
        && request.Length is > 0 and <= RequestJournal.MaxLength;

    /// <summary>The reasons that may apply to the request.</summary>
    internal static RetryReasons GetPossibleReasons(
        ClientSession session,
        ServerConnection server,
        ClientRequest request
    )
    {
        var settings = session.Pool!.Settings;
        var reasons = session.ReadRouter is { IsOnStandby: true } ? RetryReasons.StandbyRejected : RetryReasons.None;
        if (settings.MaxTransactionRetries > 0 && IsTransactionRecorded(session, server))
            reasons |= RetryReasons.TransactionConflict;
        if (!server.Replies.IsInSync)
            return reasons;
        if (MayHitStalePlan(session, server, request))
            reasons |= RetryReasons.StalePlan;
        if (!settings.HasRetries || request.Length is 0 or > MaxRequestLength || !request.EndsInput)
            return reasons;
        if (server.Dialect.EvictsStatements && request.FirstMessageType is FrontendCode.Bind or FrontendCode.Describe)
            reasons |= RetryReasons.StatementEvicted;
        if (settings.MaxSerializationRetries > 0 && IsRetriableStatement(request))
            reasons |= RetryReasons.StatementConflict;
        return reasons;
    }

    /// <summary>The journal has all earlier requests of the transaction.</summary>
    private static bool IsTransactionRecorded(ClientSession session, ServerConnection server) =>
        (server.Replies.Status == TransactionStatus.Idle || session.Retry is { IsRecording: true })
        && session.Subscription is null;

    /// <summary>
    /// The client prepares a statement that the server already has, or asks for its columns for the first time. If the
    /// tables have changed since, the server refuses its old statement, while a new one would succeed.
    /// </summary>
    private static bool MayHitStalePlan(ClientSession session, ServerConnection server, ClientRequest request)
    {
        var type = request.FirstMessageType;
        if (
            type is not (FrontendCode.Parse or FrontendCode.Describe)
            || request.Input.Length > MaxRequestLength
            || session.TrackedStatements is not { } statements
            || !StatementHeader.TryRead(type, request.FirstBody, out var header)
            || header.IsPortal
            || header.Name.IsEmpty
        )
            return false;
        var isOnServer =
            type == FrontendCode.Parse
                ? statements.CanSkipParse(server, request.FirstBody[header.NameEnd..])
                : statements.ClientStatements.Find(header.Name) is { ShapeHash: ResultShape.Unknown } clientStatement
                    && server.Statements.Has(clientStatement.Statement);
        return isOnServer && request.HasOnlyFirstStatement;
    }

    /// <summary>
    /// The request is a query, or Parse, Bind, Describe, Execute and Sync, for one statement that can run again after
    /// it has failed as a whole. Unlike a procedure, it cannot end a transaction itself.
    /// </summary>
    private static bool IsRetriableStatement(ClientRequest request) =>
        (request.IsSingleStatement ? request.Analysis : request.Analyze(request.Sql)).HasAny(SqlTraits.Dml)
        && request.RunsOnlyFirstStatement;
}
