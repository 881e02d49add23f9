using Dcp.Net;

namespace Dcp.Server.Notifications;

/// <summary>
/// Notifications of a hub on their way to the clients' reactors. Each reactor gets one delivery, whatever the number of
/// clients and notifications. For the hub's reactor.
/// </summary>
internal sealed class NotificationDispatcher(IReadOnlyList<Reactor> reactors)
{
    private readonly List<Item>[] _itemsByReactor = [.. reactors.Select(_ => new List<Item>())];

    internal void Add(Subscription subscription, SharedNotification notification) =>
        _itemsByReactor[subscription.Reactor.Index].Add(new Item(subscription, notification, null));

    /// <summary>Adds the marker of a handover, in its place among the notifications.</summary>
    internal void Add(ChannelHandover handover) =>
        _itemsByReactor[handover.Subscription.Reactor.Index].Add(new Item(handover.Subscription, null, handover));

    internal void Flush()
    {
        for (var i = 0; i < _itemsByReactor.Length; i++)
        {
            if (_itemsByReactor[i].Count == 0)
                continue;
            reactors[i].Post(static state => Deliver((Item[])state!), _itemsByReactor[i].ToArray());
            _itemsByReactor[i].Clear();
        }
    }

    private static void Deliver(Item[] items)
    {
        foreach (var item in items)
        {
            if (item.Notification is not null)
                item.Subscription.OnHubNotification(item.Notification);
            else
                item.Subscription.OnHubReachedMarker(item.Handover!);
        }
    }

    private readonly record struct Item(
        Subscription Subscription,
        SharedNotification? Notification,
        ChannelHandover? Handover
    );
}
