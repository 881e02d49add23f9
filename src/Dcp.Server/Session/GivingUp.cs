using Dcp.Server.Pools;

namespace Dcp.Server.Session;

/// <summary>Reports requests that clients give up to their pool. On the session's reactor.</summary>
internal static class GivingUp
{
    /// <summary>Notes a client that disconnects or cancels.</summary>
    internal static void Note(ClientSession session)
    {
        var (lease, waiter, now) = (session.Lease, session.Waiter, session.Reactor.Now);
        if (!MayBeOverload(session))
            return;
        if (session.State == ClientState.Waiting)
            session.ServerPool.UnderLock(state => state.Overload.OnLeftQueue(waiter, now));
        else if (lease is { IsInTransaction: true, Server: { } server })
            server.Pool.UnderLock(state => state.Overload.OnAbandoned(waiter, server, state.InUse, now));
    }

    /// <summary>Notes a request that is refused after queue_timeout.</summary>
    internal static void NoteRefusal(ClientSession session)
    {
        var (waiter, now) = (session.Waiter, session.Reactor.Now);
        if (MayBeOverload(session))
            session.ServerPool.UnderLock(state => state.Overload.OnRefused(waiter, state.InUse, now));
    }

    private static bool MayBeOverload(ClientSession session) =>
        session.Waiter.Kind == ServerKind.Shared && !session.ServerPool.Terms.IsPaused;
}
