using Dcp.Net;

namespace Dcp.Server.Notifications;

/// <summary>
/// Makes room in a hub's full backlog by disconnecting the clients that are furthest behind, if they have stopped
/// reading or have delayed faster ones for too long. For the hub's reactor.
/// </summary>
internal sealed class SlowListeners(ListenHub hub)
{
    /// <summary>The time after which a client that takes no notification has stopped reading.</summary>
    internal static readonly TimeSpan StallTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Replaces <see cref="StallTimeout"/> for a client that delays others.</summary>
    internal static readonly TimeSpan DelayingStallTimeout = TimeSpan.FromSeconds(1);

    /// <summary>The total time for which a client may delay faster ones, until it has caught up.</summary>
    internal static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan s_checkInterval = TimeSpan.FromMilliseconds(250);

    private readonly Dictionary<Subscription, TimeSpan> _delays = [];
    private ReactorTimer? _timer;

    /// <summary>Checks the clients regularly, for as long as they lag.</summary>
    internal void Watch()
    {
        if (hub.Backlog.IsLagging)
            _timer ??= hub.Reactor.Schedule(s_checkInterval, Check);
    }

    private void Check()
    {
        _timer = null;
        Watch();
        hub.Backlog.CheckRoom();
        foreach (var subscription in _delays.Keys.Where(one => _timer is null || one.QueuedBytes == 0))
            _delays.Remove(subscription);
        if (!hub.Backlog.IsFull)
            return;

        List<Subscription> clients = [.. hub.Subscriptions.Distinct().OrderByDescending(one => one.QueuedBytes)];
        RecordDelay(clients);

        // If many clients hold a little each, making just enough room would lead to one pause after another.
        DisconnectNext(new(clients), targetBytes: hub.Backlog.Bytes / 8 * 7, mustMakeRoom: hub.IsPauseOverdue);
    }

    /// <summary>Blames all clients that are far behind, so that their delays do not add up.</summary>
    private void RecordDelay(List<Subscription> clients)
    {
        var slowClients = clients.FindAll(one => one.QueuedBytes > clients[0].QueuedBytes / 2);
        if (slowClients.Count == clients.Count && !hub.HasWaitingClients)
            return;
        foreach (var subscription in slowClients)
            _delays[subscription] = _delays.GetValueOrDefault(subscription) + s_checkInterval;
    }

    /// <summary>Stops at the first client that may stay. Only its own reactor knows whether it is reading.</summary>
    private void DisconnectNext(Queue<Subscription> clients, long targetBytes, bool mustMakeRoom)
    {
        if ((!hub.Backlog.IsFull && hub.Backlog.Bytes <= targetBytes) || !clients.TryDequeue(out var subscription))
            return;
        var isOverdue = mustMakeRoom || _delays.GetValueOrDefault(subscription) >= MaxDelay;
        var timeout = _delays.ContainsKey(subscription) ? DelayingStallTimeout : StallTimeout;
        subscription.Reactor.Post(() =>
        {
            if (subscription.QueuedBytes == 0 || (!isOverdue && subscription.TimeSinceProgress <= timeout))
                return;
            subscription.EndAsTooSlow();
            hub.Reactor.Post(() => DisconnectNext(clients, targetBytes, mustMakeRoom));
        });
    }
}
