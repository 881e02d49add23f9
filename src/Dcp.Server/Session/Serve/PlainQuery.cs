using System.Buffers.Binary;
using Dcp.Server.Config;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// The short way, which most requests take: one statement that needs no feature of dcp, as a query or as
/// <see cref="OneStatement"/>, and an answer that arrives whole. Both are passed on in one piece. If anything is
/// different, nothing has happened here, and <see cref="Relay"/> does the work, message by message.
/// </summary>
internal static class PlainQuery
{
    /// <summary>The effects that only matter after the request.</summary>
    private const StateEffects Afterwards =
        StateEffects.Leaves & ~StateEffects.Prepares
        | StateEffects.Unknown
        | StateEffects.AnySetting
        | StateEffects.Unsure
        | StateEffects.Ends
        | StateEffects.Rescopes;

    /// <summary>The client's input begins with a whole request. It needs a server, whatever it says.</summary>
    internal static bool IsInFront(ClientSession session)
    {
        var input = session.Connection.Input;
        return session.ToServer.IsBetweenMessages
            && (
                !OneStatement.BodyOf(ref input, FrontendCode.Query, session.ToServer.LongestQuery).IsEmpty
                || OneStatement.TryRead(input, session.ToServer.Longest, out _)
            );
    }

    /// <summary>The facts of that request; none if the input begins with anything else.</summary>
    internal static TextFacts FactsInFront(ClientSession session)
    {
        var input = session.Connection.Input;
        if (!session.ToServer.IsBetweenMessages)
            return default;

        if (!OneStatement.TryRead(input, session.ToServer.Longest, out var request))
            return
                OneStatement.BodyOf(ref input, FrontendCode.Query, session.ToServer.LongestQuery)
                    is { IsEmpty: false } sql
                ? session.Gears.Read(sql)
                : default;

        return request.Text.IsEmpty
            ? session.Statements?.FactsOf(request.Name) ?? default
            : session.Gears.Read(request.Text);
    }

    /// <summary>
    /// Sends the client's request to its server, or passes on the answer. Returns the server's state then; null if
    /// there is anything else to do.
    /// </summary>
    internal static RelayStep? Run(ClientSession session, ServerConnection server)
    {
        if (!session.Lease.IsPlain)
            return TrySend(session, server) ? RelayStep.NeedInput : null;

        session.Lease.IsPlain = false;
        if (!TryAnswer(session, server))
            return null;

        return server.Replies.Status == TransactionStatus.Idle ? RelayStep.InSync : RelayStep.InTransaction;
    }

    /// <summary>Sends the request if it is all of the input, and no feature waits for it.</summary>
    private static bool TrySend(ClientSession session, ServerConnection server)
    {
        var input = session.Connection.Input;
        var lease = session.Lease;
        if (
            input.IsEmpty
            || !session.ToServer.IsBetweenMessages
            || !server.IsQuiet
            || session.Host.IsSuspended
            || lease.Watch is not null
            || session.AwaitsRequest
        )
            return false;

        var isSent =
            input[0] == (byte)FrontendCode.Query
                ? TrySendQuery(session, server, input, out var facts)
                : TrySendBatch(session, server, input, out facts);
        if (!isSent)
            return false;

        if (
            (!facts.IsPlain || facts.Details is not null)
            && session.FollowedState is { MustLook: true } state
            && EndsTransaction(server, facts, state)
        )
            StateQuery.AskAhead(session, server);

        server.Connection!.Flush();
        session.Counters.Received += input.Length;
        lease.Prelude?.Took(input.Length);
        session.Connection.Consume(input.Length);
        lease.QueryStarted();
        lease.IsPlain = true;
        return true;
    }

    /// <summary>No transaction is open after this request, and the question for its state is known before.</summary>
    private static bool EndsTransaction(ServerConnection server, in TextFacts facts, StateWatch state) =>
        server.Replies.Status == TransactionStatus.Idle
            ? !facts.IsPlain
            : facts.Steps is [{ Kind: StepKind.End }] && state.Ledger is not { HasDirectChanges: true };

    private static bool TrySendQuery(
        ClientSession session,
        ServerConnection server,
        ReadOnlySpan<byte> input,
        out TextFacts facts
    )
    {
        facts = default;
        var rest = input;
        var sql = OneStatement.BodyOf(ref rest, FrontendCode.Query, session.ToServer.LongestQuery);
        if (sql.IsEmpty || !rest.IsEmpty || !Takes(session, server, facts = session.Gears.Read(sql), input))
            return false;

        session.Lease.Prelude?.Send(server);
        session.FollowedState?.Ran(facts);

        // A set_config(…, true) is plain, but changes the meaning of statements that are prepared after it.
        var isInert = facts.IsPlain && (facts.Details is null || !facts.Has(TextTraits.Data));
        (isInert ? session.UsedStatements : session.FollowedStatements)?.Ran(facts);
        server.Replies.Sent(Request.Query);
        server.Connection!.Write(input);
        return true;
    }

