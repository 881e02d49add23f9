using Dcp.Server.Sql;

namespace Dcp.Server.Session;

/// <summary>
/// Lets a LISTEN wait for a lagging hub before it takes a server. Afterwards it could not give that server back until
/// the hub has caught up, and a few such clients would fill the pool. On the client's reactor.
/// </summary>
internal static class ListenGate
{
    /// <summary>True if the client now waits. The timeouts and cancel requests of a pool's queue apply.</summary>
    internal static bool TryHold(ClientSession session)
    {
        if (session.Waiter.HasWaitedForHub)
        {
            session.Waiter.HasWaitedForHub = false;
            return false;
        }

        return (session.PeekRequest().Analysis.AllEffects & StateEffects.Listens) != 0
            && session is { State: ClientState.Idle, RetainsServer: false, IsMovingTransaction: false }
            && TryBeginWait(session);
    }

    private static bool TryBeginWait(ClientSession session)
    {
        var encoding = NotificationRelay.GetEncoding(session.Parameters);
        if (session.Host.ListenHubs.FindLagging(session.Pool!.Database, encoding) is not { } hub)
            return false;

        session.OnRequest();
        session.Waiter.BeginWait(session.RequestedAt);
        session.BecomeWaiting(isQueued: false);
        var position = session.ConsumedBytes;
        hub.Ping.WaitUntilCaughtUp(() => session.Reactor.Post(() => EndWait(session, position)));
        return true;
    }

    private static void EndWait(ClientSession session, long position)
    {
        // The request may have been canceled, or have timed out.
        if (session.Activity != Activity.Queue || session.ConsumedBytes != position)
            return;

        session.Waiter.HasWaitedForHub = true;
        session.BecomeIdle();
        session.Signal.Set();
    }
}
