using Dcp.Workload.Results;

namespace Dcp.Workload.Statistics;

/// <summary>
/// An operation's statistics as dbworkload computes them, where a skipped operation counts as taking no time. Published
/// results use this method, which understates transaction latency.
/// </summary>
internal static class DbworkloadStats
{
    /// <summary>True if this method gives different results for the run.</summary>
    public static bool Differs(RunResult run) => run.Operations.Any(operation => operation.Skipped > 0);

    public static OperationResult Convert(OperationResult operation)
    {
        if (operation.Skipped is not (> 0 and { } skipped))
            return operation;
        var latencies = LatencyHistogram.FromBase64(operation.Histogram);
        latencies.RecordZeros(skipped);
        HistogramSet set = new();
        set.Add(operation.Id, latencies);
        return set.ToResult(operation.Id, operation.Threads);
    }
}
