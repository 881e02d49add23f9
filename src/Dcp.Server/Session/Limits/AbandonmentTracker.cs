using Dcp.Server.Pools;

namespace Dcp.Server.Session;

/// <summary>Reports abandoned requests to the client's pool. On the session's reactor.</summary>
internal static class AbandonmentTracker
{
    /// <summary>Records a client that disconnects or cancels.</summary>
    internal static void RecordAbandoned(ClientSession session)
    {
        var (lease, waiter, now) = (session.Lease, session.Waiter, session.Reactor.Now);
        if (!MayIndicateOverload(session))
            return;
        if (session.State == ClientState.Waiting)
            session.ServerPool.OnLeftQueue(waiter, now);
        else if (lease is { IsInTransaction: true, Server: { } server })
            server.Pool.OnAbandoned(waiter, server, now);
    }

    /// <summary>Records a request that is refused after queue_timeout.</summary>
    internal static void RecordRejected(ClientSession session)
    {
        var (waiter, now) = (session.Waiter, session.Reactor.Now);
        if (MayIndicateOverload(session))
            session.ServerPool.OnRejected(waiter, now);
    }

    private static bool MayIndicateOverload(ClientSession session) =>
        session.Waiter.Kind == ServerKind.Shared && !session.ServerPool.Constraints.IsPaused;
}
