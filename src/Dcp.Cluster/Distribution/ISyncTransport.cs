using Dcp.Server.Cluster;

namespace Dcp.Cluster.Distribution;

/// <summary>The process group of the commands and the helpers. Tests simulate it.</summary>
internal interface ISyncTransport : IDisposable
{
    /// <summary>This node's number in Corosync.</summary>
    int NodeId { get; }

    /// <summary>False if Corosync accepts no messages at the moment.</summary>
    /// <exception cref="ClusterException">Corosync is not available.</exception>
    Task<bool> TrySendAsync(byte[] message);

    /// <summary>Waits until something arrives or the time is over. The result may be empty.</summary>
    /// <exception cref="ClusterException">Corosync is not available.</exception>
    Task<IReadOnlyList<GroupEvent>> ReceiveAsync(TimeSpan timeout);
}
