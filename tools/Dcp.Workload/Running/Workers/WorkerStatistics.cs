using Dcp.Workload.Statistics;

namespace Dcp.Workload.Running.Workers;

/// <summary>Counters and histograms shared by a worker's clients. Thread-safe.</summary>
internal sealed class WorkerStatistics
{
    private readonly Dictionary<string, OperationRecorder> _operations;
    private long _retries;
    private long _reconnects;
    private int _openConnections;

    public WorkerStatistics(IEnumerable<string> operations)
    {
        _operations = operations
            .Concat([
                OperationNames.Cycle,
                OperationNames.Connect,
                OperationNames.Lag,
                OperationNames.FirstCycle,
                OperationNames.TimerDelay,
            ])
            .ToDictionary(o => o, o => new OperationRecorder(o));
    }

    public ErrorTally Errors { get; } = new();

    public void Record(string operation, TimeSpan latency) => _operations[operation].Record(latency);

    /// <summary>Records that a cycle skipped the operation.</summary>
    public void CountSkipped(string operation) => _operations[operation].RecordSkip();

    public void CountRetry() => Interlocked.Increment(ref _retries);

    public void CountReconnect() => Interlocked.Increment(ref _reconnects);

    public void OnConnectionOpened() => Interlocked.Increment(ref _openConnections);

    public void OnConnectionClosed() => Interlocked.Decrement(ref _openConnections);

    /// <summary>Returns the counts since the last call, and resets them.</summary>
    public WorkerReport Drain(int second)
    {
        Dictionary<string, string> latencies = [];
        Dictionary<string, long> skipped = [];
        foreach (var operation in _operations.Values)
        {
            if (operation.Drain() is string encoded)
                latencies.Add(operation.Name, encoded);
            if (operation.DrainSkipped() is > 0 and var count)
                skipped.Add(operation.Name, count);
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
