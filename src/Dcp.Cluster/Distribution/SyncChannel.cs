using Dcp.Server.Cluster;

namespace Dcp.Cluster.Distribution;

/// <summary>Messages between commands and the nodes' helpers. One caller at a time.</summary>
internal sealed class SyncChannel(ISyncTransport transport, SyncCodec codec, TimeProvider clock) : IDisposable
{
    private static readonly TimeSpan s_retryInterval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan s_sendTimeout = TimeSpan.FromSeconds(60);

    internal int NodeId => transport.NodeId;

    /// <summary>The helpers and commands that this node can reach, as of the last receive.</summary>
    internal IReadOnlyList<GroupMember> Members { get; private set; } = [];

    /// <summary>This node has quorum, as of the last receive.</summary>
    internal bool HasQuorum { get; private set; }

    /// <exception cref="ClusterException">Corosync is not available.</exception>
    internal async Task SendAsync(SyncMessage message, CancellationToken cancellation)
    {
        var bytes = codec.Encode(message);
        var startedAt = clock.GetTimestamp();
        while (!await transport.TrySendAsync(bytes))
        {
            if (clock.GetElapsedTime(startedAt) > s_sendTimeout)
                throw new ClusterException("Corosync does not accept messages; see 'dcp cluster status'");
            await Task.Delay(s_retryInterval, clock, cancellation);
        }
    }

    /// <inheritdoc cref="ISyncTransport.ReceiveAsync"/>
    internal async Task<IReadOnlyList<SyncMessage>> ReceiveAsync(TimeSpan timeout)
    {
        List<SyncMessage> messages = [];
        foreach (var received in await transport.ReceiveAsync(timeout))
        {
            if (received is GroupEvent.MembershipChange change)
                Members = change.Members;
            else if (received is GroupEvent.Quorum quorum)
                HasQuorum = quorum.IsQuorate;
            else if (received is GroupEvent.Message message && codec.Decode(message) is { } decoded)
                messages.Add(decoded);
        }

        return messages;
    }

    public void Dispose() => transport.Dispose();
}
