namespace Dcp.Server.Cluster.Protocol;

/// <summary>
/// The messages between nodes. Every member receives every message, including its own, and all in the same order.
/// </summary>
internal closed record GroupMessage;

/// <summary>Sent by each member after every change of the membership.</summary>
/// <param name="NodeListHash">The hash of the sender's list of nodes. Members with different lists share
/// nothing.</param>
internal sealed record Hello(string Version, long NodeListHash) : GroupMessage;

/// <summary>A cancel request for a client that the sender does not have.</summary>
internal sealed record NodeCancelRequest(long Id, int ProcessId, byte[] Secret) : GroupMessage;

internal sealed record NodeCancelResponse(long Id, NodeCancelResult Result) : GroupMessage;

/// <summary>A console command for all nodes.</summary>
internal sealed record NodeCommandRequest(long Id, string Text) : GroupMessage;

internal sealed record NodeCommandResponse(long Id, bool Ok, string Text) : GroupMessage;

/// <summary>
/// A member's budgets, and its knowledge of other nodes, in one or more parts. A membership shares nothing until each
/// of its members has sent this.
/// </summary>
/// <param name="SyncNumber">The number of this report. The sender's later messages refer to it.</param>
/// <param name="ViewId">The membership that the report is for.</param>
/// <param name="IsFresh">The sender was not part of any membership that shared connections, so its knowledge of absent
/// nodes does not count.</param>
/// <param name="Nodes">The sender's knowledge of each node; the first one has index 0.</param>
internal sealed record BudgetSync(
    int SyncNumber,
    long ViewId,
    int PartIndex,
    bool IsLast,
    bool IsFresh,
    IReadOnlyList<NodeKnowledge> Nodes,
    IReadOnlyList<BudgetLine> Lines
) : GroupMessage;

/// <summary>The number of connections that a member could use.</summary>
internal sealed record BudgetDemand(string BudgetName, BudgetLimits Limits, int Demand) : GroupMessage;

/// <summary>The sender gives up this number of connections.</summary>
internal sealed record BudgetRelease(int SyncNumber, string BudgetName, int Count) : GroupMessage;

/// <summary>
/// The sender requests this number of connections. The others reserve them when they receive the message, and the
/// sender may use them once all have confirmed.
/// </summary>
internal sealed record BudgetRequest(int SyncNumber, int RequestNumber, string BudgetName, int Count) : GroupMessage;

internal sealed record BudgetReserved(int NodeId, int SyncNumber, int RequestNumber, int Count) : GroupMessage;

/// <summary>A node that is not a member is certainly powered off, as found out in this membership.</summary>
internal sealed record NodeOff(long ViewId, int NodeId) : GroupMessage;

/// <summary>The primaries that the sender can use. It replaces the sender's last such message.</summary>
/// <param name="Keys">A hash of the entry's name and the host's address for each.</param>
internal sealed record UsablePrimaries(long[] Keys) : GroupMessage;

/// <summary>The sender has closed its servers and ends.</summary>
internal sealed record Goodbye : GroupMessage;

/// <summary>A node's answer to another node's cancel request.</summary>
internal enum NodeCancelResult
{
    NotFound,

    /// <summary>The database has confirmed the request.</summary>
    Done,

    /// <summary>The client is here, but the database did not confirm in time.</summary>
    Failed,
}

/// <summary>A member's knowledge of another node's connections.</summary>
/// <param name="IsShareUnknown">The node may hold any number of connections.</param>
/// <param name="IsOff">The node holds nothing, because it has said goodbye or was powered off.</param>
internal readonly record struct NodeKnowledge(bool IsShareUnknown, bool IsOff);

/// <summary>A member's view of one budget.</summary>
/// <param name="HeldByNode">The upper limit of each node's connections above its guaranteed part; the first node has
/// index 0.</param>
internal sealed record BudgetLine(string BudgetName, BudgetLimits Limits, int Demand, int[] HeldByNode);

/// <summary>The limits of a budget in a node's configuration.</summary>
/// <param name="Total">The limit for all nodes together; 0 if the node does not have this budget.</param>
/// <param name="Guaranteed">The number of connections that each node may always use.</param>
internal readonly record struct BudgetLimits(int Total, int Guaranteed)
{
    internal bool IsSet => Total > 0;
}
