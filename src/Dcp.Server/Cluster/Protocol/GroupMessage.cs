namespace Dcp.Server.Cluster.Protocol;

/// <summary>
/// The messages between nodes. Every member receives every message, including its own, and all in the same order.
/// </summary>
internal abstract record GroupMessage;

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

/// <summary>The sender has closed its servers and ends.</summary>
internal sealed record Goodbye : GroupMessage;
