namespace Dcp.Server.Sql;

/// <summary>
/// The facts of the last short texts that had details, so that a driver's reset or a tenant's setting is read once and
/// needs no memory afterwards. Any thread: places are replaced whole, and a lost one is only read again.
/// </summary>
internal sealed class RecentFacts
{
    private const int Places = 256;
    private const int Longest = 1024;

    private Entry?[]? _entries;

    internal bool TryFind(ReadOnlySpan<byte> sql, SqlRules rules, out TextFacts facts)
    {
        var entry = sql.Length <= Longest ? _entries?[PlaceOf(sql)] : null;
        facts = entry?.Facts ?? default;
        return entry is not null && entry.Rules == rules && sql.SequenceEqual(entry.Sql);
    }

    /// <summary>Changes of the schema are not kept: they do not repeat, and may contain passwords.</summary>
    internal void Keep(ReadOnlySpan<byte> sql, SqlRules rules, in TextFacts facts)
    {
        if (facts.Details is not null && sql.Length <= Longest && !facts.Has(TextTraits.ChangesSchema))
            (_entries ??= new Entry[Places])[PlaceOf(sql)] = new Entry(sql.ToArray(), rules, facts);
    }

    private static int PlaceOf(ReadOnlySpan<byte> sql) => KnownShape.HashOf(sql) & (Places - 1);

    private sealed record Entry(byte[] Sql, SqlRules Rules, TextFacts Facts);
}
