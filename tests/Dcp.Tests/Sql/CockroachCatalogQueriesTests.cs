using Dcp.Server.Sql;

namespace Dcp.Tests.Sql;

/// <summary>Rows in CockroachDB's own spelling, which the fake of the system tests does not produce.</summary>
public sealed class CockroachCatalogQueriesTests
{
    private const string SetTenantSql = "SELECT set_config('app.tenant':::STRING, 'a'::STRING, false);";

    [Theory]
    [InlineData("[FUNCTION 100106]()")]
    [InlineData("public.enter()")]
    [InlineData("set_config('app.tenant':::STRING, 'a':::STRING, false)")]
    public void A_column_default_that_changes_a_setting_affects_writes_to_its_table(string expression)
    {
        var effects = GetEffects(FunctionRow("25"), ["r", "107", "orders", "r"], ["x", "107", "w", expression]);

        Assert.Equal(StateEffects.Settings, effects[WriteKey("orders")].Effects);
        Assert.Equal(["app.tenant"], effects[WriteKey("orders")].Settings);
    }

    [Fact]
    public void A_trigger_function_counts_for_all_tables_unless_triggers_are_listed()
    {
        string?[][] rows = [FunctionRow("2279"), ["r", "107", "orders", "r"], ["r", "108", "notes", "r"]];
        Assert.True(GetEffects(rows).ContainsKey(WriteKey("notes")));

        var effectsWithTrigger = GetEffects([.. rows, ["t", "107", "100106", null]]);
        Assert.True(effectsWithTrigger.ContainsKey(WriteKey("orders")));
        Assert.False(effectsWithTrigger.ContainsKey(WriteKey("notes")));
    }

    [Theory]
    [InlineData("unique_rowid", false)]
    [InlineData("follower_read_timestamp", false)]
    [InlineData("deserialize_session", true)]
    public void A_volatile_built_in_function_may_have_effects_unless_known_to_be_harmless(
        string name,
        bool mayHaveEffects
    ) =>
        Assert.Equal(
            mayHaveEffects,
            BuiltIns.InferEffect(name, true, "", BuiltIns.SystemExtension).Effects != StateEffects.None
        );

    private static string?[] FunctionRow(string returnTypeOid) =>
        ["f", "100106", "enter", "v", returnTypeOid, null, "sql", SetTenantSql, null, null, null];

    private static ulong WriteKey(string table) => NameKey.WithUse(NameKey.From(table), NameUse.Write);

    private static Dictionary<ulong, NameEffect> GetEffects(params string?[][] response)
    {
        SchemaRows rows = new();
        CockroachCatalogQueries translator = new();
        SchemaRowParser parser = new();

        // A batch may end after any row.
        foreach (var row in response)
            rows.Add(translator.Translate([row], isLast: row == response[^1]), parser);

        return new SchemaGraph(rows, BuiltIns.Minimal, FunctionDeclarations.None).Effects;
    }
}
