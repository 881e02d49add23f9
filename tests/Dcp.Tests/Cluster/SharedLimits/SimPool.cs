using Dcp.Server.Cluster.Protocol;
using Dcp.Server.Cluster.SharedLimits;

namespace Dcp.Tests.Cluster.SharedLimits;

/// <summary>The connections of one node under one budget.</summary>
internal sealed class SimPool(string budgetName, BudgetLimits limits) : IBudgetGate
{
    internal string BudgetName => budgetName;

    internal BudgetLimits Limits => limits;

    internal int Demand { get; set; }

    internal int OpenCount { get; set; }

    internal int CurrentLimit { get; private set; } = limits.Guaranteed;

    /// <summary>The connections that it has, or may open without asking another node.</summary>
    internal int AllowedCount => Math.Max(OpenCount, CurrentLimit);

    public int SetLimit(int limit)
    {
        CurrentLimit = limit;
        return OpenCount;
    }

    internal void OpenConnections(int maxCount) =>
        OpenCount += Math.Clamp(Math.Min(CurrentLimit, Demand) - OpenCount, 0, maxCount);

    /// <summary>Clients return connections. Each is kept if another client of this node needs it.</summary>
    internal void ReleaseConnections(int maxCount) =>
        OpenCount -= Math.Clamp(OpenCount - Math.Min(CurrentLimit, Demand), 0, maxCount);

    internal SimPool CreateSuccessor() => new(budgetName, limits) { Demand = Demand, OpenCount = OpenCount };
}
