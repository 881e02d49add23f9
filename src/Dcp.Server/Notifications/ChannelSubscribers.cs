using Dcp.Server.Sql;

namespace Dcp.Server.Notifications;

/// <summary>
/// The clients of each of a hub's channels, and the channels whose need has changed. No operation but
/// <see cref="All"/> visits every channel. For the hub's reactor.
/// </summary>
internal sealed class ChannelSubscribers
{
    private readonly Dictionary<string, HashSet<Subscription>> _byChannel = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Subscription[]> _snapshots = new(StringComparer.Ordinal);
    private readonly HashSet<string> _changedChannels = new(StringComparer.Ordinal);

    internal bool IsEmpty => _byChannel.Count == 0;

    /// <summary>Each client, once for each of its channels.</summary>
    internal IEnumerable<Subscription> All => _byChannel.Values.SelectMany(subscribers => subscribers);

    /// <summary>The channel's clients, or null. It is the same array until they change.</summary>
    internal Subscription[]? Find(string channel) =>
        _snapshots.GetValueOrDefault(channel)
        ?? (_byChannel.TryGetValue(channel, out var subscribers) ? _snapshots[channel] = [.. subscribers] : null);

    internal void Add(Subscription subscription, ChannelSet channels)
    {
        foreach (var channel in channels.Names)
        {
            if (!_byChannel.TryGetValue(channel, out var subscribers))
                _byChannel[channel] = subscribers = [];
            subscribers.Add(subscription);
            _snapshots.Remove(channel);
        }
    }

    internal void Remove(Subscription subscription, ChannelSet channels)
    {
        foreach (var channel in channels.Names)
        {
            if (
                _byChannel.TryGetValue(channel, out var subscribers)
                && subscribers.Remove(subscription)
                && subscribers.Count == 0
            )
                _byChannel.Remove(channel);
            _snapshots.Remove(channel);
            _changedChannels.Add(channel);
        }
    }

    internal void Clear()
    {
        _byChannel.Clear();
        _snapshots.Clear();
        _changedChannels.Clear();
    }

    /// <summary>The SQL that makes the connection listen to exactly the channels that clients want.</summary>
    /// <param name="activeChannels">The connection's channels, which this method updates.</param>
    internal string BuildListenSql(HashSet<string> activeChannels, List<ChannelHandover> handovers)
    {
        if (_changedChannels.Count == 0 && handovers.Count == 0)
            return "";
        var requested = handovers.SelectMany(handover => handover.Channels.Names).ToHashSet(StringComparer.Ordinal);
        _changedChannels.UnionWith(requested);
        var current = ChannelSet.From(_changedChannels.Where(activeChannels.Contains));
        var required = ChannelSet.From(_changedChannels.Where(_byChannel.ContainsKey).Union(requested));
        _changedChannels.Clear();
        activeChannels.ExceptWith(current.Names);
        activeChannels.UnionWith(required.Names);

        // Not UNLISTEN *, because that would also drop the marker channel.
        return current.GetDiffSql(required);
    }
}
