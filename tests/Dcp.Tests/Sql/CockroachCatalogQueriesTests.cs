using Dcp.Server.Sql;

namespace Dcp.Tests.Sql;

/// <summary>Rows in CockroachDB's own spelling, which the fake of the system tests does not produce.</summary>
public sealed class CockroachCatalogQueriesTests
{
    private const string SetsTenant = "SELECT set_config('app.tenant':::STRING, 'a'::STRING, false);";

    [Theory]
    [InlineData("[FUNCTION 100106]()")]
    [InlineData("public.enter()")]
    [InlineData("set_config('app.tenant':::STRING, 'a':::STRING, false)")]
    public void A_default_gives_its_table_the_setting_that_it_makes(string expression)
    {
        var effects = GetEffects(Function("25"), ["r", "107", "orders", "r"], ["x", "107", "w", expression]);

        Assert.Equal(StateEffects.Settings, effects[Write("orders")].Effects);
        Assert.Equal(["app.tenant"], effects[Write("orders")].Settings);
    }

    [Fact]
    public void A_trigger_function_counts_for_all_tables_unless_triggers_are_listed()
    {
        string?[][] rows = [Function("2279"), ["r", "107", "orders", "r"], ["r", "108", "notes", "r"]];
        Assert.True(GetEffects(rows).ContainsKey(Write("notes")));

        var listed = GetEffects([.. rows, ["t", "107", "100106", null]]);
        Assert.True(listed.ContainsKey(Write("orders")));
        Assert.False(listed.ContainsKey(Write("notes")));
    }

    [Theory]
    [InlineData("unique_rowid", false)]
    [InlineData("follower_read_timestamp", false)]
    [InlineData("deserialize_session", true)]
    public void A_volatile_built_in_function_is_in_doubt_unless_it_is_known(string name, bool isInDoubt) =>
        Assert.Equal(isInDoubt, BuiltIns.InferEffect(name, true, "", extension: null).Effects != StateEffects.None);

    private static string?[] Function(string type) =>
        ["f", "100106", "enter", "v", type, null, "sql", SetsTenant, null, null, null];

    private static ulong Write(string table) => NameKey.WithUse(NameKey.From(table), NameUse.Write);

    private static Dictionary<ulong, NameEffect> GetEffects(params string?[][] response)
    {
        SchemaRows rows = new();
        rows.Add(CockroachCatalogQueries.Translate(response));
        return new SchemaGraph(rows, BuiltIns.Minimal, FunctionDeclarations.None).Effects;
    }
}
