namespace Dcp.Server.Telemetry;

/// <summary>The latencies of one pool on one reactor. Memory for a kind is allocated with its first value.</summary>
internal sealed class Latencies(LatencyBuckets buckets)
{
    /// <summary>All kinds, in the order of <see cref="LatencyKind"/>.</summary>
    internal static IReadOnlyList<LatencyKind> Kinds { get; } = Enum.GetValues<LatencyKind>();

    private readonly LatencyHistogram?[] _byKind = new LatencyHistogram?[5];

    /// <summary>
    /// Transactions of one query that had a server at once. This is the usual kind, and both of its latencies are the
    /// same.
    /// </summary>
    private LatencyHistogram? _singleQuery;

    /// <summary>The number of clients that had a server at once.</summary>
    private long _zeroWaits;

    /// <summary>Records a duration. On the reactor.</summary>
    /// <param name="count">The number of events with this duration.</param>
    internal void Record(LatencyKind kind, long ticks, int count = 1)
    {
        if (kind == LatencyKind.Wait && ticks == 0)
            _zeroWaits += count;
        else
            GetOrCreate(ref _byKind[(int)kind]).Record(ticks, count);
    }

    /// <summary>Records the same duration for queries and their whole transactions. On the reactor.</summary>
    internal void RecordSingleQuery(long ticks, int count) => GetOrCreate(ref _singleQuery).Record(ticks, count);

    internal void AddTo(LatencyKind kind, LatencyStats stats)
    {
        Volatile.Read(ref _byKind[(int)kind])?.AddTo(stats);
        if (kind is LatencyKind.Server or LatencyKind.Total)
            Volatile.Read(ref _singleQuery)?.AddTo(stats);
        else if (kind == LatencyKind.Wait)
            stats.AddZeros(Volatile.Read(ref _zeroWaits));
    }

    private LatencyHistogram GetOrCreate(ref LatencyHistogram? slot) => slot ?? Create(ref slot);

    private LatencyHistogram Create(ref LatencyHistogram? slot)
    {
        LatencyHistogram histogram = new(buckets);
        Volatile.Write(ref slot, histogram);
        return histogram;
    }
}
