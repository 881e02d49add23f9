namespace Dcp.Server.Sql;

/// <summary>
/// The analysis of the last short texts that had details, so that a driver's reset or a tenant's setting is read once
/// and needs no memory afterwards. Any thread: slots are replaced whole, and an overwritten entry only means that its
/// text is analyzed again.
/// </summary>
internal sealed class SqlAnalysisCache
{
    private const int SlotCount = 256;
    private const int MaxSqlLength = 1024;

    private Entry?[]? _entries;

    internal bool TryFind(ReadOnlySpan<byte> sql, LexerRules rules, out SqlAnalysis analysis)
    {
        var entry = sql.Length <= MaxSqlLength ? _entries?[GetSlot(sql)] : null;
        analysis = entry?.Analysis ?? default;
        return entry is not null && entry.Rules == rules && sql.SequenceEqual(entry.Sql);
    }

    /// <summary>Changes of the schema are not kept: they do not repeat, and may contain passwords.</summary>
    internal void Add(ReadOnlySpan<byte> sql, LexerRules rules, in SqlAnalysis analysis)
    {
        if (analysis.Details is not null && sql.Length <= MaxSqlLength && !analysis.HasAny(SqlTraits.ChangesSchema))
            (_entries ??= new Entry[SlotCount])[GetSlot(sql)] = new Entry(sql.ToArray(), rules, analysis);
    }

    private static int GetSlot(ReadOnlySpan<byte> sql) => StoredFingerprint.ComputeHash(sql) & (SlotCount - 1);

    private sealed record Entry(byte[] Sql, LexerRules Rules, SqlAnalysis Analysis);
}
