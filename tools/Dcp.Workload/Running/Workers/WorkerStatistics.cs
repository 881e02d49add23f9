using Dcp.Workload.Statistics;

namespace Dcp.Workload.Running.Workers;

/// <summary>Counters and histograms shared by a worker's clients. Thread-safe.</summary>
internal sealed class WorkerStatistics
{
    private readonly Dictionary<string, OperationRecorder> _recorders;
    private long _retries;
    private long _reconnects;
    private int _openConnections;

    public WorkerStatistics(IEnumerable<string> operations)
    {
        _recorders = operations
            .Concat([
                OperationNames.Cycle,
                OperationNames.Connect,
                OperationNames.ScheduleLag,
                OperationNames.FirstCycle,
                OperationNames.TimerDelay,
            ])
            .ToDictionary(o => o, o => new OperationRecorder(o));
    }

    public ErrorTally Errors { get; } = new();

    public void Record(string operation, TimeSpan latency) => _recorders[operation].Record(latency);

    /// <summary>Records that a cycle skipped the operation.</summary>
    public void RecordSkip(string operation) => _recorders[operation].RecordSkip();

    public void RecordRetry() => Interlocked.Increment(ref _retries);

    public void RecordReconnect() => Interlocked.Increment(ref _reconnects);

    public void OnConnectionOpened() => Interlocked.Increment(ref _openConnections);

    public void OnConnectionClosed() => Interlocked.Decrement(ref _openConnections);

    /// <summary>Returns the counts since the last call, and resets them.</summary>
    public WorkerReport Drain(int second)
    {
        Dictionary<string, string> latencies = [];
        Dictionary<string, long> skipped = [];
        foreach (var recorder in _recorders.Values)
        {
            if (recorder.DrainLatencies() is string encoded)
                latencies.Add(recorder.Name, encoded);
            if (recorder.DrainSkipCount() is > 0 and var count)
                skipped.Add(recorder.Name, count);
        }

        var errors = Errors.Drain();
        return new WorkerReport(
            second,
            latencies,
            skipped,
            errors,
            Interlocked.Exchange(ref _retries, 0),
            Interlocked.Exchange(ref _reconnects, 0),
            Volatile.Read(ref _openConnections)
        );
    }
}
