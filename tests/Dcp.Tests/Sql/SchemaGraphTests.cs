using Dcp.Server.Sql;

namespace Dcp.Tests.Sql;

/// <summary>The ways in which a statement runs code that it does not name.</summary>
public sealed class SchemaGraphTests
{
    private const string LockOid = "2880";
    private const string SettingsViewOid = "12104";
    private const string ActivityViewOid = "12222";
    private const string FunctionOid = "20001";
    private const string TableOid = "20002";
    private const string TypeOid = "20003";
    private const string OtherOid = "20004";

    private static readonly BuiltIns s_builtIns = new([
        ["b", SettingsViewOid, "work_mem"],
        ["b", LockOid, "pg_advisory_lock", "v", ""],
        ["b", $"{ObjectIds.CurrentSettingOid}", "current_setting", "s", ""],
        ["b", $"{ObjectIds.SetConfigOid}", "set_config", "v", ""],
    ]);

    private static readonly string?[] s_table = ["r", TableOid, "t", "r"];
    private static readonly string?[] s_plainType = ["y", TypeOid, "code", "20013", null];
    private static readonly string?[] s_lockingDomain = ["y", TypeOid, "code", "20013", FunctionOid];

    [Theory]
    [InlineData((char)LinkRole.Cast, TypeOid, "select 1::code")]
    [InlineData((char)LinkRole.DomainCheck, TypeOid, "select 1::code")]
    [InlineData((char)LinkRole.Aggregate, OtherOid, "select f(a) from t")]
    [InlineData((char)LinkRole.EventTrigger, "0", "create table u(a int)")]
    [InlineData((char)LinkRole.AnyStatement, "0", "select a from u")]
    public void A_function_s_effect_reaches_the_objects_that_call_it(char role, string owner, string sql)
    {
        string?[][] objects = [s_table, s_plainType, Function("f", "i", "select 1")];

        Assert.False(Locks(sql, objects));
        Assert.True(Locks(sql, [.. objects, Link(owner, (LinkRole)role, FunctionOid)]));
    }

    [Fact]
    public void A_view_has_the_effects_of_a_built_in_function_or_a_domain_that_it_uses()
    {
        Assert.True(Locks("select * from t", s_table, Link(TableOid, LinkRole.View, LockOid)));
        Assert.True(Locks("select * from t", s_table, s_lockingDomain, Link(TableOid, LinkRole.View, $"y{TypeOid}")));
    }

    [Fact]
    public void A_parameter_s_domain_runs_its_check()
    {
        byte[] parse = [.. "select $1\0"u8, 0, 1, 0, 0, 20003 / 256, 20003 % 256];

        var analysis = SqlAnalysis.Analyze(parse, default, Build(s_lockingDomain));

        Assert.True(analysis.AllEffects.HasFlag(StateEffects.AdvisoryLocks));
    }

    [Fact]
    public void A_view_that_uses_a_row_type_runs_the_checks_of_its_columns()
    {
        const string rowTypeOid = "20005";
        string?[][] objects =
        [
            s_lockingDomain,
            ["r", OtherOid, "pair", "c", rowTypeOid],
            s_table,
            Link(TableOid, LinkRole.View, $"y{rowTypeOid}"),
        ];
        string?[] column = ["l", "30001", OtherOid, $"{(char)LinkRole.Column}", $"y{TypeOid}"];

        Assert.False(Locks("select * from t", objects));
        Assert.True(Locks("select * from t", [.. objects, column]));
    }

    [Theory]
    [InlineData("create table u(a int)")]
    [InlineData("alter role r nologin")]
    public void Reading_a_view_counts_as_a_write_if_its_function_changes_the_schema(string sql)
    {
        var schema = new TestSchema().AddFunction("f", $"begin {sql}; end").AddView("v", "f").BuildEffects();

        Assert.True(TestSchema.Analyze("select * from v", schema).HasAny(SqlTraits.CalledCodeWrites));
    }

    [Fact]
    public void A_view_needs_the_primary_until_its_replaced_function_has_been_read()
    {
        var schema = new TestSchema()
            .AddFunction("f", "begin return 1; end", volatility: "i")
            .AddView("v", "f")
            .BuildEffects(routesReads: true);
        var replacement = TestSchema.Analyze(
            "create or replace function f() returns int language sql as 'select 2'",
            schema
        );

        var changedSchema = schema.With(Assert.Single(replacement.Details!.SchemaChanges));

        Assert.False(TestSchema.Analyze("select * from v", schema).NeedsPrimary(includeHostDependent: true));
        Assert.True(TestSchema.Analyze("select * from v", changedSchema).NeedsPrimary(includeHostDependent: true));
    }

