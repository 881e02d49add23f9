using Dcp.Net;
using Dcp.Server.Targets;

namespace Dcp.Server.Pools;

/// <content>
/// Servers that have to go: to make room, with their host, or to another host.
/// </content>
internal sealed partial class Pool
{
    /// <summary>Closes the server that has been idle longest. False if none is idle. Any thread.</summary>
    internal bool EvictOldestIdle(string reason)
    {
        if (UnderLock(state => state.Evict(reason)) is not ServerConnection oldest)
            return false;
        Discard(oldest, reason);
        return true;
    }

    /// <summary>Closes an idle server because there are too many. False if none is idle. Any thread.</summary>
    internal bool Trim() => EvictOldestIdle(PoolReason.AboveShare);

    /// <summary>
    /// Closes the servers of a host that may no longer be used: idle ones now, the others when they come back, or at
    /// once if <paramref name="cut"/> is true. Any thread.
    /// </summary>
    internal void Leave(Member member, string reason, bool cut)
    {
        var (busy, idle) = UnderLock(state => (cut ? state.BusyOn(member).ToArray() : [], state.Leave(member, reason)));
        Discard(idle, reason);
        foreach (ServerConnection server in busy)
            server.Connection?.Post(() => server.Cut(reason));
    }

    /// <summary>Closes idle servers now and the others when they come back. Any thread.</summary>
    /// <param name="listening">Also closes connections that listen for clients.</param>
    internal void CloseAll(string reason, bool listening = true)
    {
        if (listening)
            CloseListening(reason);
        Discard(UnderLock(state => state.Leave(null, reason)), reason);
    }

    /// <summary>
    /// Closes connections that listen for clients. Others replace them if they are still needed. Any thread.
    /// </summary>
    internal void CloseListening(string reason)
    {
        foreach (ServerConnection server in UnderLock(static state => state.Listening.ToArray()))
        {
            server.CloseNeeded ??= reason;
            server.Reactor.Post(() => (server.Connection?.Owner as Signal)?.Set());
        }
    }

    /// <summary>
    /// Closes a server on a host that has more than its share, preferably an idle one, and opens another on the host
    /// that lacks it. False if the pool has none there. Any thread.
    /// </summary>
    internal bool MoveOne(Member from, bool onlyIdle)
    {
        if (UnderLock(state => state.MoveOne(from, onlyIdle)) is not { } decision)
            return false;
        Act(decision);
        return true;
    }

    private void Discard(IReadOnlyList<PooledServer> servers, string reason)
    {
        foreach (ServerConnection server in servers)
            Discard(server, reason);
    }
}
