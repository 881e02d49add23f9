using Dcp.Server.Pools;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Sends the queries that end a transaction: for the <see cref="RandomSeed"/>, the <see cref="ChangeCheck"/> and
/// the state probe, in this order. They follow the transaction's last request in its packet, if dcp can tell that it
/// is the last.
/// </summary>
internal static class AppendedQueries
{
    /// <summary>Follows a request on the fast path.</summary>
    /// <param name="needsProbe">The request ends the transaction, and the state probe can be chosen in advance.</param>
    internal static void SendAfterRequest(ClientSession session, ServerConnection server, bool needsProbe)
    {
        var probe = needsProbe ? SessionStateCapture.FindPipelinedProbe(session, server) : null;
        if (CanAppend(session, server))
            Send(session, server, isBeforeProbe: probe is not null);
        if (probe is null)
            return;

        OwnMessages own = new(server, Placement.After);
        own.Run(probe.Statement);
        own.Sync();
        session.Lease.Probes.OnPipelined(probe);
    }

    /// <summary>Follows relayed requests, unless they are incomplete or its Sync could end a failed batch.</summary>
    internal static void SendAfterRelayed(ClientSession session, ServerConnection server)
    {
        if (
            server.Replies is { IsBusy: true, IsBatchOpen: false, IsIgnoringRequests: false, NeedsResync: false }
            && !server.Replies.MaySkipQuery
            && session.ToServer.IsBetweenMessages
            && CanAppend(session, server)
        )
            Send(session, server, isBeforeProbe: false);
    }

    /// <summary>Sends the queries that have not followed the last request. False if none was sent.</summary>
    internal static bool TrySendLate(ClientSession session, ServerConnection server)
    {
        var tracker = session.StateTracker!;
        if (tracker.ChangeCheck is { IsDue: true, IsRequired: false } sample)
            sample.Clear();
        if (!server.IsUsable || !tracker.HasDueQueries)
            return false;

        NotificationRelay.EnsureReader(session, server);
        Send(session, server, isBeforeProbe: false);
        server.Connection!.Flush();
        return true;
    }

    /// <summary>
    /// No transaction is open after the requests, unless one of them fails. A retry reads its server's responses
    /// itself, and aliases are removed first.
    /// </summary>
    private static bool CanAppend(ClientSession session, ServerConnection server) =>
        session is { StateTracker: { IsEndUnknown: false } tracker, Retry: not { IsRecording: true } }
        && session.Retry is not { IsBuffering: true }
        && session.ActiveStatements?.Aliases is not { HasAny: true }
        && server.Pipeline is null
        && !(tracker.LeavesBlockOpen ?? server.Replies.Status != TransactionStatus.Idle);

    private static void Send(ClientSession session, ServerConnection server, bool isBeforeProbe)
    {
        var tracker = session.StateTracker!;
        if (tracker.Seed is { IsDue: true } seed)
            seed.Send(server);
        if (tracker.ChangeCheck is { IsDue: true } check)
            check.Send(server, sharesBatch: isBeforeProbe && check.IsPreparedOn(server));
    }
}
