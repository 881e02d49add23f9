namespace Dcp.Server.Admin;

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
