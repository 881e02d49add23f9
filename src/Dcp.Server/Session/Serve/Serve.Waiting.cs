using Dcp.Server.Pools;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <content>
/// A client that waits for a server.
/// </content>
internal static partial class Serve
{
    /// <summary>
    /// The SQLSTATE is that of statement_timeout, which drivers expect on a healthy connection. Npgsql closes its
    /// connection after 53300.
    /// </summary>
    private static readonly ErrorFields s_overdue = ErrorFields.Error(
        SqlState.QueryCanceled,
        "queue_timeout: no server connection became available, so the request was not run"
    );

    /// <summary>The error for a request that is canceled before any server has begun it.</summary>
    internal static ErrorFields Canceled { get; } =
        ErrorFields.Error(SqlState.QueryCanceled, "canceling statement due to user request");

    private static Next Waiting(ClientSession session)
    {
        var waiter = session.Waiter;
        if (waiter.IsCancelAsked && MayRefuse(session))
        {
            waiter.IsCancelAsked = false;
            Refuse(session);
            return Next.Turn;
        }

        if (waiter.Server is { } server)
        {
            waiter.Server = null;
            return Link(session, server);
        }

        if (session.Reads is { } reads && WaitingForRead(session, reads) is { } next)
            return next;

        if (waiter.Failure is { } failure)
        {
            waiter.Failure = null;
            session.Fail(failure.SqlState, failure.Message, failure.Detail);
            return Next.End;
        }

        if (session.IsOver())
            return Next.End;
        if (ConnectionTest.TryAnswer(session))
        {
            BecomeIdle(session);
            return Next.Turn;
        }

        return waiter.IsOverdue && TryRefuseOverdue(session) ? Next.Turn : Next.Wait;
    }

    /// <summary>
    /// Lets a request choose between the primary and the standbys again. Null if it stays in its queue.
    /// </summary>
    private static Next? WaitingForRead(ClientSession session, ReadRoute reads)
    {
        if (reads.IsHeld)
        {
            if (session.Waiter.IsOverdue && TryRefuseOverdue(session))
                return Next.Turn;

            // The wait for a standby is part of the request's latency.
            var since = session.Waiter.Since;
            var next = AskForServer(session);
            if (!reads.IsHeld)
                session.Lease.AskedAt = since;
            return next;
        }

        if (!reads.IsOnStandby || !reads.MustLeaveQueue())
            return null;
        BecomeIdle(session);
        return Next.Turn;
    }

    /// <summary>
    /// Refuses a request after queue_timeout. A pipeline keeps waiting: if its first request is a BEGIN, the others
    /// would run outside of the transaction.
    /// </summary>
    private static bool TryRefuseOverdue(ClientSession session)
    {
        session.Waiter.IsOverdue = false;
        if (WaitingInput.CountRequests(session) != 1 || !MayRefuse(session))
            return false;
        GivingUp.NoteRefusal(session);
        session.Host.Log.ClientError(session.LogName, s_overdue.Message);
        Refuse(session, s_overdue);
        return true;
    }

    /// <summary>
    /// Withdraws the client from the queue, so that its request can be refused. False if there is no request, or if a
    /// server is on its way. This is checked again when that server arrives.
    /// </summary>
    private static bool MayRefuse(ClientSession session)
    {
        // A transaction that moves cannot fail between its hosts.
        if (session.ToServer.HasRequest(session.Connection) && !session.IsBetweenHosts)
            return session.ServerPool.Withdraw(session.Waiter);
        session.Waiter.IsCancelAsked = false;
        return false;
    }

    /// <summary>Refuses a cancelled request that no server has begun.</summary>
    internal static void Refuse(ClientSession session) => Refuse(session, Canceled);

    private static void Refuse(ClientSession session, ErrorFields error)
    {
        session.Rerun?.End();
        session.Reads?.Drop();
        var isQuery = session.ToServer.Refuse(session.Connection);
        BackendMessages.WriteErrorResponse(session.Connection, error);
        if (isQuery)
            BackendMessages.WriteReadyForQuery(session.Connection, TransactionStatus.Idle);
        session.Connection.Flush();
        BecomeIdle(session);
    }
}
