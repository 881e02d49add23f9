namespace Dcp.Workload.Statistics;

/// <summary>
/// Collects an operation's latencies from all clients of a process, one interval at a time. Thread-safe.
/// </summary>
internal sealed class OperationRecorder(string name)
{
    private readonly Lock _gate = new();
    private readonly LatencyHistogram _latencies = new();
    private long _skipCount;

    public string Name => name;

    public void Record(TimeSpan latency)
    {
        lock (_gate)
            _latencies.Record(latency);
    }

    /// <summary>Records that a cycle skipped the operation.</summary>
    public void RecordSkip() => Interlocked.Increment(ref _skipCount);

    /// <summary>Returns the number of cycles without this operation since the last call, and resets it.</summary>
    public long DrainSkipCount() => Interlocked.Exchange(ref _skipCount, 0);

    /// <summary>Returns the encoded values since the last call, and resets them; null if there were none.</summary>
    public string? DrainLatencies()
    {
        lock (_gate)
        {
            if (_latencies.Count == 0)
                return null;
            var encoded = _latencies.ToBase64();
            _latencies.Reset();
            return encoded;
        }
    }
}
