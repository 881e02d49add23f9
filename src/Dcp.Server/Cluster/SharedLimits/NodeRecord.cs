using Dcp.Server.Cluster.Protocol;

namespace Dcp.Server.Cluster.SharedLimits;

/// <summary>This node's knowledge of one node of the cluster.</summary>
internal sealed class NodeRecord
{
    internal bool IsPresent { get; set; }

    /// <summary>The number of its last complete report; 0 if there was none in this membership.</summary>
    internal int SyncNumber { get; set; }

    internal NodeKnowledge Knowledge { get; set; }

    /// <summary>The parts of its report that have arrived.</summary>
    internal List<BudgetSync> ReportParts { get; } = [];

    internal bool HasCompleteReport => ReportParts.Count > 0 && ReportParts[^1].IsLast;
}
