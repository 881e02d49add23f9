using System.Security.Cryptography;
using Dcp.Server.Pools;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Runs the earlier requests of a transaction again. Each is planned and sent like a new one, but its response is
/// compared and not forwarded. The replay succeeds only if every response is the same as before, because the client may
/// have acted on them. On the client's reactor.
/// </summary>
internal sealed class TransactionReplay(ClientSession session, bool isQuery, IncrementalHash hash)
{
    private BufferedResponse _response;

    internal enum Outcome : byte
    {
        Same,

        /// <summary>The transaction has failed with 40001 again.</summary>
        Conflict,
        Different,
        ServerLost,
        SessionEnded,
    }

    /// <summary>Ends the failed transaction, and runs all its requests again except the present one.</summary>
    internal static async Task<Outcome> RunAsync(ClientSession session, ServerConnection server)
    {
        if (!await ServerQuery.TrySetStatusAsync(server, TransactionStatus.Idle))
            return FinalMessages.IsServerLost(server) ? Outcome.ServerLost : Outcome.Different;
        session.Lease.PendingCommit = default;
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        foreach (var (messages, expectedHash) in session.Lease.Journal.Answered)
        {
            var endPosition = session.ConsumedBytes;
            ResendRule.Requeue(session, messages, Resend.Unchanged, server);
            TransactionReplay replay = new(session, messages[0] == (byte)FrontendCode.Query, hash);
            if (await InterceptedRequest.ReplayAsync(session, server, replay) == StepOutcome.SessionEnded)
                return Outcome.SessionEnded;
            session.SettingLog.MarkUnconfirmed();
            var response = replay._response;
            if (!response.HasReadyForQuery)
            {
                // The part that was not sent must not be taken for the client's next request.
                session.ConsumeInput((int)Math.Max(0, endPosition - session.ConsumedBytes));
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

    /// <summary>Consumes the part of the response that has arrived.</summary>
    internal RelayResult ReadResponse(ServerConnection server)
    {
        _response.Consume(session, server, isQuery, hash);
        if (_response.IsPartial)
            return RelayResult.NeedInput;
        Relay.ApplyEvents(session, _response.Events);
        return RelayResult.ResponseComplete;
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
