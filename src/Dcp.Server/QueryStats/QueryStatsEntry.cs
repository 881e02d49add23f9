using Dcp.Server.Sql;

namespace Dcp.Server.QueryStats;

/// <summary>The calls of one statement within the last hour. Belongs to <see cref="QueryStatsTable"/>.</summary>
internal sealed class QueryStatsEntry(StatementOwner owner, StoredFingerprint fingerprint)
{
    /// <summary>The number of time buckets in the hour. A new bucket replaces the oldest.</summary>
    internal const int BucketCount = 12;

    private (long Bucket, CallStats Stats)[] _buckets = new (long, CallStats)[BucketCount];

    internal StatementOwner Owner => owner;

    internal StoredFingerprint Fingerprint => fingerprint;

    /// <summary>The statement has not been evicted.</summary>
    internal bool IsInTable => _buckets.Length > 0;

    /// <param name="bucketNumber">The absolute number of the time bucket.</param>
    internal void Add(long bucketNumber, in CallStats stats)
    {
        ref var slot = ref _buckets[bucketNumber % BucketCount];
        if (slot.Bucket < bucketNumber)
            slot = (bucketNumber, default);
        if (slot.Bucket == bucketNumber)
            slot.Stats.Add(stats);
    }

    /// <summary>
    /// Evicts the entry, and adds its calls to the catch-all entry. Clients may still refer to it for a while.
    /// </summary>
    internal void MergeInto(QueryStatsEntry othersEntry)
    {
        foreach (var (bucket, stats) in _buckets)
            othersEntry.Add(bucket, stats);
        _buckets = [];
    }

    /// <summary>The sum of the last hour.</summary>
    internal CallStats Sum(long currentBucket)
    {
        CallStats sum = default;
        foreach (ref readonly var slot in _buckets.AsSpan())
        {
            if (slot.Bucket > currentBucket - BucketCount)
                sum.Add(slot.Stats);
        }

        return sum;
    }
}
