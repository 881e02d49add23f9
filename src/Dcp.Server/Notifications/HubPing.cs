using Dcp.Net;
using Dcp.Server.Pools;

namespace Dcp.Server.Notifications;

/// <summary>
/// Decides when a hub sends an empty query. That keeps a proxy from closing the connection as idle. The database sends
/// the response after all earlier notifications, so it also shows that the hub has caught up. For the hub's reactor.
/// </summary>
/// <param name="signal">Set when a ping may be due.</param>
internal sealed class HubPing(Signal signal)
{
    /// <summary>After this many bytes of notifications, many more may be waiting in the database.</summary>
    private const int BurstBytes = 256 * 1024;

    private static readonly TimeSpan s_minInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_defaultTimeout = TimeSpan.FromMinutes(1);

    private readonly List<Action> _waiters = [];
    private long _receivedBytes;
    private bool _hasPausedSinceSend;
    private ReactorTimer? _timer;

    /// <summary>The hub has paused, and has not caught up since. Any thread.</summary>
    internal bool IsBehind { get; private set; }

    /// <summary>Any thread.</summary>
    internal bool MayBeBehind => IsBehind || _receivedBytes > BurstBytes;

    internal bool HasWaiters => _waiters.Count > 0;

    internal bool IsDue => IsBehind || HasWaiters || _timer is { IsPending: false };

    /// <summary>A ping must not end a connection in a network outage that an idle one would survive.</summary>
    internal static TimeSpan GetTimeout(ServerConnection server) =>
        ServerKeepAlive.GetLocalTimeout(server.Pool, server.EndPoint) is { Ticks: > 0 } timeout
            ? timeout
            : s_defaultTimeout;

    /// <summary>Calls the action on the hub's reactor when the hub has caught up or closed. Any thread.</summary>
    internal void WaitUntilCaughtUp(Action onCaughtUp) =>
        signal.Reactor.Post(() =>
        {
            if (MayBeBehind)
                _waiters.Add(onCaughtUp);
            else
                onCaughtUp();
            signal.Set();
        });

    internal void EnsureScheduled(TimeSpan interval) =>
        _timer ??= signal.Reactor.Schedule(interval > s_minInterval ? interval : s_minInterval, signal.Set);

    internal void OnNotification(int length) => _receivedBytes += length;

    internal void OnPaused() => IsBehind = _hasPausedSinceSend = true;

    internal void OnSent() => _hasPausedSinceSend = false;

    internal void OnAnswered()
    {
        if (!_hasPausedSinceSend)
            Reset();
    }

    internal void Reset()
    {
        _timer?.Cancel();
        (_timer, _receivedBytes, IsBehind) = (null, 0, false);
        _waiters.ForEach(onCaughtUp => onCaughtUp());
        _waiters.Clear();
    }
}
