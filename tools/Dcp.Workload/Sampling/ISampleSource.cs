namespace Dcp.Workload.Sampling;

/// <summary>A source of metrics that is polled at intervals. Not thread-safe.</summary>
internal interface ISampleSource : IAsyncDisposable
{
    /// <summary>The time until the next reading.</summary>
    TimeSpan Interval => TimeSpan.FromSeconds(1);

    /// <summary>
    /// Adds the source's current values to <paramref name="metrics"/>. May throw: the caller leaves a gap and tries
    /// again next time.
    /// </summary>
    Task ReadAsync(IDictionary<string, double> metrics, CancellationToken cancellation);

    /// <summary>
    /// Called once, after the last reading, for data that is only read at the end. May throw: the data is then missing.
    /// </summary>
    Task FinishAsync(CancellationToken cancellation) => Task.CompletedTask;

    /// <summary>Says what is missing after this error, and how to get it.</summary>
    string DescribeError(Exception exception) => $"Some samples are missing: {exception.Message.TrimEnd('.')}.";
}