    private static bool TrySendBatch(
        ClientSession session,
        ServerConnection server,
        ReadOnlySpan<byte> input,
        out TextFacts facts
    )
    {
        facts = default;
        if (
            session.FollowedStatements is not { } statements
            || !OneStatement.TryRead(input, session.ToServer.Longest, out var request)
            || request.Length != input.Length
            || session.Reads is not null
        )
            return false;

        if (!request.Text.IsEmpty)
            facts = session.Gears.Read(request.Text);
        else if (
            !request.Name.IsEmpty
            && statements.Mine.Find(request.Name) is { } named
            && statements.IsReady(server, named)
        )
            facts = session.Gears.FactsOf(named);

        if (!Takes(session, server, facts, input))
            return false;

        session.Lease.Prelude?.Send(server, MayJoin(session, facts));
        var output = server.Connection!;
        if (!request.Text.IsEmpty)
        {
            statements.ParseUnnamed(server, request.Text, whole: true, facts);
            statements.Use(server, Request.Bind, default, request.Bind);
            output.Write(input);
        }
        else
        {
            var name = statements.Use(server, Request.Bind, request.Name, request.Bind);
            FrontendMessages.WriteBind(output, ""u8, name, request.Bind[(request.Name.Length + 2)..]);
            output.Write(input[(MessageScanner.HeaderSize + request.Bind.Length)..]);
        }

        if (request.Describes)
            server.Replies.Sent(Request.Describe);

        server.Replies.Sent(Request.Execute);
        server.Replies.Sent(Request.Sync);
        session.FollowedState?.Executed(isUnnamed: true);
        return true;
    }

    /// <summary>The statement leaves nothing if it fails, and its client does not keep the server.</summary>
    private static bool MayJoin(ClientSession session, in TextFacts facts) =>
        facts.Has(TextTraits.Data)
        && (facts.All & ~(StateEffects.Settings | StateEffects.Rescopes)) == 0
        && session.FollowedState is { Mode: TransactionState.Follow, IsPinned: false };

    /// <summary>No feature has to see a request with these facts before it is sent.</summary>
    private static bool Takes(
        ClientSession session,
        ServerConnection server,
        in TextFacts facts,
        ReadOnlySpan<byte> input
    )
    {
        if (session.Reads is { } reads)
            return facts.IsPlain
                && !facts.Has(TextTraits.Advisory)
                && !reads.Wants(server, input, isPlain: true, isAlone: true);

        return facts.IsPlain
            || (
                facts.Has(TextTraits.Data | TextTraits.Routine)
                && !facts.Has(TextTraits.Signals | TextTraits.TakesAll)
                && (facts.All & ~Afterwards) == 0
                && (session.StartupValues is null || !(facts.MayReset || facts.CodeMayReset))
                && session.FollowedState is not { Mode: TransactionState.Refuse }
            );
    }

    /// <summary>Passes on the answer if it is complete, and contains nothing but rows and their number.</summary>
    private static bool TryAnswer(ClientSession session, ServerConnection server)
    {
        var input = server.Connection!.Input;
        var length = LengthOfOrdinary(input, server.Replies.First, server.Replies.Count);
        if (
            length == 0
            || (length != input.Length && session.Lease.AskedAhead is null)
            || server.OwesReports
            || session.Connection.IsCongested
            || session.Host.IsSuspended
        )
            return false;

        var status = (TransactionStatus)input[length - 1];
        session.Connection.Write(input[..length]);
        session.Connection.Flush();
        session.Counters.Sent += length;
        server.Connection.Consume(length);
        if (server.Replies.First == Request.Query)
            server.Replies.QueryDone(status);
        else
            server.Replies.BatchDone(status);

        session.Lease.Answered(queries: 1, transactions: status == TransactionStatus.Idle ? 1 : 0);
        return true;
    }

    /// <summary>The length of an ordinary answer at the beginning of a server's input; 0 if there is none.</summary>
    /// <param name="first">The first of the requests that the server owes a reply for.</param>
    /// <param name="count">The number of these requests.</param>
    private static int LengthOfOrdinary(ReadOnlySpan<byte> input, Request first, int count)
    {
        // ParseComplete and BindComplete.
        var confirmations = "1\0\0\0\x04"u8 + "2\0\0\0\x04"u8;
        ReadOnlySpan<byte> ready = [(byte)BackendCode.ReadyForQuery, 0, 0, 0, 5];
        var (at, describes) = (0, false);
        if (first != Request.Query)
        {
            // Execute and Sync follow them.
            at = first == Request.Parse ? confirmations.Length : confirmations.Length / 2;
            describes = count - (at / MessageScanner.HeaderSize) > 2;
            if (!input.StartsWith(confirmations[^at..]))
                return 0;
        }

        while (input.Length - at > MessageScanner.HeaderSize)
        {
            var length = BinaryPrimitives.ReadInt32BigEndian(input[(at + 1)..]);
            if (length < 4 || length >= input.Length - at)
                return 0;

            var (code, next) = ((BackendCode)input[at], at + length + 1);
            if (describes ? code is not (BackendCode.RowDescription or BackendCode.NoData) : code == BackendCode.NoData)
                return 0;

            if (code == BackendCode.CommandComplete)
            {
                var isOver =
                    input[next..].StartsWith(ready) && input[(next + ready.Length)..] is [(byte)'I' or (byte)'T', ..];
                return isOver && CommandTag.SaysNothing(input[(at + MessageScanner.HeaderSize)..next])
                    ? next + ready.Length + 1
                    : 0;
            }

            if (
                !describes
                && code != BackendCode.DataRow
                && (code != BackendCode.RowDescription || first != Request.Query)
            )
                return 0;

            (at, describes) = (next, false);
        }

        return 0;
    }
}
