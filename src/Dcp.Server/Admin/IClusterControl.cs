using System.Net;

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

    /// <summary>The database's error if it rejects this node; otherwise null.</summary>
    string? DatabaseRejection { get; }

    /// <summary>The entry, the host and the error if this node alone has lost a primary; otherwise null.</summary>
    string? PrimaryLoss { get; }

    /// <summary>The last known addresses of the database's hosts.</summary>
    IEnumerable<IPEndPoint> DatabaseAddresses { get; }

    /// <summary>
    /// Sends a command to every node, including this one. Returns the answers of all nodes in their order, within a
    /// limited time.
    /// </summary>
    Task<IReadOnlyList<NodeResult>> RunAsync(string command);
}

/// <summary>A node of the cluster, for SHOW NODES.</summary>
/// <param name="Id">The node's number in Corosync.</param>
/// <param name="State">The state: self, member, absent (no contact), off (certain to hold nothing), or unknown (this
/// node has no contact itself).</param>
/// <param name="ProcessId">The process id of its dcp; 0 if it is not a member.</param>
/// <param name="Detail">The problem, or empty.</param>
internal sealed record NodeStatus(string Name, int Id, string State, int ProcessId, string Version, string Detail);

/// <summary>A node's part of a limit that all nodes share, for SHOW BUDGET.</summary>
/// <param name="ExtraShare">Connections above the guaranteed part: the node's share, or an upper bound if that is
/// unknown.</param>
/// <param name="Used">The number of open connections; only known for this node.</param>
/// <param name="Demand">The number of connections that the node could use; null if unknown.</param>
internal sealed record BudgetStatus(
    string Budget,
    string Node,
    int Total,
    int Guaranteed,
    int ExtraShare,
    int? Used,
    int? Demand,
    string State
);

/// <summary>A node's answer to a command for all nodes.</summary>
internal sealed record NodeResult(string Node, bool Ok, string Text);
