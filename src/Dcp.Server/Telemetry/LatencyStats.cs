namespace Dcp.Server.Telemetry;

/// <summary>Latencies of one kind, summed over reactors. For one thread.</summary>
internal sealed class LatencyStats
{
    /// <summary>Shared until the first value, because many of thousands of pools have none of some kind.</summary>
    private static readonly long[] s_noCounts = new long[LatencyBuckets.BoundCount + 1];

    private long[] _counts = s_noCounts;

    /// <summary>The counts by bucket. The last one is above all bounds.</summary>
    internal IReadOnlyList<long> BucketCounts => _counts;

    internal long Count { get; private set; }

    internal double SumSeconds { get; private set; }

    internal void Add(ReadOnlySpan<long> counts, double sumSeconds)
    {
        for (var i = 0; i < counts.Length; i++)
            AddToBucket(i, counts[i]);
        SumSeconds += sumSeconds;
    }

    /// <summary>Adds durations of zero.</summary>
    internal void AddZeros(long count) => AddToBucket(0, count);

    /// <summary>The first bucket from this one on that has a value; -1 if there is none.</summary>
    internal int FindBucket(int start) =>
        Count > 0 && _counts.AsSpan(start).IndexOfAnyExcept(0) is >= 0 and var offset ? start + offset : -1;

    /// <summary>The number of values up to a bound.</summary>
    internal long CountUpTo(int boundIndex)
    {
        long sum = 0;
        for (var i = FindBucket(0); i >= 0 && i <= boundIndex; i++)
            sum += _counts[i];
        return sum;
    }

    /// <summary>
    /// The time in seconds that this share of all values (0 to 1) did not exceed: the bound of its bucket. 0 if there
    /// are none.
    /// </summary>
    internal double Quantile(double quantile)
    {
        if (Count == 0)
            return 0;
        var rank = Math.Max(1, (long)Math.Ceiling(quantile * Count));
        var i = 0;
        for (long cumulative = 0; i < _counts.Length; i++)
        {
            cumulative += _counts[i];
            if (cumulative >= rank)
                break;
        }

        return LatencyBuckets.BoundSeconds(Math.Min(i, LatencyBuckets.BoundCount - 1));
    }

    private void AddToBucket(int bucket, long count)
    {
        if (count == 0)
            return;
        if (_counts == s_noCounts)
            _counts = new long[s_noCounts.Length];
        _counts[bucket] += count;
        Count += count;
    }
}
