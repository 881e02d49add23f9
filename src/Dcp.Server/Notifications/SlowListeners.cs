using Dcp.Net;

namespace Dcp.Server.Notifications;

/// <summary>
/// Pauses a hub's deliveries while a client's queue is full, and disconnects a client that delays faster ones for too
/// long. For the hub's reactor.
/// </summary>
/// <param name="getAll">Returns the hub's clients, perhaps with duplicates.</param>
internal sealed class SlowListeners(
    Reactor reactor,
    NotificationDispatcher dispatcher,
    Func<IEnumerable<Subscription>> getAll
)
{
    /// <summary>The total time for which a client may delay faster ones, until it has caught up.</summary>
    internal static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(30);

    /// <summary>A client has caught up when its queue has not been full for this long.</summary>
    private static readonly TimeSpan s_catchUpTime = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan s_checkInterval = TimeSpan.FromSeconds(1);

    private readonly HashSet<Subscription> _full = [];
    private readonly Dictionary<Subscription, (long ChangedAt, TimeSpan Delay)> _slow = [];

    /// <summary>Reports that a client's queue is full, or has room again. Any thread.</summary>
    internal void Report(Subscription subscription, bool isFull) =>
        reactor.Post(() =>
        {
            if (_slow.Count == 0)
                reactor.Schedule(s_checkInterval, Check);
            _slow[subscription] = (reactor.Now, _slow.GetValueOrDefault(subscription).Delay);
            _ = isFull ? _full.Add(subscription) : _full.Remove(subscription);
            dispatcher.SetPaused(_full.Count > 0);
        });

    private void Check()
    {
        foreach (var (subscription, (changedAt, _)) in _slow)
        {
            if (!_full.Contains(subscription) && reactor.Elapsed(changedAt, reactor.Now) >= s_catchUpTime)
                _slow.Remove(subscription);
        }

        if (_slow.Count > 0)
            reactor.Schedule(s_checkInterval, Check);
        if (getAll().All(_slow.ContainsKey))
            return;
        foreach (var subscription in _full)
        {
            var delay = _slow[subscription].Delay + s_checkInterval;
            _slow[subscription] = (reactor.Now, delay);
            if (delay >= MaxDelay)
                subscription.Reactor.Post(subscription.EndAsTooSlow);
        }
    }
}
