namespace Dcp.Server.Telemetry;

/// <summary>The latencies of one pool on one reactor. Memory for a kind is allocated with its first value.</summary>
internal sealed class Latencies(LatencyBuckets buckets)
{
    /// <summary>All kinds, in the order of <see cref="LatencyKind"/>.</summary>
    internal static IReadOnlyList<LatencyKind> Kinds { get; } = Enum.GetValues<LatencyKind>();

    private readonly LatencyHistogram?[] _byKind = new LatencyHistogram?[5];

    /// <summary>
    /// Single-query transactions that did not wait for a server. In this common case, the server and total latencies
    /// are equal.
    /// </summary>
    private LatencyHistogram? _singleQueryHistogram;

    /// <summary>The number of clients that got a server without waiting.</summary>
    private long _zeroWaitCount;

    /// <summary>Records a duration. On the reactor.</summary>
    /// <param name="count">The number of events with this duration.</param>
    internal void Record(LatencyKind kind, long ticks, int count = 1)
    {
        if (kind == LatencyKind.Wait && ticks == 0)
            _zeroWaitCount += count;
        else
            GetOrCreate(ref _byKind[(int)kind]).Record(ticks, count);
    }

    /// <summary>Records the same duration for queries and their whole transactions. On the reactor.</summary>
    internal void RecordSingleQuery(long ticks, int count) =>
        GetOrCreate(ref _singleQueryHistogram).Record(ticks, count);

    internal void AddTo(LatencyKind kind, LatencyStats stats)
    {
        Volatile.Read(ref _byKind[(int)kind])?.AddTo(stats);
        if (kind is LatencyKind.Server or LatencyKind.Total)
            Volatile.Read(ref _singleQueryHistogram)?.AddTo(stats);
        else if (kind == LatencyKind.Wait)
            stats.AddZeros(Volatile.Read(ref _zeroWaitCount));
    }

    private LatencyHistogram GetOrCreate(ref LatencyHistogram? slot) => slot ?? Create(ref slot);

    private LatencyHistogram Create(ref LatencyHistogram? slot)
    {
        LatencyHistogram histogram = new(buckets);
        Volatile.Write(ref slot, histogram);
        return histogram;
    }
}
