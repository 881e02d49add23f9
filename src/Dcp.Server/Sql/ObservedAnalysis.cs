namespace Dcp.Server.Sql;

/// <summary>
/// The analysis of a text for a client that is observed and not tracked. The catalog must not change how dcp treats
/// such a client, so the result is that of <see cref="SchemaEffects.Untracked"/>, with one more trait for the observer.
/// For most texts both analyses are the same, and the text is read once.
/// </summary>
internal static class ObservedAnalysis
{
    /// <param name="withCatalog">The analysis of the text with the database's catalog.</param>
    internal static SqlAnalysis From(in SqlAnalysis withCatalog, ReadOnlySpan<byte> sql, LexerRules rules)
    {
        if (
            withCatalog is
            { AllEffects: StateEffects.None, Details: null, Traits: QuickScan.ReadTraits or QuickScan.WriteTraits }
        )
            return withCatalog;

        var own = SqlAnalysis.Analyze(sql, rules, SchemaEffects.Untracked);
        return (withCatalog.IndirectEffects & ~StateEffects.Transient) == 0
            ? own
            : own with
            {
                Traits = own.Traits | SqlTraits.HasCatalogEffects,
            };
    }
}
