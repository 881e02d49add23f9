using Dcp.Server.Telemetry;

namespace Dcp.Server.Admin;

/// <summary>The service that decides which node has which address. Any thread.</summary>
internal interface IClusterManager
{
    /// <summary>The present state; null if the service is not running, or does not answer.</summary>
    Task<ClusterManagerState?> QueryAsync(CancellationToken cancellation);

    /// <summary>The state a moment ago, without waiting; null if it is not known.</summary>
    ClusterHealth? ReadHealth();

    /// <summary>The findings of <c>dcp cluster status</c> a moment ago; empty if they are not known.</summary>
    IReadOnlyList<Problem> ReadProblems();
}

/// <summary>The state of the cluster according to its manager, Pacemaker, at one moment. Immutable.</summary>
/// <param name="Coordinator">The node that makes the decisions; null while none is elected.</param>
/// <param name="IsFencingEnabled">Fencing is configured. Without it, a node that is cut off keeps its
/// addresses.</param>
/// <param name="IsInMaintenance">The cluster is in maintenance mode, so nothing is moved or restarted.</param>
internal sealed record ClusterManagerState(
    string? Coordinator,
    bool HasQuorum,
    bool IsFencingEnabled,
    bool IsInMaintenance,
    IReadOnlyList<ManagedNode> Nodes,
    IReadOnlyList<ManagedAddress> Addresses
);

/// <summary>A node as the cluster's manager sees it.</summary>
/// <param name="State">The state: online, offline, or unclean, which means lost but perhaps still running.</param>
/// <param name="ReachesDatabase">Null if unknown.</param>
internal sealed record ManagedNode(string Name, string State, bool? ReachesDatabase);

/// <summary>An address that moves between nodes.</summary>
/// <param name="Name">The manager's name for the address.</param>
/// <param name="Address">Empty for a resource that is not in the file.</param>
/// <param name="Node">The node that has the address; null if none has, or if it is being moved.</param>
/// <param name="Problem">The present problem or action, or empty.</param>
internal sealed record ManagedAddress(string Name, string Address, string? Node, string Problem);

/// <summary>A summary of <c>dcp cluster status</c>, for metrics.</summary>
/// <param name="Problems">The number of problems of each kind, including kinds without any.</param>
/// <param name="Vips">The node of each VIP; null if it runs nowhere.</param>
internal sealed record ClusterHealth(
    IReadOnlyDictionary<string, int> Problems,
    IReadOnlyDictionary<string, string?> Vips
)
{
    /// <summary>For each node that runs dcp, all the reasons that could keep it from serving clients.</summary>
    internal IReadOnlyList<(string Node, string Reason, bool IsPresent)> NodeFaults { get; init; } = [];
}
