using Dcp.Server.Sql;

namespace Dcp.Server.QueryStats;

/// <summary>The calls of one statement within the last hour. Belongs to <see cref="QueryStatsTable"/>.</summary>
internal sealed class QueryStatsEntry(StatementOwner owner, StoredFingerprint fingerprint)
{
    /// <summary>The hour is counted in so many parts. When one begins, the oldest one is forgotten.</summary>
    internal const int BucketCount = 12;

    private (long Bucket, CallStats Stats)[] _buckets = new (long, CallStats)[BucketCount];

    internal StatementOwner Owner => owner;

    internal StoredFingerprint Fingerprint => fingerprint;

    /// <summary>The statement has not been evicted.</summary>
    internal bool IsListed => _buckets.Length > 0;

    /// <param name="bucket">Number of the present part since any beginning.</param>
    internal void Add(long bucket, in CallStats stats)
    {
        ref var slot = ref _buckets[bucket % BucketCount];
        if (slot.Bucket < bucket)
            slot = (bucket, default);
        if (slot.Bucket == bucket)
            slot.Stats.Add(stats);
    }

    /// <summary>
    /// Evicts the entry: the calls count for other statements from now on. Clients may still know this one for a while.
    /// </summary>
    internal void MergeInto(QueryStatsEntry others)
    {
        foreach (var (bucket, stats) in _buckets)
            others.Add(bucket, stats);
        _buckets = [];
    }

    /// <summary>The sum of the last hour.</summary>
    internal CallStats Sum(long bucket)
    {
        CallStats sum = default;
        foreach (ref readonly var slot in _buckets.AsSpan())
        {
            if (slot.Bucket > bucket - BucketCount)
                sum.Add(slot.Stats);
        }

        return sum;
    }
}
