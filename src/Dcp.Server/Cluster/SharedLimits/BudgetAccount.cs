using Dcp.Server.Cluster.Protocol;

namespace Dcp.Server.Cluster.SharedLimits;

/// <summary>This node's knowledge of one budget. Nodes are counted from 1; index 0 is unused.</summary>
internal sealed class BudgetAccount(string name, int maxNodeId)
{
    internal string Name => name;

    /// <summary>
    /// For each node, the upper limit of its connections above the guaranteed part. A node may use fewer, but never
    /// more than the other nodes have recorded here.
    /// </summary>
    internal int[] HeldByNode { get; private set; } = new int[maxNodeId + 1];

    internal int[] DemandByNode { get; private set; } = new int[maxNodeId + 1];

    internal BudgetLimits[] LimitsByNode { get; private set; } = new BudgetLimits[maxNodeId + 1];

    /// <summary>This node's own part; null if it does not have this budget.</summary>
    internal LocalBudget? Local { get; set; }

    internal bool IsEmpty => Local is null && HeldByNode.All(held => held == 0);

    /// <summary>Forgets the nodes' values after a change of the list of nodes.</summary>
    internal void ResetNodeValues(int maxNodeId)
    {
        HeldByNode = new int[maxNodeId + 1];
        DemandByNode = new int[maxNodeId + 1];
        LimitsByNode = new BudgetLimits[maxNodeId + 1];
    }
}
