using Dcp.Server.Config;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>The heartbeat's work for one session: everything that depends on time. On the session's reactor.</summary>
internal static class SessionCare
{
    private const string QueueNotice = "No server connection available in postgres backend, client being queued";

    internal static void Look(ClientSession session)
    {
        if (session.Host.IsSuspended)
            return;
        var now = session.Reactor.Now;
        if (!session.IsStopped && TimeLimit.Exceeded(session, now) is { } stop)
            session.TimeOver(stop);
        else if (session.State == ClientState.Waiting)
            LookAtQueue(session, now);
        else if (session.State == ClientState.Active)
            LookAtServer(session, now);
        ClientAge.Look(session, now);
    }

    private static void LookAtQueue(ClientSession session, long now)
    {
        QueueLimit.Watch(session);
        NotifyQueued(session, now);
        // The database may have responded to another client meanwhile.
        if (ConnectionTest.IsWaiting(session))
            session.Signal.Set();
    }

    /// <summary>Sends the notice of query_wait_notify, once for each wait, and not during the login.</summary>
    private static void NotifyQueued(ClientSession session, long now)
    {
        var limit = session.Host.Settings.QueryWaitNotify;
        var since = session.Waiter.Since;
        if (limit == TimeSpan.Zero || session.Waiter.InLogin || session.Waiter.NotifiedSince == since)
            return;
        if (session.Reactor.Elapsed(since, now) < limit || !session.ToClient.MayInsert)
            return;
        session.Waiter.NotifiedSince = since;
        BackendMessages.WriteNoticeResponse(
            session.Connection,
            ErrorFields.Create("NOTICE", SqlState.SuccessfulCompletion, QueueNotice)
        );
        session.Connection.Flush();
    }

    private static void LookAtServer(ClientSession session, long now)
    {
        if (session.Lease.Server is not { } server || session.Settings is not { } limits)
            return;
        // A replication stream never ends by itself. dcp waits for other clients that keep their server, as PgBouncer
        // does.
        if (session.Host.RefusingServers is { } ending && session.Identity.Replication.IsWanted)
        {
            session.Stop(ending);
            return;
        }

        if (session.Reads is { IsOnStandby: true } reads)
            StandbyRead.Look(session, reads, server);

        if (SessionMove.IsDue(session, server))
        {
            session.Signal.Set();
            return;
        }

        var inTransaction = session.Lease.IsInTransaction;
        if (
            inTransaction
            && limits.TransactionTimeout > TimeSpan.Zero
            && session.Reactor.Elapsed(session.Lease.StartedAt, now) >= limits.TransactionTimeout
        )
        {
            session.Stop(StopRequest.TransactionTimeout);
        }
        else if (
            server.CloseNeeded is { } reason
            && session.Mode == PoolMode.Session
            && session.Host.Settings.ServerFastClose
            && !inTransaction
            && server.IsUsable
            && !session.ToServer.IsMidMessage
        )
        {
            session.Stop(StopRequest.Closing(reason));
        }
    }
}
