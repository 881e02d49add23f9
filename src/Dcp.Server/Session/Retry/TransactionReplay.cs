using System.Security.Cryptography;
using Dcp.Server.Pools;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Runs the earlier requests of a transaction again. The replay succeeds only if every response is the same as before,
/// because the client may have acted on the responses. On the client's reactor.
/// </summary>
internal static class TransactionReplay
{
    internal enum Outcome : byte
    {
        Same,

        /// <summary>The transaction has failed with 40001 again.</summary>
        Conflict,
        Different,
        ServerLost,

        /// <summary>The session has ended.</summary>
        SessionEnded,
    }

    /// <summary>Ends the failed transaction, and runs all its requests again except the present one.</summary>
    internal static async Task<Outcome> RunAsync(
        ClientSession session,
        ServerConnection server,
        RecordedRequests recordedRequests,
        IncrementalHash? hash
    )
    {
        if (!await TrySetStatusAsync(server, TransactionStatus.Idle))
            return FinalMessages.IsServerLost(server) ? Outcome.ServerLost : Outcome.Different;
        session.Lease.PendingCommit = default;
        for (var i = 0; i < recordedRequests.CompletedCount; i++)
        {
            var request = recordedRequests.Get(i, out var expectedHash);
            var isQuery = request[0] == (byte)FrontendCode.Query;
            var requestEndPosition = session.ConsumedBytes;
            ResendRule.Requeue(session, request, Resend.Unchanged, server);
            session.ToServer.BeginIntercepted(QueryRewriter.TrySend(session, server));
            if (await SendAndReadAsync(session, server, isQuery, hash) is not { } response)
                return Outcome.SessionEnded;
            if (!response.HasReadyForQuery)
            {
                // The part that was not sent must not be taken for the client's next request.
                session.ConsumeInput((int)Math.Max(0, requestEndPosition - session.ConsumedBytes));
                return await AbandonAsync(session, server);
            }

            if (response.Error?.SqlState == SqlState.SerializationFailure)
                return Outcome.Conflict;
            session.Waiter.IsCancelRequested |= response.Error?.SqlState == SqlState.QueryCanceled;
            if (!expectedHash.AsSpan().SequenceEqual(response.Hash))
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
        if (server.CanRunQuery && server.Replies.Status != status)
        {
            if (status == TransactionStatus.Idle)
                await ServerQuery.RunAsync(server, "ROLLBACK");
            else if (
                server.Replies.Status == TransactionStatus.InTransaction
                || await ServerQuery.RunAsync(server, "BEGIN") is null
            )
                await ServerQuery.RunAsync(server, "ROLLBACK TO SAVEPOINT dcp_none");
        }

        return server.CanRunQuery && server.Replies.Status == status;
    }

    /// <summary>Sends the next request, and consumes its response. Null if the session has ended.</summary>
    private static async Task<BufferedResponse?> SendAndReadAsync(
        ClientSession session,
        ServerConnection server,
        bool isQuery,
        IncrementalHash? hash
    )
    {
        BufferedResponse response = default;
        while (true)
        {
            if (Relay.SendIntercepted(session) == RelayResult.SessionEnded)
                return null;
            var pendingCount = server.Replies.Count;
            response.Consume(session, server, isQuery, hash);
            if (!response.IsPartial)
                return response;

            // Messages that waited for a response can now be sent.
            if (server.Replies.Count != pendingCount)
                continue;
            if (session.TryFinish())
                return null;
            await session.Signal.WaitAsync();
        }
    }

    /// <summary>Drops the rest of a response that differs from the first one, whatever else arrives.</summary>
    private static async Task<Outcome> AbandonAsync(ClientSession session, ServerConnection server)
    {
        if (server.FinalMessage is not null || !server.Connection!.IsAlive)
            return Outcome.ServerLost;
        if (server.Replies is { IsBusy: true, IsBatchOpen: false })
            await ServerQuery.DiscardResponseAsync(server, session.Settings!.QueryTimeout);
        return Outcome.Different;
    }
}
