using Dcp.Net;

namespace Dcp.Server.Session;

/// <summary>
/// Ends the sessions of idle clients that have disconnected, in slices. When thousands leave at once, the requests of
/// the others would otherwise wait for all of them. For one reactor.
/// </summary>
internal sealed class DisconnectQueue(Reactor reactor)
{
    // These are times instead of turns of the loop, because io_uring can report only a few of its events in each turn.
    private static readonly TimeSpan s_window = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(2);

    private readonly Queue<ClientSession> _sessions = [];
    private long _windowEndsAt;
    private int _countInWindow;
    private bool _isScheduled;

    internal void End(ClientSession session)
    {
        if (reactor.Now >= _windowEndsAt)
            (_windowEndsAt, _countInWindow) = (reactor.Now + reactor.ToClockTicks(s_window), 0);
        if (
            session is not { State: ClientState.Idle, HasDisconnected: true }
            || (!_isScheduled && ++_countInWindow <= SessionSet.SliceLength)
        )
        {
            session.End();
            return;
        }

        session.ReleaseSlot();
        _sessions.Enqueue(session);
        if (!_isScheduled)
            reactor.Schedule(s_pause, RunSlice);
        _isScheduled = true;
    }

    /// <summary>Ends the oldest session, for example to free its place under max_client_conn.</summary>
    internal void EndOldest()
    {
        // Clients that come and go at the same rate need no slices.
        _countInWindow = Math.Max(0, _countInWindow - 1);
        if (_sessions.TryDequeue(out var session))
            session.End();
    }

    private void RunSlice()
    {
        for (var i = 0; i < SessionSet.SliceLength; i++)
            EndOldest();
        _isScheduled = _sessions.Count > 0;
        if (_isScheduled)
            reactor.Schedule(s_pause, RunSlice);
    }
}
