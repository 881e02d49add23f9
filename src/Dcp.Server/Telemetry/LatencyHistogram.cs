namespace Dcp.Server.Telemetry;

/// <summary>
/// Latencies of one kind on one reactor, as counts in fixed buckets. Only that reactor writes, without lock or
/// allocation. Any thread may read, and may see a mixture of old and new counts.
/// </summary>
internal sealed class LatencyHistogram(LatencyBuckets buckets)
{
    private readonly long[] _counts = new long[LatencyBuckets.BoundCount + 1];
    private long _sumTicks;

    internal void Record(long ticks, int count)
    {
        _counts[buckets.IndexOf(ticks)] += count;
        _sumTicks += ticks * count;
    }

    internal void AddTo(LatencyStats stats) =>
        stats.Add(_counts, (double)Volatile.Read(ref _sumTicks) / buckets.Frequency);
}
