namespace Dcp.Server.Sql;

/// <summary>
/// Everything that dcp knows about a text. Sessions, prepared statements, reads and retries use these facts, and do not
/// search texts themselves. A text is harmless only if that is proven: whatever cannot be read is
/// <see cref="StateEffects.Unknown"/>. The facts of a harmless text need no memory.
/// </summary>
/// <param name="Effects">The effects of the text's own statements.</param>
/// <param name="Indirect">The effects of the code that they may run: functions, triggers, views, DO blocks.</param>
internal readonly record struct TextFacts(
    StateEffects Effects,
    StateEffects Indirect,
    TextTraits Traits,
    TextDetails? Details = null
)
{
    /// <summary>The facts of a text that is too long to be read.</summary>
    internal static TextFacts Unread { get; } = Doubted("is too long to analyze");

    /// <summary>The facts of a function call message.</summary>
    internal static TextFacts OfFunctionCall { get; } = Doubted("calls a function by OID");

    internal StateEffects All => Effects | Indirect;

    /// <summary>One everyday statement that leaves nothing in its session, and needs no feature of dcp.</summary>
    internal bool IsPlain => (Traits & (TextTraits.Ordinary | TextTraits.Signals)) == TextTraits.Ordinary && All == 0;

    /// <summary>A plain statement that any standby can answer.</summary>
    internal bool IsRead => IsPlain && (Traits & (TextTraits.Query | TextTraits.Primary)) == TextTraits.Query;

    /// <summary>Settings may return to their defaults: RESET, DISCARD ALL, SET TO DEFAULT.</summary>
    internal bool MayReset => Details is { MayReset: true };

    /// <summary>The code that the text runs may do so, which no command tag shows.</summary>
    internal bool CodeMayReset => (Indirect & (StateEffects.Resets | StateEffects.AnySetting)) != 0;

    internal ReadOnlySpan<SessionStep> Steps => Details is null ? default : Details.Steps;

    /// <summary>Names of prepared statements in the text.</summary>
    internal Mention[] Mentions => Details is null ? [] : Details.Mentions;

    /// <summary>Even in a read-only transaction, a standby may give the text another result than the primary.</summary>
    /// <param name="orHost">That includes answers about the host itself.</param>
    internal bool NeedsPrimary(bool orHost) =>
        Has(TextTraits.Advisory | TextTraits.Signals | (orHost ? TextTraits.OfHost : TextTraits.None))
        || (All & ~StateEffects.AnyHost) != 0;

    internal bool Has(TextTraits any) => (Traits & any) != 0;

    /// <summary>Reads a text.</summary>
    /// <param name="sql">The body of a Query, or the part of a Parse's body after the name.</param>
    /// <param name="names">The functions, views and tables of the database.</param>
    internal static TextFacts Of(ReadOnlySpan<byte> sql, SqlRules rules, KnownNames names)
    {
        if (QuickScan.TryRead(sql, rules, names, out var facts) || names.Recent.TryFind(sql, rules, out facts))
            return facts;

        facts = FactsBuilder.Read(sql, rules, names);
        names.Recent.Keep(sql, rules, facts);
        return facts;
    }

    private static TextFacts Doubted(string why) =>
        new(
            StateEffects.Unknown,
            StateEffects.None,
            TextTraits.Primary | TextTraits.Draws,
            new TextDetails { Cause = new Cause(KnownShape.Unknown, why) }
        );
}
