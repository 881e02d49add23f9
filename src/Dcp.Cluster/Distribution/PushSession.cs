using Dcp.Cluster.Pacemaker;

namespace Dcp.Cluster.Distribution;

/// <summary>
/// A command's requests to the helpers. A node that does not answer is away: it has not refused, and takes no further
/// part.
/// </summary>
internal sealed class PushSession : IDisposable
{
    internal static readonly TimeSpan StepTimeout = TimeSpan.FromSeconds(60);

    private const int DescribeAttempts = 5;

    private static readonly TimeSpan s_describeTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan s_receiveTimeout = TimeSpan.FromMilliseconds(250);

    /// <summary>Corosync reports the loss of quorum shortly after the loss of the members.</summary>
    private static readonly TimeSpan s_quorumDelay = TimeSpan.FromSeconds(2);

    private readonly IClusterNode _node;
    private readonly SyncChannel _channel;
    private readonly SortedDictionary<string, SyncMessage> _participants = new(StringComparer.Ordinal);

    private PushSession(IClusterNode node, ClusterView view) =>
        (_node, View, _channel) = (node, view, node.OpenChannel());

    /// <summary>The cluster when the session began.</summary>
    internal ClusterView View { get; }

    /// <summary>The nodes that have answered every request so far.</summary>
    internal IReadOnlyList<string> Nodes => [.. _participants.Keys];

    /// <summary>The nodes that the push takes out of [cluster].</summary>
    internal IReadOnlyList<string> RemovedNodes { get; set; } = [];

    internal IReadOnlyList<string> AwayNodes =>
        [.. View.Nodes.Select(node => node.Name).Except(Nodes).Except(RemovedNodes)];

    /// <summary>The sets and versions of these nodes.</summary>
    internal IEnumerable<SyncMessage> Descriptions => _participants.Values;

    /// <exception cref="ClusterException">The cluster is not available.</exception>
    internal static async Task<PushSession> OpenAsync(IClusterNode node)
    {
        var view = await node.GetViewAsync();
        return view.HasQuorum && view.Coordinator is not null
            ? new PushSession(node, view)
            : throw new ClusterException("the cluster has no quorum or no coordinator; see 'dcp cluster status'");
    }

    /// <summary>Finds the nodes that take part.</summary>
    internal async Task DescribeAsync(CancellationToken cancellation)
    {
        var silentNodes = View.Nodes.Where(node => node.IsOnline).Select(node => node.Name).ToList();

        // A helper that is only starting misses a request.
        for (var attempt = 0; attempt < DescribeAttempts && silentNodes.Count > 0; attempt++)
        {
            SyncMessage request = new(Guid.NewGuid(), SyncAction.Describe);
            foreach (var reply in await ExchangeAsync(request, silentNodes, s_describeTimeout, cancellation))
                _participants[reply.From!] = reply;
            silentNodes.RemoveAll(_participants.ContainsKey);
        }
    }

    /// <summary>Sends a request to the nodes that take part, or to the one that it names.</summary>
    internal async Task<IReadOnlyList<SyncMessage>> RequestAsync(
        SyncMessage request,
        TimeSpan timeout,
        CancellationToken cancellation = default
    )
    {
        var nodes = Nodes.Where(node => (request.To ?? node) == node).ToList();
        request = request with { Challenges = [.. nodes.SelectMany(node => _participants[node].Challenges ?? [])] };
        var replies = await ExchangeAsync(request, nodes, timeout, cancellation);
        foreach (var silentNode in nodes.Except(replies.Select(reply => reply.From!)))
            _participants.Remove(silentNode);
        return replies;
    }

    /// <summary>Null if no node that takes part has the set.</summary>
    internal async Task<ConfigSet?> FetchAsync(string digest, CancellationToken cancellation = default)
    {
        if (_node.Store.Find(digest) is { } localSet)
            return localSet;
        SyncMessage request = new(Guid.NewGuid(), SyncAction.Fetch) { Digest = digest };
        var replies = await RequestAsync(request, StepTimeout, cancellation);
        return replies.Select(reply => reply.Set).FirstOrDefault(set => set?.Digest == digest);
    }

    /// <summary>False if the nodes that are away may be the majority, and this node the isolated one.</summary>
    internal async Task<bool> HasQuorumAsync()
    {
        var startedAt = _node.Clock.GetTimestamp();
        while (Nodes.Count * 2 <= View.Nodes.Count && _node.Clock.GetElapsedTime(startedAt) < s_quorumDelay)
            await _channel.ReceiveAsync(s_receiveTimeout);
        return _channel.HasQuorum;
    }

    /// <summary>A line for each node that has failed; null if none has.</summary>
    internal static string? DescribeErrors(IEnumerable<SyncMessage> replies) =>
        replies.Where(reply => reply.Error is not null).ToList() is { Count: > 0 } failed
            ? string.Join('\n', failed.Select(reply => $"{reply.From}: {reply.Error}"))
            : null;

    public void Dispose() => _channel.Dispose();

    /// <summary>Collects replies until each node has answered or left, or the time is over.</summary>
    private async Task<IReadOnlyList<SyncMessage>> ExchangeAsync(
        SyncMessage request,
        List<string> nodes,
        TimeSpan timeout,
        CancellationToken cancellation
    )
    {
        await _channel.SendAsync(request, cancellation);
        SortedDictionary<string, SyncMessage> replies = new(StringComparer.Ordinal);
        var startedAt = _node.Clock.GetTimestamp();
        while (nodes.Any(IsAwaited) && _node.Clock.GetElapsedTime(startedAt) < timeout)
        {
            cancellation.ThrowIfCancellationRequested();
            foreach (var reply in await _channel.ReceiveAsync(s_receiveTimeout))
            {
                // An unsigned reply could come from dcp's account.
                if (reply is { IsSigned: true, From: { } node } && reply.Id == request.Id && nodes.Contains(node))
                    replies.TryAdd(node, reply);
            }
        }

        return [.. replies.Values];

        bool IsAwaited(string node) =>
            !replies.ContainsKey(node)
            && (!_participants.TryGetValue(node, out var description) || _channel.Members.Contains(description.Sender));
    }
}
