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
    public long TotalOpsPerSecond => PerSecond(TotalOps, Elapsed);

    public long PeriodOpsPerSecond => PerSecond(PeriodOps, Period);

    /// <summary>Describes a period of a run that has not ended.</summary>
    public static PeriodRow FromPeriod(
        OperationResult period,
        long totalOps,
        int threads,
        DateTimeOffset end,
        TimeSpan elapsed,
        TimeSpan length
    ) =>
        new(
            end.ToUnixTimeSeconds(),
            elapsed,
            period.Id,
            threads,
            totalOps,
            period.Count,
            length,
            period.MeanMs,
            period.P50Ms,
            period.P90Ms,
            period.P95Ms,
            period.P99Ms,
            period.MaxMs
        );

    /// <summary>A whole run as one period, without a timestamp.</summary>
    public static PeriodRow FromRun(OperationResult operation, TimeSpan elapsed) =>
        FromPeriod(operation, operation.Count, operation.Threads, DateTimeOffset.UnixEpoch, elapsed, elapsed);

    private static long PerSecond(long count, TimeSpan time) => (long)(count / Math.Max(time.TotalSeconds, 0.001));
}
