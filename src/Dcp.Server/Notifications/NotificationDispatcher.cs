using Dcp.Net;

namespace Dcp.Server.Notifications;

/// <summary>
/// Notifications of a hub on their way to the clients' reactors. Each reactor gets one delivery, whatever the number of
/// clients and notifications. For the hub's reactor.
/// </summary>
internal sealed class NotificationDispatcher(IReadOnlyList<Reactor> reactors)
{
    private readonly List<Item>[] _items = [.. reactors.Select(_ => new List<Item>())];

    internal void Add(Subscription subscription, SharedNotification notification) =>
        _items[subscription.Reactor.Index].Add(new Item(subscription, notification, null));

    /// <summary>Adds the marker of a handover, in its place among the notifications.</summary>
    internal void Add(ChannelHandover handover) =>
        _items[handover.Subscription.Reactor.Index].Add(new Item(handover.Subscription, null, handover));

    internal void Send()
    {
        for (var i = 0; i < _items.Length; i++)
        {
            if (_items[i].Count == 0)
                continue;
            reactors[i].Post(static state => Deliver((Item[])state!), _items[i].ToArray());
            _items[i].Clear();
        }
    }

    private static void Deliver(Item[] items)
    {
        foreach (var item in items)
        {
            if (item.Notification is not null)
                item.Subscription.OnHubNotification(item.Notification);
            else
                item.Subscription.OnHubReachedMarker(item.Marker!);
        }
    }

    private readonly record struct Item(
        Subscription Subscription,
        SharedNotification? Notification,
        ChannelHandover? Marker
    );
}
