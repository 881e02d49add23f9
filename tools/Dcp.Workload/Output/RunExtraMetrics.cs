using Dcp.Terminal;
using Dcp.Workload.Report;
using Dcp.Workload.Results;

namespace Dcp.Workload.Output;

/// <summary>
/// Measurements that dbworkload's summary lacks: wall-clock throughput, connect time, pool wait and retries.
/// </summary>
internal static class RunExtraMetrics
{
    /// <param name="width">Terminal width; null for no limit.</param>
    public static string Format(RunResult result, int? width = null)
    {
        List<IReadOnlyList<string>> rows =
        [
            ["server", result.ServerVersion],
            ["workers", Numbers.CountWithNoun(result.Workers, "process", "processes")],
            ["cycles/s, wall clock", Numbers.TwoDecimals(RunMetrics.CyclesPerSecond(result))],
            ["operations/s, wall clock", Numbers.TwoDecimals(RunMetrics.OperationsPerSecond(result))],
            ["connections opened", Numbers.Whole(result.Connect.Count)],
            ["connect time (ms)", Describe(result.Connect)],
            ["wait for a pooled server (ms)", Describe(result.PoolWait)],
            ["first cycle of each client (ms)", result.First is null ? "" : Describe(result.First)],
            ["timer delay (ms)", result.Late is null ? "" : Describe(result.Late)],
            ["requests", RequestCounts.From(result).ToString()],
            ["transactions skipped", Numbers.Whole(result.Operations.Sum(o => o.Skipped ?? 0))],
            ["retries", Numbers.Whole(result.Retries)],
            ["reconnects", Numbers.Whole(result.Reconnects)],
            ["errors", Numbers.Whole(result.Errors.Sum(e => e.Count))],
        ];
        if (result.Lag is not null)
            rows.Insert(4, ["schedule lag (ms)", Describe(result.Lag)]);
        if (result.Partial is not null)
            rows.Add(["partial", result.Partial]);
        rows.RemoveAll(row => row[1].Length == 0);
        return SimpleTable.Format([new("Measure", IsNumber: false), new("Value", IsNumber: false)], rows, width);
    }

    private static string Describe(OperationResult latency) =>
        $"mean {Numbers.TwoDecimals(latency.MeanMs)}, p50 {Numbers.TwoDecimals(latency.P50Ms)}, "
        + $"p95 {Numbers.TwoDecimals(latency.P95Ms)}, "
        + $"p99 {Numbers.TwoDecimals(latency.P99Ms)}, max {Numbers.TwoDecimals(latency.MaxMs)}";

    private static string Describe(PoolWait? wait)
    {
        if (wait is null)
            return "unknown (needs --console)";
        var mean = wait.Assignments == 0 ? 0 : wait.TotalMs / wait.Assignments;
        return $"mean {Numbers.TwoDecimals(mean)}, {Numbers.Whole(wait.Assignments)} assignments";
    }
}
