namespace Dcp.Server.Sql;

/// <summary>
/// The analysis of a text for a client in session pooling. Its server keeps all its state, except that a RESET in
/// stored code removes a startup parameter. So that is the only effect that the catalog adds to the text's own.
/// </summary>
internal static class ResetAnalysis
{
    /// <summary>The effects of code that may reset settings.</summary>
    internal const StateEffects Effects = StateEffects.Resets | StateEffects.AnySetting;

    /// <param name="withCatalog">The analysis of the text with the database's catalog.</param>
    internal static SqlAnalysis From(in SqlAnalysis withCatalog, ReadOnlySpan<byte> sql, LexerRules rules)
    {
        var own = ObservedAnalysis.From(withCatalog, sql, rules);
        return !withCatalog.CodeMayReset
            ? own
            : own with
            {
                IndirectEffects = own.IndirectEffects | (withCatalog.IndirectEffects & Effects),
                Details = withCatalog.Details,
            };
    }
}
