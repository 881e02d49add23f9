using Dcp.Server.Sql;

namespace Dcp.Tests.Sql;

/// <summary>Compares each shortcut of the analysis with reading every token, in several catalogs.</summary>
internal static class ShortcutOracle
{
    internal static LexerRules[] Rules { get; } =
    [
        LexerRules.Standard,
        LexerRules.BackslashEscapes,
        LexerRules.NonUtf8,
        LexerRules.NonUtf8 | LexerRules.AsciiUnsafe,
        LexerRules.NonUtf8 | LexerRules.AsciiUnsafe | LexerRules.ShiftJis | LexerRules.BackslashEscapes,
        LexerRules.Uncertain,
    ];

    internal static SchemaEffects[] Schemas { get; } =
    [
        SchemaEffects.Untracked,
        SchemaEffects.CreateUnknown(new CustomSettingNames()),
        Functions.BuildEffects(),
        Functions.BuildEffects(routesReads: true),
        Functions.AddTrigger("audited", "enter").BuildEffects(),
        Functions.AddView("counted", "tenant").AddView("tenant", "enter").AddDomain("checked", "enter").BuildEffects(),
        Functions
            .AddView("e", "enter")
            .AddView("u", "enter")
            .AddView("a\"b", "tenant")
            .AddView("a$b", "tenant")
            .BuildEffects(),
        Functions
            .AddSerialTable("t", 30_000)
            .AddOperator("tenant", "-", "s")
            .AddOperator("enter", "<>", "s")
            .BuildEffects(routesReads: true),
    ];

    internal static TestSchema Functions =>
        new TestSchema()
            .AddFunction("enter", "begin listen a; end")
            .AddFunction("tenant", "begin perform set_config('app.tenant', name, false); end")
            .AddFunction("x", "begin end", "s");

    internal static void AssertSame(ReadOnlySpan<byte> sql, LexerRules rules)
    {
        foreach (var schema in Schemas)
        {
            var expected = SqlAnalyzer.Analyze(sql, rules, schema, readsEachToken: true);
            AssertSame(expected, SqlAnalyzer.Analyze(sql, rules, schema), SqlTraits.None);
            if (QuickScan.TryAnalyze(sql, rules, schema, out var quick))
                AssertSame(expected, quick, schema.RoutesReads ? SqlTraits.None : SqlTraits.RequiresPrimary);
        }
    }

    private static void AssertSame(SqlAnalysis expected, SqlAnalysis actual, SqlTraits ignoredTraits)
    {
        Assert.Equal(Describe(expected), Describe(actual));

        string Describe(SqlAnalysis analysis) =>
            $"{analysis.Effects:D} {analysis.IndirectEffects:D} {analysis.Traits | ignoredTraits:D} "
            + (
                analysis.Details is { } details
                    ? $"{string.Join(',', details.Steps.Select(step => (step.Kind, step.Name.Text)))} "
                        + $"{string.Join(',', details.SettingsChangedByCode)} "
                        + $"{string.Join(',', details.UnknownCalls)} {details.StateCause?.Reason}"
                    : ""
            );
    }
}
