using Dcp.Workload.Report;
using Dcp.Workload.Results;

namespace Dcp.Workload.Output;

/// <summary>
/// One operation in one period of a run: a row of the periodic table, of the CSV file and of the summary.
/// </summary>
/// <param name="Timestamp">End of the period, in Unix seconds.</param>
/// <param name="Elapsed">Time since the start of the run.</param>
/// <param name="Threads">Connections that were open.</param>
/// <param name="MeanMs">Covers this period only, as do the percentiles and the maximum.</param>
internal sealed record PeriodRow(
    long Timestamp,
    TimeSpan Elapsed,
    string Id,
    int Threads,
    long TotalOps,
    long PeriodOps,
    TimeSpan Period,
    double MeanMs,
    double P50Ms,
    double P90Ms,
    double P95Ms,
    double P99Ms,
    double MaxMs
)
{
    /// <summary>Operations per second, rounded down.</summary>
    public long TotalOpsPerSecond { get; private init; } = PerSecond(TotalOps, Elapsed);

    public long PeriodOpsPerSecond => PerSecond(PeriodOps, Period);

    /// <summary>Describes a period of a run that has not ended.</summary>
    public static PeriodRow FromPeriod(
        OperationResult operation,
        long totalOps,
        int threads,
        DateTimeOffset end,
        TimeSpan elapsed,
        TimeSpan periodLength
    ) =>
        new(
            end.ToUnixTimeSeconds(),
            elapsed,
            operation.Id,
            threads,
            totalOps,
            operation.Count,
            periodLength,
            operation.MeanMs,
            operation.P50Ms,
            operation.P90Ms,
            operation.P95Ms,
            operation.P99Ms,
            operation.MaxMs
        );

    /// <summary>A whole run as one period, without a timestamp.</summary>
    public static PeriodRow FromRun(OperationResult operation, RunResult run)
    {
        var elapsed = run.EndTime - run.StartTime;
        var row = FromPeriod(operation, operation.Count, operation.Threads, DateTimeOffset.UnixEpoch, elapsed, elapsed);
        return row with { TotalOpsPerSecond = (long)RunMetrics.PerSecond(run, operation.Count) };
    }

    private static long PerSecond(long count, TimeSpan time) => (long)(count / Math.Max(time.TotalSeconds, 0.001));
}
