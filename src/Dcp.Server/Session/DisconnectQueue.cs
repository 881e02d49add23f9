using Dcp.Net;

namespace Dcp.Server.Session;

/// <summary>
/// Ends the sessions of idle clients that have disconnected, one slice in each turn of the loop. When thousands leave
/// at once, the requests of the others would otherwise wait for all of them. For one reactor.
/// </summary>
internal sealed class DisconnectQueue(Reactor reactor)
{
    private readonly Queue<ClientSession> _sessions = [];
    private long _turn;
    private int _countInTurn;
    private bool _isPosted;

    internal void End(ClientSession session)
    {
        if (_turn != reactor.TurnCount)
            (_turn, _countInTurn) = (reactor.TurnCount, 0);
        if (
            session is not { State: ClientState.Idle, HasDisconnected: true }
            || (!_isPosted && ++_countInTurn <= SessionSet.SliceLength)
        )
        {
            session.End();
            return;
        }

        _sessions.Enqueue(session);
        if (!_isPosted)
            reactor.Post(RunSlice);
        _isPosted = true;
    }

    /// <summary>Ends the oldest session, for example because a new client may need its place under a limit.</summary>
    internal void EndOldest()
    {
        if (_sessions.TryDequeue(out var session))
            session.End();
    }

    private void RunSlice()
    {
        for (var i = 0; i < SessionSet.SliceLength; i++)
            EndOldest();
        _isPosted = _sessions.Count > 0;
        if (_isPosted)
            reactor.Post(RunSlice);
    }
}
