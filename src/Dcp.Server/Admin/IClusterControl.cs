namespace Dcp.Server.Admin;

/// <summary>The other nodes, as the console sees them. Any thread.</summary>
internal interface IClusterControl
{
    IReadOnlyList<NodeStatus> Nodes { get; }

    /// <summary>
    /// The part of the cluster that this node belongs to has quorum; null while the node has no contact to any other.
    /// </summary>
    bool? HasQuorum { get; }

    IReadOnlyList<BudgetStatus> Budgets { get; }

    /// <summary>
    /// Sends a command to every node, including this one. Returns the answers of all nodes in their order, within a
    /// limited time.
    /// </summary>
    Task<IReadOnlyList<NodeResult>> RunAsync(string command);
}
