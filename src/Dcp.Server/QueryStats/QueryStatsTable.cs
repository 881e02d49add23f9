using System.Diagnostics.CodeAnalysis;
using Dcp.Net;
using Dcp.Server.Sql;

namespace Dcp.Server.QueryStats;

/// <summary>
/// The statements of one reactor that took most time in the last hour, by database, user and fingerprint. Memory is
/// bounded, whatever clients send: if there are too many fingerprints, the cheapest ones are evicted, and are counted
/// together. On that reactor.
/// </summary>
internal sealed class QueryStatsTable
{
    /// <summary>Limit of fingerprints.</summary>
    internal const int MaxEntries = 500;

    /// <summary>The number of entries evicted at once, so that sorting them is rare.</summary>
    private const int EvictionBatchSize = MaxEntries / 4;

    private static readonly TimeSpan s_window = TimeSpan.FromHours(1);

    private readonly Reactor _reactor;
    private readonly long _ticksPerBucket;
    private readonly HashSet<QueryStatsEntry> _entries = new(QueryStatsKey.Comparer);
    private readonly HashSet<QueryStatsEntry>.AlternateLookup<QueryStatsKey> _byKey;
    private readonly QueryStatsEntry _othersEntry = new(new StatementOwner("", ""), StoredFingerprint.Others);
    private readonly RecentSqlCache _recentSql = new();
    private readonly byte[] _fingerprintBuffer = new byte[QueryFingerprint.MaxLength];

    internal QueryStatsTable(Reactor reactor)
    {
        _reactor = reactor;
        _ticksPerBucket = reactor.ToClockTicks(s_window) / QueryStatsEntry.BucketCount;
        _byKey = _entries.GetAlternateLookup<QueryStatsKey>();
    }

    private long CurrentBucket => _reactor.Now / _ticksPerBucket;

    /// <summary>The statement with this text, of which only the beginning may have arrived.</summary>
    internal QueryStatsEntry GetOrAdd(StatementOwner owner, ReadOnlySpan<byte> sql)
    {
        if (_recentSql.Find(owner, sql) is { } cachedEntry)
            return cachedEntry;
        var fingerprint = QueryFingerprint.WritePrefix(sql, _fingerprintBuffer);
        QueryStatsKey key = new(owner, fingerprint, StoredFingerprint.ComputeHash(fingerprint));
        if (!_byKey.TryGetValue(key, out var entry))
            entry = Add(key.CreateEntry());
        if (!entry.Fingerprint.MayHavePassword)
            _recentSql.Add(sql, entry);
        return entry;
    }

    /// <summary>The statement with this fingerprint.</summary>
    internal QueryStatsEntry GetOrAdd(StatementOwner owner, StoredFingerprint fingerprint) =>
        _byKey.TryGetValue(new QueryStatsKey(owner, fingerprint.Bytes, fingerprint.Hash), out var entry)
            ? entry
            : Add(new QueryStatsEntry(owner, fingerprint));

    /// <summary>Counts finished calls.</summary>
    internal void Add(QueryStatsEntry entry, in CallStats stats) =>
        (entry.IsInTable ? entry : GetOrAdd(entry.Owner, entry.Fingerprint)).Add(CurrentBucket, stats);

    /// <summary>The sums of the last hour. Statements that are not listed come last, without an owner.</summary>
    internal List<(StatementOwner? Owner, StoredFingerprint Fingerprint, CallStats Stats)> GetSnapshot()
    {
        var bucket = CurrentBucket;
        return
        [
            .. from entry in _entries
            let sum = entry.Sum(bucket)
            where sum != default
            select ((StatementOwner?)entry.Owner, entry.Fingerprint, sum),
            (null, StoredFingerprint.Others, _othersEntry.Sum(bucket)),
        ];
    }

    private QueryStatsEntry Add(QueryStatsEntry entry)
    {
        if (_entries.Count == MaxEntries)
            EvictCheapest();
        _entries.Add(entry);
        return entry;
    }

    private void EvictCheapest()
    {
        var bucket = CurrentBucket;
        foreach (
            var evicted in _entries.OrderBy(entry => entry.Sum(bucket).TotalTicks).Take(EvictionBatchSize).ToArray()
        )
        {
            _entries.Remove(evicted);
            evicted.MergeInto(_othersEntry);
        }
    }
}

/// <summary>Finds a <see cref="QueryStatsEntry"/> without creating an object.</summary>
/// <param name="fingerprintHash">The result of <see cref="StoredFingerprint.ComputeHash"/>.</param>
internal readonly ref struct QueryStatsKey(StatementOwner owner, ReadOnlySpan<byte> fingerprint, int fingerprintHash)
{
    internal static IEqualityComparer<QueryStatsEntry> Comparer { get; } = new EntryComparer();

    private readonly ReadOnlySpan<byte> _fingerprint = fingerprint;

    internal QueryStatsEntry CreateEntry() => new(owner, new StoredFingerprint(_fingerprint, fingerprintHash));

    private bool Matches(QueryStatsEntry entry) =>
        entry.Fingerprint.Hash == fingerprintHash
        && entry.Owner.Matches(owner)
        && _fingerprint.SequenceEqual(entry.Fingerprint.Bytes);

    private int Hash => HashCode.Combine(owner.Hash, fingerprintHash);

    private sealed class EntryComparer
        : IEqualityComparer<QueryStatsEntry>,
            IAlternateEqualityComparer<QueryStatsKey, QueryStatsEntry>
    {
        public bool Equals(QueryStatsEntry? x, QueryStatsEntry? y) =>
            x is null || y is null ? ReferenceEquals(x, y) : GetKey(x).Matches(y);

        public int GetHashCode([DisallowNull] QueryStatsEntry obj) => GetKey(obj).Hash;

        public bool Equals(QueryStatsKey alternate, QueryStatsEntry other) => alternate.Matches(other);

        public int GetHashCode(QueryStatsKey alternate) => alternate.Hash;

        public QueryStatsEntry Create(QueryStatsKey alternate) => alternate.CreateEntry();

        private static QueryStatsKey GetKey(QueryStatsEntry entry) =>
            new(entry.Owner, entry.Fingerprint.Bytes, entry.Fingerprint.Hash);
    }
}