    [Theory]
    [InlineData("{CONST :constvalue 1 [ 0 0 0 0 ]}", true)]
    [InlineData("{CONST :constvalue 1 [ 1 0 0 0 ]}", false)]
    [InlineData("{BOOLEXPR :boolop not :args ({CONST :constvalue 1 [ 1 0 0 0 ]})}", true)]
    public void A_view_s_call_of_set_config_is_read_from_its_node_tree(string isLocal, bool changesSession)
    {
        // The name is "a.b", and the value an expression with an escaped brace.
        var tree =
            "2078 ({FUNCEXPR :funcid 2078 :funcresulttype 25 :args ({CONST :constvalue 7 [ 28 0 0 0 97 46 98 ]} "
            + @"{RELABELTYPE :arg {VAR :name a\}}} "
            + $"{isLocal}) :location 7}})";

        var analysis = Analyze("select * from t", s_table, Link(TableOid, LinkRole.View, tree));

        Assert.Equal(
            changesSession ? StateEffects.Settings : default,
            analysis.AllEffects & ~StateEffects.ChangesScope
        );
        Assert.Equal(changesSession ? ["a.b"] : [], analysis.Details?.SettingsChangedByCode ?? []);
    }

    [Fact]
    public void A_write_through_a_view_of_pg_settings_may_change_any_setting()
    {
        string?[][] view = [s_table, Link(TableOid, LinkRole.Write, $"r{SettingsViewOid}")];

        Assert.True(Analyze("update t set setting = '1'", view).AllEffects.HasFlag(StateEffects.Unknown));
    }

    [Fact]
    public void A_view_of_the_host_s_activity_needs_the_primary()
    {
        var analysis = Analyze("select * from t", s_table, Link(TableOid, LinkRole.View, $"r{ActivityViewOid}"));

        Assert.True(analysis.NeedsPrimary(includeHostDependent: true));
    }

    /// <summary>A cached plan would otherwise show the result for one client to the next.</summary>
    [Theory]
    [InlineData((char)LinkRole.View, "", false)]
    [InlineData((char)LinkRole.Policy, "", true)]
    [InlineData((char)LinkRole.View, "2077", true)]
    [InlineData((char)LinkRole.View, $"r{SettingsViewOid}", true)]
    public void An_immutable_function_reads_the_session_through_a_relation(char role, string uses, bool readsSession)
    {
        var function = Function("f", "i", "select a from t");

        var analysis = Analyze("select f()", s_table, function, Link(TableOid, (LinkRole)role, uses));

        Assert.Equal(readsSession, analysis.HasAny(SqlTraits.PutsSessionInPlan));
    }

    [Fact]
    public void A_function_whose_source_was_too_long_to_read_is_unknown() =>
        Assert.True(Analyze("select f()", Function("f", "s", null)).AllEffects.HasFlag(StateEffects.Unknown));

    [Fact]
    public void A_function_changes_the_settings_of_each_function_that_it_calls()
    {
        var schema = new TestSchema()
            .AddFunction("a", "begin perform set_config('app.a', name, false); end")
            .AddFunction("b", "begin perform set_config('app.b', name, false); end")
            .AddFunction("both_of", "begin perform a(name), b(name); end")
            .BuildEffects();

        var settings = TestSchema.Analyze("select both_of('x')", schema).Details!.SettingsChangedByCode;

        Assert.Equal(["app.a", "app.b"], settings.Order());
    }

    [Fact]
    public void Settings_beyond_the_limit_of_names_make_the_names_unknown()
    {
        string[] names = [.. Enumerable.Range(0, CustomSettingNames.MaxCount).Select(i => $"app.s{i}")];
        var effects = StateEffects.Settings;

        NameEffect.UnionSettings(names, ["app.other"], ref effects);

        Assert.True(effects.HasFlag(StateEffects.UnknownSettingName));
    }

    private static string?[] Function(string name, string volatility, string? source) =>
        ["f", OtherOid, name, volatility, "", null, "sql", source, null, null, null];

    private static string?[] Link(string owner, LinkRole role, string uses) =>
        ["t", "30000", owner, $"{(char)role}", uses];

    private static bool Locks(string sql, params string?[][] objects) =>
        (Analyze(sql, objects).AllEffects & (StateEffects.AdvisoryLocks | StateEffects.Unknown)) != 0;

    private static SqlAnalysis Analyze(string sql, params string?[][] objects) =>
        TestSchema.Analyze(sql, Build(objects));

    /// <summary>A catalog with these rows, and a function that takes an advisory lock.</summary>
    private static SchemaEffects Build(params string?[][] objects)
    {
        string?[] locking =
        [
            "f",
            FunctionOid,
            "locks",
            "v",
            "",
            null,
            "sql",
            "select pg_advisory_lock(1)",
            null,
            null,
            null,
        ];
        SchemaRows rows = new();
        rows.Add([locking, .. objects], new());
        SchemaGraph graph = new(rows, s_builtIns, new FunctionDeclarations("", "", "", true));
        return new SchemaEffects(graph, s_builtIns, new HashSet<ulong>(), true, new CustomSettingNames());
    }
}
