namespace Dcp.Workload.Statistics;

/// <summary>Operations that every workload has.</summary>
internal static class OperationNames
{
    /// <summary>A whole cycle, including think time.</summary>
    public const string Cycle = "__cycle__";

    /// <summary>Connect time, including login but not queueing in the load generator.</summary>
    public const string Connect = "__connect__";

    /// <summary>Schedule lag: the delay of a cycle's start at a fixed rate.</summary>
    public const string ScheduleLag = "__lag__";

    /// <summary>The cold start: each client's first cycle, run at the same time on new sessions.</summary>
    public const string FirstCycle = "__first__";

    /// <summary>Timer delay in a worker: time that the load generator itself waited for a CPU.</summary>
    public const string TimerDelay = "__late__";

    /// <summary>True for a workload's own transactions.</summary>
    public static bool IsRequest(string operation) => !operation.StartsWith("__", StringComparison.Ordinal);
}
