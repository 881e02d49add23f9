using Dcp.Net;

namespace Dcp.Server.Frontends;

/// <summary>
/// The sessions of a frontend on one reactor, with one heartbeat for all their time limits. Reactor thread.
/// </summary>
internal sealed class TcpProxySessionList(Reactor reactor, Action<TcpProxySession> recordTraffic)
{
    private static readonly TimeSpan s_heartbeatInterval = TimeSpan.FromMilliseconds(200);

    private readonly HashSet<TcpProxySession> _sessions = [];
    private ReactorTimer? _heartbeatTimer;

    internal Reactor Reactor => reactor;

    internal int Count => _sessions.Count;

    internal void Add(TcpProxySession session)
    {
        _sessions.Add(session);
        if (_heartbeatTimer is not { IsPending: true })
            _heartbeatTimer = reactor.Schedule(s_heartbeatInterval, OnHeartbeat);
    }

    internal void Remove(TcpProxySession session) => _sessions.Remove(session);

    /// <summary>Ends the sessions that <paramref name="predicate"/> selects.</summary>
    internal void Terminate(Func<TcpProxySession, bool> predicate, TerminationState termination)
    {
        // Sessions that end are removed from the set, which the loop allows.
        foreach (var session in _sessions.Where(predicate))
            session.Terminate(termination);
    }

    private void OnHeartbeat()
    {
        if (_sessions.Count == 0)
            return;
        // Scheduled first, so that an exception in one session does not stop the timeouts of the others.
        _heartbeatTimer = reactor.Schedule(s_heartbeatInterval, OnHeartbeat);
        foreach (var session in _sessions)
        {
            recordTraffic(session);
            session.OnHeartbeat(reactor.Now);
        }
    }
}
