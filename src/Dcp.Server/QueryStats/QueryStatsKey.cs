using System.Diagnostics.CodeAnalysis;
using Dcp.Server.Sql;

namespace Dcp.Server.QueryStats;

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
