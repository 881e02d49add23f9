using Dcp.Server.Pools;

namespace Dcp.Server.Session;

/// <summary>Tells a pool of clients that lose patience with its queue. On the session's reactor.</summary>
internal static class GivingUp
{
    /// <summary>
    /// Notes a client that disconnects or cancels. That counts if it is waiting, or if it has waited for its server
    /// longer than it has had it. Otherwise its statement was too slow, which no order of the queue changes.
    /// </summary>
    internal static void Note(ClientSession session)
    {
        var (lease, since, now) = (session.Lease, session.Waiter.Since, session.Reactor.Now);
        var wasServedLate =
            lease.IsInTransaction && lease.AskedAt == since && lease.StartedAt - since > now - lease.StartedAt;
        if (session.State == ClientState.Waiting || wasServedLate)
            session.ServerPool.GaveUp(session.Waiter);
    }
}
