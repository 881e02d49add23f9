using System.Diagnostics;
using System.Numerics;

namespace Dcp.Server.Pools;

/// <summary>
/// Measures for how long a pool's lock was held each time. Keeps a histogram with sixteen buckets for each power of two
/// nanoseconds. Written under the lock. Read it when the lock is no longer in use, or the latest values may be missing.
/// </summary>
internal sealed class PoolLockMeter
{
    private const int SubBucketBits = 4;
    private const int BucketsPerDoubling = 1 << SubBucketBits;
    private const int DoublingCount = 40;

    private readonly long[] _bucketCounts = new long[BucketsPerDoubling * DoublingCount];

    /// <summary>The number of times that the lock was taken, and how often another thread had it then.</summary>
    internal long HoldCount { get; private set; }

    internal long ContendedCount { get; private set; }

    /// <summary>The total time for which it was held, in nanoseconds.</summary>
    internal long TotalNanoseconds { get; private set; }

    internal long MaxNanoseconds { get; private set; }

    internal void OnEntered(bool wasContended)
    {
        if (wasContended)
            ContendedCount++;
    }

    internal void OnExited(long ticks)
    {
        var nanoseconds = (long)(ticks * (1e9 / Stopwatch.Frequency));
        HoldCount++;
        TotalNanoseconds += nanoseconds;
        MaxNanoseconds = Math.Max(MaxNanoseconds, nanoseconds);
        _bucketCounts[GetBucket(nanoseconds)]++;
    }

    /// <summary>
    /// The time in nanoseconds that this share of all holds (0 to 1) did not exceed, accurate within 6 %. 0 if there
    /// were none.
    /// </summary>
    internal long Quantile(double fraction)
    {
        var rank = (long)Math.Ceiling(fraction * HoldCount);
        if (rank == 0)
            return 0;
        var i = 0;
        for (long cumulative = 0; i < _bucketCounts.Length - 1; i++)
        {
            cumulative += _bucketCounts[i];
            if (cumulative >= rank)
                break;
        }

        return GetUpperBound(i);
    }

    private static int GetBucket(long value)
    {
        if (value < BucketsPerDoubling)
            return (int)Math.Max(0, value);
        var doubling = BitOperations.Log2((ulong)value) - SubBucketBits;
        return Math.Min(
            ((doubling + 1) * BucketsPerDoubling) + (int)(value >> doubling) - BucketsPerDoubling,
            (BucketsPerDoubling * DoublingCount) - 1
        );
    }

    /// <summary>The largest value that falls into a bucket.</summary>
    private static long GetUpperBound(int index)
    {
        if (index < BucketsPerDoubling)
            return index;
        var doubling = (index / BucketsPerDoubling) - 1;
        return ((long)(BucketsPerDoubling + (index % BucketsPerDoubling) + 1) << doubling) - 1;
    }
}
