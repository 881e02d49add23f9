using Dcp.Server.Cluster.Protocol;

namespace Dcp.Server.Cluster.SharedLimits;

/// <summary>This node's part of a budget.</summary>
internal sealed class LocalBudget(IBudgetGate gate)
{
    internal IBudgetGate Gate => gate;

    internal BudgetLimits Limits { get; set; }

    /// <summary>The number of connections that the node could use.</summary>
    internal int Demand { get; set; }

    internal int ReportedDemand { get; set; } = -1;

    /// <summary>The number of connections that the node may use above its guaranteed part.</summary>
    internal int UsableExtra { get; set; }

    /// <summary>The present limit.</summary>
    internal int Limit { get; set; }

    /// <summary>The number of connections when the limit was last set.</summary>
    internal int InUse { get; set; }

    /// <summary>The number of the pending request, 0 for none.</summary>
    internal int PendingRequestNumber { get; set; }

    /// <summary>
    /// The members that have not yet reserved the requested connections; null until the node has received its own
    /// request.
    /// </summary>
    internal HashSet<int>? UnconfirmedNodes { get; set; }

    /// <summary>The smallest number that a member has reserved for the request.</summary>
    internal int ReservedCount { get; set; }

    internal void ClearPendingRequest()
    {
        PendingRequestNumber = 0;
        UnconfirmedNodes = null;
        ReportedDemand = -1;
    }
}
