using Dcp.Net;
using Dcp.Server.Telemetry;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// The sessions of one reactor, and the heartbeat that looks after them: one timer for all sessions instead of one for
/// each wait. A deadline is at most one beat late. Reactor thread.
/// </summary>
internal sealed class SessionSet(Reactor reactor)
{
    internal static readonly TimeSpan HeartbeatInterval = TimeSpan.FromMilliseconds(200);

    private static readonly StopRequest s_internalErrorStopRequest = StopRequest.Fatal(
        SqlState.InternalError,
        CloseReason.InternalError
    );

    private readonly HashSet<ClientSession> _sessions = [];
    private ReactorTimer? _heartbeatTimer;

    internal IReadOnlyCollection<ClientSession> Sessions => _sessions;

    internal void Add(ClientSession session)
    {
        _sessions.Add(session);
        if (_heartbeatTimer is not { IsPending: true })
            _heartbeatTimer = reactor.Schedule(HeartbeatInterval, OnHeartbeat);
    }

    internal void Remove(ClientSession session) => _sessions.Remove(session);

    /// <summary>Runs an action for each session. If it fails for one, only that session ends.</summary>
    internal void ForEach(Action<ClientSession> action)
    {
        foreach (var session in _sessions)
        {
            try
            {
                action(session);
            }
            catch (Exception exception)
            {
                session.Host.Log.InternalError(exception, session.LogName);
                session.Stop(s_internalErrorStopRequest);
            }
        }
    }

    private void OnHeartbeat()
    {
        ForEach(SessionHeartbeat.Run);
        if (_sessions.Count > 0)
            _heartbeatTimer = reactor.Schedule(HeartbeatInterval, OnHeartbeat);
    }
}
