namespace Dcp.Server.Admin;

/// <summary>A node's part of a limit that all nodes share, for SHOW BUDGET.</summary>
/// <param name="ExtraShare">The node's share, or its largest possible share, above the guaranteed part.</param>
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
