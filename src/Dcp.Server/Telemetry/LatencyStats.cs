namespace Dcp.Server.Telemetry;

/// <summary>Latencies of one kind, summed over reactors. For one thread.</summary>
internal sealed class LatencyStats
{
    private readonly long[] _counts = new long[LatencyBuckets.BoundCount + 1];

    /// <summary>The counts by bucket. The last one is above all bounds.</summary>
    internal IReadOnlyList<long> BucketCounts => _counts;

    internal long Count { get; private set; }

    internal double SumSeconds { get; private set; }

    internal void Add(ReadOnlySpan<long> counts, double sumSeconds)
    {
        for (var i = 0; i < _counts.Length; i++)
        {
            _counts[i] += counts[i];
            Count += counts[i];
        }

        SumSeconds += sumSeconds;
    }

    /// <summary>Adds durations of zero.</summary>
    internal void AddZeros(long count)
    {
        _counts[0] += count;
        Count += count;
    }

    /// <summary>The number of values up to a bound.</summary>
    internal long CountUpTo(int boundIndex)
    {
        long sum = 0;
        for (var i = 0; i <= boundIndex; i++)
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
}
