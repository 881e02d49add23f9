namespace Dcp.Server.Admin;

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
