using System.Buffers.Binary;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Server.Statements;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>Reads a client's request, and finds the reasons for which it may have to run again.</summary>
internal static class RetryRequest
{
    /// <summary>Longest request outside of a transaction block that runs again, in bytes.</summary>
    internal const int Longest = 16 * 1024;

    /// <summary>The reasons that may apply to the request in front.</summary>
    /// <param name="input">The client's input, beginning with the request.</param>
    internal static RerunReasons ReasonsFor(ClientSession session, ServerConnection server, ReadOnlySpan<byte> input)
    {
        var settings = session.Pool!.Settings;
        var reasons = session.Reads is { IsOnStandby: true } ? RerunReasons.Refused : RerunReasons.None;
        if (settings.RetryTransactions > 0 && IsRecorded(session, server))
            reasons |= RerunReasons.Transaction;
        if (!server.Replies.IsInSync)
            return reasons;
        if (IsKnown(session, server, input))
            reasons |= RerunReasons.Stale;
        var mayHaveEnded = session.Lease.IsUntried && settings.RunsUnbegun;
        if (!mayHaveEnded && !settings.RunsAgain)
            return reasons;
        var length = LengthOfFirst(input);
        if (length is 0 or > Longest)
            return reasons;
        if (mayHaveEnded)
            reasons |= RerunReasons.Ended;
        if (length < input.Length)
            return reasons;
        if (settings.RunsDrained && server.Dialect.DrainsNodes && !session.KeepsServer)
            reasons |= RerunReasons.Drained;
        if (server.Dialect.EvictsStatements && (FrontendCode)input[0] is FrontendCode.Bind or FrontendCode.Describe)
            reasons |= RerunReasons.Evicted;
        if (settings.RetrySerialization > 0 && IsRetriable(session, input))
            reasons |= RerunReasons.Statement;
        return reasons;
    }

    /// <summary>
    /// Length in bytes of the first request, including the message that ReadyForQuery answers. 0 if it is incomplete or
    /// begins with another message.
    /// </summary>
    internal static int LengthOfFirst(ReadOnlySpan<byte> input)
    {
        var rest = input;
        while (TryNext(rest, out var type, out _, out rest))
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
    internal static bool TryNext(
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
    private static bool IsRecorded(ClientSession session, ServerConnection server) =>
        (server.Replies.Status == TransactionStatus.Idle || session.Recording is not null)
        && session.Subscription is null
        && !session.Gears.NamesClients;

    /// <summary>
    /// The client prepares a statement that the server already has, or asks for its columns for the first time. If the
    /// tables have changed since, the server refuses its old statement, while a new one would succeed.
    /// </summary>
    private static bool IsKnown(ClientSession session, ServerConnection server, ReadOnlySpan<byte> input)
    {
        if (
            (FrontendCode)input[0] is not (FrontendCode.Parse or FrontendCode.Describe)
            || input.Length > Longest
            || session.FollowedStatements is not { } statements
            || !TryNext(input, out var type, out var body, out var rest)
            || !StatementHead.TryRead(type, body, out var head)
            || head.IsPortal
            || head.Name.IsEmpty
        )
            return false;
        var isKnown =
            type == FrontendCode.Parse
                ? statements.IsAt(server, body[head.NameEnd..])
                : statements.Mine.Find(head.Name) is { Shape: ResultShape.Unknown } named
                    && server.Statements.Has(named.Statement);
        var executes = 0;
        while (isKnown && TryNext(rest, out type, out _, out rest))
        {
            if (type == FrontendCode.Sync)
                return rest.IsEmpty;
            if (type is not (FrontendCode.Bind or FrontendCode.Describe or FrontendCode.Execute) || executes > 1)
                return false;
            executes += type == FrontendCode.Execute ? 1 : 0;
        }

        return false;
    }

    /// <summary>The text cannot end a transaction itself, as a procedure can, and cannot begin a block.</summary>
    private static bool IsData(ClientSession session, ReadOnlySpan<byte> sql) =>
        session.Gears.Read(sql).Has(TextTraits.Data);

    /// <summary>
    /// The input is a Query with one statement, or Parse, Bind, Describe, Execute and Sync for one statement, which can
    /// run again after it has failed as a whole.
    /// </summary>
    private static bool IsRetriable(ClientSession session, ReadOnlySpan<byte> input)
    {
        ReadOnlySpan<byte> name = default;
        ReadOnlySpan<byte> sql = default;
        var (isParsed, isBound) = (false, false);
        for (FrontendCode before = default; TryNext(input, out var type, out var body, out input); before = type)
        {
            switch (type)
            {
                case FrontendCode.Query:
                    return before == default && input.IsEmpty && IsData(session, body);
                case FrontendCode.Parse when before == default && StatementHead.TryRead(type, body, out var head):
                    isParsed = true;
                    name = head.Name;
                    sql = body[head.NameEnd..];
                    break;
                case FrontendCode.Bind
                or FrontendCode.Describe
                    when before != FrontendCode.Execute
                        && StatementHead.TryRead(type, body, out var head)
                        && (!isParsed || head.IsPortal || head.Name.SequenceEqual(name)):
                    if (type != FrontendCode.Bind)
                        break;
                    if (isBound)
                        return false;
                    isBound = true;
                    if (!isParsed)
                        sql = RequestText.Of(session, type, body);
                    break;
                case FrontendCode.Execute when isBound && before != FrontendCode.Execute:
                    break;
                case FrontendCode.Sync when before == FrontendCode.Execute && input.IsEmpty:
                    return IsData(session, sql);
                default:
                    return false;
            }
        }

        return false;
    }
}
