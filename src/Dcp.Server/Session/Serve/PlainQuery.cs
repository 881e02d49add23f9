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
    private const int ReadyLength = MessageScanner.HeaderSize + 1;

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
            && lease.AskedWithin is null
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

        // A question of dcp's own may go before the Sync.
        var messages = facts.IsPlain ? input : input[..^MessageScanner.HeaderSize];
        if (!request.Text.IsEmpty)
        {
            statements.ParseUnnamed(server, request.Text, whole: true, facts);
            statements.Use(server, Request.Bind, default, request.Bind);
            output.Write(messages);
        }
        else
        {
            var name = statements.Use(server, Request.Bind, request.Name, request.Bind);
            FrontendMessages.WriteBind(output, ""u8, name, request.Bind[(request.Name.Length + 2)..]);
            output.Write(messages[(MessageScanner.HeaderSize + request.Bind.Length)..]);
        }

        if (request.Describes)
            server.Replies.Sent(Request.Describe);

        server.Replies.Sent(Request.Execute);
        session.FollowedState?.Executed(isUnnamed: true);
        if (!facts.IsPlain)
        {
            if (
                session.FollowedState is { MustLook: true }
                && IsSelect(request.Text.IsEmpty ? statements.Mine.Find(request.Name)!.Statement.Body : request.Text)
            )
                StateQuery.AskWithin(session, server, facts);

            FrontendMessages.WriteSync(output);
        }

        server.Replies.Sent(Request.Sync);
        return true;
    }

    /// <summary>Unlike WITH, a SELECT cannot contain a statement that writes.</summary>
    private static bool IsSelect(ReadOnlySpan<byte> sql)
    {
        SqlReader reader = new(sql);
        return reader.Read() && reader.Is("select"u8);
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
        if (server.OwesReports || session.Connection.IsCongested || session.Host.IsSuspended)
            return false;

        var input = server.Connection!.Input;
        var length = session.Lease.AskedWithin is null
            ? WriteAnswer(session, server.Replies, input)
            : WriteAnswerWithoutState(session, server.Replies, input);
        if (length == 0)
            return false;

        var status = (TransactionStatus)input[length - 1];
        session.Connection.Flush();
        server.Connection.Consume(length);
        if (server.Replies.First == Request.Query)
            server.Replies.QueryDone(status);
        else
            server.Replies.BatchDone(status);

        session.Lease.Answered(queries: 1, transactions: status == TransactionStatus.Idle ? 1 : 0);
        return true;
    }

    /// <summary>Returns the number of bytes taken from the input; 0 if the answer is not ordinary.</summary>
    private static int WriteAnswer(ClientSession session, ReplyQueue replies, ReadOnlySpan<byte> input)
    {
        var own = LengthOfOrdinary(input, replies.First, replies.Count);
        if (own == 0 || !IsEnd(session, input[own..]))
            return 0;

        var length = own + ReadyLength;
        session.Connection.Write(input[..length]);
        session.Counters.Sent += length;
        return length;
    }

    /// <summary>The same for a batch that ends with dcp's state question, whose rows the lease keeps.</summary>
    private static int WriteAnswerWithoutState(ClientSession session, ReplyQueue replies, ReadOnlySpan<byte> input)
    {
        var own = LengthOfOrdinary(input, replies.First, replies.Count - 2);
        var asked = own > 0 ? LengthOfOrdinary(input[own..], Request.Bind, count: 3) : 0;
        if (asked == 0 || !IsEnd(session, input[(own + asked)..]))
            return 0;

        session.Lease.AnswerWithin = new StateAnswer(RowsOf(input.Slice(own, asked)));
        session.Connection.Write(input[..own]);
        session.Connection.Write(input.Slice(own + asked, ReadyLength));
        session.Counters.Sent += own + ReadyLength;
        return own + asked + ReadyLength;
    }

    /// <summary>A ReadyForQuery without a failure, followed only by the answer to a question of dcp's own.</summary>
    private static bool IsEnd(ClientSession session, ReadOnlySpan<byte> rest) =>
        rest is [(byte)BackendCode.ReadyForQuery, 0, 0, 0, 5, (byte)'I' or (byte)'T', ..]
        && (rest.Length == ReadyLength || session.Lease.AskedAhead is not null);

    private static List<string?[]> RowsOf(ReadOnlySpan<byte> answer)
    {
        List<string?[]> rows = [];
        while (RetryRequest.TryNext(answer, out var type, out var body, out answer))
        {
            if ((BackendCode)type == BackendCode.DataRow && DataRowMessage.TryParse(body, out var row))
                rows.Add(row.ToTexts());
        }

        return rows;
    }

    /// <summary>The length of an ordinary answer in front, up to its command tag; 0 if there is none.</summary>
    /// <param name="first">The first of the requests that the server owes a reply for.</param>
    /// <param name="count">The number of these requests.</param>
    private static int LengthOfOrdinary(ReadOnlySpan<byte> input, Request first, int count)
    {
        // ParseComplete and BindComplete.
        var confirmations = "1\0\0\0\x04"u8 + "2\0\0\0\x04"u8;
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
                return CommandTag.SaysNothing(input[(at + MessageScanner.HeaderSize)..next]) ? next : 0;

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
