using System.Security.Cryptography;
using Dcp.Server.Pools;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Runs the earlier requests of a transaction again. That counts only if every answer is the same as before, because
/// the client may have used them. On the client's reactor.
/// </summary>
internal static class Replay
{
    internal enum Outcome : byte
    {
        Same,

        /// <summary>The transaction has failed with 40001 again.</summary>
        Conflict,
        Different,

        /// <summary>The session has ended.</summary>
        Over,
    }

    /// <summary>Ends the failed transaction, and runs all its requests again except the present one.</summary>
    internal static async Task<Outcome> RunAsync(
        ClientSession session,
        ServerConnection server,
        RequestRecord record,
        IncrementalHash? hash
    )
    {
        if (!await TrySetStatusAsync(server, TransactionStatus.Idle))
            return Outcome.Different;
        for (var i = 0; i < record.Earlier; i++)
        {
            var request = record.Get(i, out var before);
            var isQuery = request[0] == (byte)FrontendCode.Query;
            ForgetPrepared(session, server, request);
            session.Connection.PutBack(request);
            session.Gears.Unread();
            session.ToServer.BeginExchange(Rewriting.Send(session, server));
            if (await AwaitAsync(session, server, isQuery, hash) is not { } answer)
                return Outcome.Over;
            if (answer.Error?.SqlState == SqlState.SerializationFailure)
                return Outcome.Conflict;
            session.Waiter.IsCancelAsked |= answer.Error?.SqlState == SqlState.QueryCanceled;
            if (!before.AsSpan().SequenceEqual(answer.Hash))
                return Outcome.Different;
        }

        return Outcome.Same;
    }

    /// <summary>
    /// Ends the server's transaction, or puts the server in a failed one, where it accepts only the end of the block.
    /// False if the server is lost or does not comply.
    /// </summary>
    internal static async Task<bool> TrySetStatusAsync(ServerConnection server, TransactionStatus status)
    {
        if (server.IsQuiet && server.Replies.Status != status)
        {
            if (status == TransactionStatus.Idle)
                await ServerQuery.RunAsync(server, "ROLLBACK");
            else if (
                server.Replies.Status == TransactionStatus.InTransaction
                || await ServerQuery.RunAsync(server, "BEGIN") is null
            )
                await ServerQuery.RunAsync(server, "ROLLBACK TO SAVEPOINT dcp_none");
        }

        return server.IsQuiet && server.Replies.Status == status;
    }

    /// <summary>
    /// Forgets the statements that a request prepares by name, before it runs again. They have survived its failure,
    /// and preparing them again would fail.
    /// </summary>
    /// <param name="server">The server that runs it again; null if that is another one.</param>
    internal static void ForgetPrepared(ClientSession session, ServerConnection? server, ReadOnlySpan<byte> request)
    {
        for (var rest = request; RetryRequest.TryNext(rest, out var type, out var body, out rest); )
        {
            if (type != FrontendCode.Parse || !StatementHead.TryRead(type, body, out var head) || head.Name.IsEmpty)
                continue;
            if (session.FollowedStatements is not { } statements)
            {
                if (server is not null)
                    StatementLoans.Close(server, head.Name);
            }
            else if (statements.Mine.Find(head.Name) is { IsDuplicated: false } named)
            {
                statements.Mine.Remove(named);
            }
        }
    }

    /// <summary>Sends the request in front, and consumes its answer. Null if the session has ended.</summary>
    private static async Task<HeldAnswer?> AwaitAsync(
        ClientSession session,
        ServerConnection server,
        bool isQuery,
        IncrementalHash? hash
    )
    {
        while (true)
        {
            if (Relay.ToServer(session, isExchange: true) == RelayStep.Over)
                return null;
            if (server.Replies.IsBatchOpen)
            {
                // dcp's own questions to the server have to be answered before the rest is sent.
                var owed = server.Replies.Count;
                if (Relay.ToClient(session, isExchange: true) == RelayStep.Over)
                    return null;
                if (server.Replies.Count != owed)
                    continue;
            }
            else if (HeldAnswer.Read(server, isQuery, hash) is { IsPartial: false } answer)
            {
                if (answer.IsWhole)
                    return HeldAnswer.Drop(server) ? answer : default;
                // This answer differs from the first one, whatever else arrives.
                await ServerQuery.DropAnswerAsync(server, session.Settings!.QueryTimeout);
                return default(HeldAnswer);
            }

            if (session.IsOver())
                return null;
            await session.Signal.WaitAsync();
        }
    }
}
