namespace Dcp.Server.Cluster.Protocol;

/// <summary>The limits of a budget in a node's configuration.</summary>
/// <param name="Total">The limit for all nodes together; 0 if the node does not have this budget.</param>
/// <param name="Guaranteed">The number of connections that each node may always use.</param>
internal readonly record struct BudgetLimits(int Total, int Guaranteed)
{
    internal bool IsSet => Total > 0;
}
