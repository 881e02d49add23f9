namespace Dcp.Server.Cluster.Protocol;

/// <summary>A member's view of one budget.</summary>
/// <param name="HeldByNode">The upper limit of each node's connections above its guaranteed part; the first node has
/// index 0.</param>
internal sealed record BudgetLine(string BudgetName, BudgetLimits Limits, int Demand, int[] HeldByNode);
