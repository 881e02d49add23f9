using System.Buffers.Binary;
using Dcp.Server.Pools;
using Dcp.Server.PreparedStatements;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>Reads a client's request, and finds the reasons for which it may have to run again.</summary>
internal static class RetryEligibility
{
    /// <summary>Longest request outside of a transaction block that runs again, in bytes.</summary>
    internal const int MaxRequestLength = 16 * 1024;

    /// <summary>The reasons that may apply to the next request.</summary>
    /// <param name="input">The client's input, beginning with the request.</param>
    internal static RetryReasons GetPossibleReasons(
        ClientSession session,
        ServerConnection server,
        ReadOnlySpan<byte> input
    )
    {
        var settings = session.Pool!.Settings;
        var reasons = session.ReadRouter is { IsOnStandby: true } ? RetryReasons.StandbyRejected : RetryReasons.None;
        if (settings.RetryTransactions > 0 && IsTransactionRecorded(session, server))
            reasons |= RetryReasons.TransactionConflict;
        if (!server.Replies.IsInSync)
            return reasons;
        if (MayHitStalePlan(session, server, input))
            reasons |= RetryReasons.StalePlan;
        var mayBeClosed = session.Lease.NeedsLivenessProbe && settings.RetriesUnstarted;
        if (!mayBeClosed && !settings.HasRetries)
            return reasons;
        var length = GetFirstRequestLength(input);
        if (length is 0 or > MaxRequestLength)
            return reasons;
        if (mayBeClosed)
            reasons |= RetryReasons.ClosedWhileIdle;
        if (length < input.Length)
            return reasons;
        if (settings.RetriesDrained && server.Dialect.DrainsNodes && !session.RetainsServer)
            reasons |= RetryReasons.NodeDraining;
        if (server.Dialect.EvictsStatements && (FrontendCode)input[0] is FrontendCode.Bind or FrontendCode.Describe)
            reasons |= RetryReasons.StatementEvicted;
        if (settings.RetrySerialization > 0 && IsRetriableStatement(session, input))
            reasons |= RetryReasons.StatementConflict;
        return reasons;
    }

    /// <summary>
    /// Length in bytes of the first request, including the message that ReadyForQuery answers. 0 if it is incomplete or
    /// begins with another message.
    /// </summary>
    internal static int GetFirstRequestLength(ReadOnlySpan<byte> input)
    {
        var rest = input;
        while (TryReadMessage(rest, out var type, out _, out rest))
        {
            switch (type)
            {
                case FrontendCode.Query or FrontendCode.FunctionCall or FrontendCode.Sync:
                    return input.Length - rest.Length;
                case FrontendCode.Parse
                or FrontendCode.Bind
                or FrontendCode.Describe
                or FrontendCode.Execute
                or FrontendCode.Close
                or FrontendCode.Flush:
                    continue;
                default:
                    return 0;
            }
        }

        return 0;
    }

    /// <summary>Reads the next message. False if it is incomplete.</summary>
    internal static bool TryReadMessage(
        ReadOnlySpan<byte> input,
        out FrontendCode type,
        out ReadOnlySpan<byte> body,
        out ReadOnlySpan<byte> rest
    )
    {
        type = default;
        body = rest = default;
        if (input.Length < MessageScanner.HeaderSize)
            return false;
        var length = BinaryPrimitives.ReadInt32BigEndian(input[1..]);
        if (length < 4 || length >= input.Length)
            return false;
        type = (FrontendCode)input[0];
        body = input[MessageScanner.HeaderSize..(length + 1)];
        rest = input[(length + 1)..];
        return true;
    }

    /// <summary>
    /// The record of the transaction is complete up to this request, which depends on nothing but its text.
    /// </summary>
    private static bool IsTransactionRecorded(ClientSession session, ServerConnection server) =>
        (server.Replies.Status == TransactionStatus.Idle || session.RecordingRetry is not null)
        && session.Subscription is null
        && !session.Planner.NeedsPidRewrite;

    /// <summary>
    /// The client prepares a statement that the server already has, or asks for its columns for the first time. If the
    /// tables have changed since, the server refuses its old statement, while a new one would succeed.
    /// </summary>
    private static bool MayHitStalePlan(ClientSession session, ServerConnection server, ReadOnlySpan<byte> input)
    {
        if (
            (FrontendCode)input[0] is not (FrontendCode.Parse or FrontendCode.Describe)
            || input.Length > MaxRequestLength
            || session.TrackedStatements is not { } statements
            || !TryReadMessage(input, out var type, out var body, out var rest)
            || !StatementHeader.TryRead(type, body, out var head)
            || head.IsPortal
            || head.Name.IsEmpty
        )
            return false;
        var isOnServer =
            type == FrontendCode.Parse
                ? statements.WouldReuseCopy(server, body[head.NameEnd..])
                : statements.ClientStatements.Find(head.Name) is { Shape: ResultShape.Unknown } clientStatement
                    && server.Statements.Has(clientStatement.Statement);
        var executeCount = 0;
        while (isOnServer && TryReadMessage(rest, out type, out _, out rest))
        {
            if (type == FrontendCode.Sync)
                return rest.IsEmpty;
            if (type is not (FrontendCode.Bind or FrontendCode.Describe or FrontendCode.Execute) || executeCount > 1)
                return false;
            executeCount += type == FrontendCode.Execute ? 1 : 0;
        }

        return false;
    }

    /// <summary>The text cannot end a transaction itself, as a procedure can, and cannot begin a block.</summary>
    private static bool IsDataStatement(ClientSession session, ReadOnlySpan<byte> sql) =>
        session.Planner.Analyze(sql).HasAny(SqlTraits.Dml);

    /// <summary>
    /// The input is a Query with one statement, or Parse, Bind, Describe, Execute and Sync for one statement, which can
    /// run again after it has failed as a whole.
    /// </summary>
    private static bool IsRetriableStatement(ClientSession session, ReadOnlySpan<byte> input)
    {
        ReadOnlySpan<byte> name = default;
        ReadOnlySpan<byte> sql = default;
        var (isParsed, isBound) = (false, false);
        for (
            FrontendCode previous = default;
            TryReadMessage(input, out var type, out var body, out input);
            previous = type
        )
        {
            switch (type)
            {
                case FrontendCode.Query:
                    return previous == default && input.IsEmpty && IsDataStatement(session, body);
                case FrontendCode.Parse when previous == default && StatementHeader.TryRead(type, body, out var head):
                    isParsed = true;
                    name = head.Name;
                    sql = body[head.NameEnd..];
                    break;
                case FrontendCode.Bind
                or FrontendCode.Describe
                    when previous != FrontendCode.Execute
                        && StatementHeader.TryRead(type, body, out var head)
                        && (!isParsed || head.IsPortal || head.Name.SequenceEqual(name)):
                    if (type != FrontendCode.Bind)
                        break;
                    if (isBound)
                        return false;
                    isBound = true;
                    if (!isParsed)
                        sql = RequestSql.Get(session, type, body);
                    break;
                case FrontendCode.Execute when isBound && previous != FrontendCode.Execute:
                    break;
                case FrontendCode.Sync when previous == FrontendCode.Execute && input.IsEmpty:
                    return IsDataStatement(session, sql);
                default:
                    return false;
            }
        }

        return false;
    }
}
