namespace Dcp.Workload.Results;

/// <summary>
/// An operation's latencies for a whole run, merged across workers. The histogram is included (HdrHistogram's
/// compressed V2 format, base64, microseconds), so that results can be merged without averaging percentiles.
/// </summary>
/// <param name="Count">Number of executions.</param>
/// <param name="Skipped">
/// Number of cycles that skipped the operation because of its frequency. Null in older result files, which counted
/// those as taking no time.
/// </param>
public sealed record OperationResult(
    string Id,
    int Threads,
    long Count,
    double MeanMs,
    double P50Ms,
    double P90Ms,
    double P95Ms,
    double P99Ms,
    double MaxMs,
    string Histogram,
    long? Skipped = null
);
