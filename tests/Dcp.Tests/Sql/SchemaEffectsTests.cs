using Dcp.Server.Sql;

namespace Dcp.Tests.Sql;

public sealed class SchemaEffectsTests
{
    private const string SetTenantBody = "begin perform set_config('app.tenant', name, false); end";
    private const StateEffects NotResettable = StateEffects.Unknown | StateEffects.NotResettable;

    private static readonly SchemaEffects s_tenantSchema = NewTenantSchema
        .AddTrigger("Audit log", "set_tenant")
        .AddView("größe", "set_tenant")
        .AddView("set_tenant", "set_tenant")
        .AddCFunction("dblink_connect", "dblink")
        .BuildEffects();

    private static readonly SchemaEffects s_cFunctionSchema = new TestSchema()
        .AddCFunction("set_limit")
        .AddCFunction("dblink", "dblink")
        .AddCFunction("isn_weak")
        .BuildEffects();

    private static TestSchema NewTenantSchema => new TestSchema().AddFunction("set_tenant", SetTenantBody);

    [Theory]
    [InlineData("select set_tenant('a')")]
    [InlineData("SELECT SET_TENANT('a')")]
    [InlineData("select\"set_tenant\"('a')")]
    [InlineData("select app.set_tenant('a')")]
    [InlineData("select \"App\".\"set_tenant\" ('a')")]
    [InlineData("select 1 from t where x=set_tenant(y)")]
    [InlineData("set_tenant")]
    [InlineData("select * from größe")]
    [InlineData("select * from \"größe\"")]
    public void A_name_is_found_however_it_is_written(string sql) =>
        Assert.Equal(StateEffects.Settings, GetEffects(s_tenantSchema, sql));

    [Theory]
    [InlineData("")]
    [InlineData("select 1")]
    [InlineData("select reset_tenant('a')")]
    [InlineData("select set_tenants('a')")]
    [InlineData("select set_tenant_2('a')")]
    [InlineData("select set_tenant$('a')")]
    [InlineData("select set, tenant from t")]
    [InlineData("select set_ tenant")]
    public void A_name_that_is_a_part_of_another_word_is_not_found(string sql) =>
        Assert.Equal(
            sql.Contains('(', StringComparison.Ordinal) ? StateEffects.Unknown : default,
            GetEffects(s_tenantSchema, sql)
        );

    [Theory]
    [InlineData("select set_limit(0.9)", "Unknown")]
    [InlineData("select public.\"set_limit\" (0.9)", "Unknown")]
    [InlineData("select SET_LIMIT\n(0.9)", "Unknown")]
    [InlineData("select set_limit -- how much\n(0.9)", "Unknown")]
    [InlineData("select set_limit/**/(0.9)", "Unknown")]
    [InlineData("select (0.9::real).set_limit", "Unknown")]
    [InlineData("select (0.9::real)./**/set_limit", "Unknown")]
    [InlineData("select (0.9::real) . \"set_limit\" from t", "Unknown")]
    [InlineData("do 'begin perform set_limit(0.9); end'", "Unknown")]
    [InlineData("select U&\"set\\005flimit\"(0.9)", "Unknown, NotResettable")]
    [InlineData("select * from dblink('select 1')", "ExtensionState")]
    [InlineData("select isn_weak(true)", "Unknown, NotResettable, NotRestorable")]
    [InlineData("select 1; select isn_weak(true)", "Unknown, NotResettable, NotRestorable")]
    [InlineData("select set_limit, isn_weak from t where \"set_limit\" = 1 and t.set_limit in (1, 2)", "None")]
    [InlineData("select 1; select set_limit from t", "None")]
    [InlineData("select 1; select \"public\".\"User\".\"set_limit\", app.s_42.t.set_limit from t", "None")]
    [InlineData("insert into set_limits values (1), (2)", "None")]
    public void A_function_has_effects_only_where_it_is_called(string sql, string effects) =>
        Assert.Equal(Enum.Parse<StateEffects>(effects), GetEffects(s_cFunctionSchema, sql));

    [Theory]
    [InlineData("select enter('a')", "ChangesScope")]
    [InlineData("select 1; select enter('a')", "ChangesScope")]
    [InlineData("insert into visit values (1)", "ChangesScope")]
    [InlineData("select enter('a'), set_limit(0.9)", "Unknown, ChangesScope")]
    [InlineData("select enter from t", "None")]
    public void A_function_that_sets_search_path_locally_changes_the_scope(string sql, string expected)
    {
        var schema = new TestSchema()
            .AddFunction("enter", "begin set local search_path = a; end")
            .AddTrigger("visit", "enter")
            .AddCFunction("set_limit")
            .BuildEffects();
        Assert.Equal(expected, GetEffects(schema, sql).ToString());
    }

    [Fact]
    public void A_function_is_found_however_short_its_name_is()
    {
        var schema = new TestSchema().AddCFunction("f").AddCFunction("of").AddFunction("g", "begin end").BuildEffects();
        foreach (var sql in (string[])["select f(1)", "select (1)+f(1)", "select a,of (1)", "select\tf\t(1)"])
            Assert.Equal(StateEffects.Unknown, GetEffects(schema, sql));
        Assert.True(TestSchema.Analyze("select g(1) from f", schema).IsPlain);
    }

    [Fact]
    public void The_effects_of_several_names_are_combined()
    {
        const StateEffects combinedEffects = StateEffects.Settings | StateEffects.Listens;
        var schema = NewTenantSchema
            .AddFunction("l", "begin listen a; end")
            .AddTrigger("Audit log", "l")
            .AddView("a", "set_tenant")
            .AddView("A", "l")
            .BuildEffects();
        Assert.Equal(combinedEffects, GetEffects(schema, "insert into \"Audit log\" select set_tenant('a')"));
        Assert.Equal(combinedEffects, GetEffects(schema, "select a"));
    }

    [Theory]
    [InlineData("*")]
    [InlineData("店")]
    [InlineData("\" \"")]
    public void A_name_without_ASCII_letters_is_found(string name)
    {
        var schema = NewTenantSchema.AddView(name, "set_tenant").BuildEffects();
        Assert.Equal(StateEffects.Settings, GetEffects(schema, $"select * from {Quote.Identifier(name)}"));
        Assert.Equal(StateEffects.None, GetEffects(schema, "select 1"));
    }

    [Fact]
    public void A_name_with_escapes_may_be_any_function()
    {
        foreach (
            var schema in (SchemaEffects[])[NewTenantSchema.BuildEffects(), s_tenantSchema, SchemaEffects.Untracked]
        )
            Assert.Equal(
                schema == s_tenantSchema ? NotResettable : StateEffects.Unknown,
                GetEffects(schema, """select U&"set\005Ftenant"('a')""")
            );
    }

    /// <summary>
    /// Any statement may use an operator with effects. A reset undoes those effects, but not dblink's.
    /// </summary>
    [Fact]
    public void Non_resettable_effects_are_found_although_an_operator_affects_every_statement()
    {
        var schema = NewTenantSchema.AddOperator("set_tenant").AddCFunction("dblink_connect", "dblink").BuildEffects();

        Assert.Equal(
            StateEffects.Settings | StateEffects.ExtensionState,
            GetEffects(schema, "select dblink_connect('x')")
        );
        Assert.Equal(StateEffects.Settings, GetEffects(schema, "select 1"));
    }

    [Theory]
    [InlineData("select * from \"Audit log\"", "None")]
    [InlineData("insert into \"Audit log\" values (1)", "Settings")]
    [InlineData("with x as (delete from \"Audit log\" returning 1) select * from x", "Settings")]
    [InlineData("select 1; delete from \"Audit log\"", "Settings")]
    [InlineData("select set_tenant('a')", "Settings")]
    [InlineData("select dblink_connect('x')", "ExtensionState")]
    [InlineData("insert into t values (1)", "None")]
    public void A_trigger_s_effects_apply_to_writes_but_not_to_reads(string sql, string effects) =>
        Assert.Equal(Enum.Parse<StateEffects>(effects), GetEffects(s_tenantSchema, sql));

    [Fact]
    public void Non_resettable_effects_are_found_before_the_catalog_was_read()
    {
        var schema = SchemaEffects.CreateUnknown(new CustomSettingNames());
        Assert.Equal(StateEffects.None, GetEffects(schema, ""));
        Assert.Equal(StateEffects.Unknown, GetEffects(schema, "select 1"));
        Assert.Equal(StateEffects.Unknown, GetEffects(schema, "select set_limit(0.9)"));
        Assert.Equal(NotResettable | StateEffects.NotRestorable, GetEffects(schema, "select isn_weak(true)"));
    }

    [Fact]
    public void An_untracked_schema_reports_no_effects()
    {
        Assert.False(SchemaEffects.Untracked.HasWriteEffects);
        Assert.True(SchemaEffects.CreateUnknown(new CustomSettingNames()).HasReadEffects);
        Assert.Equal(StateEffects.None, GetEffects(SchemaEffects.Untracked, "select set_tenant('a')"));
    }

    [Theory]
    [InlineData("select a()", "calls a, which calls b, which calls set_tenant, which sets app.tenant")]
    [InlineData("call b()", "calls b, which calls set_tenant, which sets app.tenant")]
    [InlineData("table v", "uses v, which calls set_tenant, which sets app.tenant")]
    [InlineData(
        "delete from over_t",
        "writes to over_t, which writes to t, which calls set_tenant, which sets app.tenant"
    )]
    [InlineData("copy t (stdout) from stdin", "writes to t, which calls set_tenant, which sets app.tenant")]
    [InlineData(
        "do 'begin open c for delete from t returning 1; end'",
        "writes to t, which calls set_tenant, which sets app.tenant"
    )]
    [InlineData(
        "select any_table('a')",
        "calls any_table, which runs dynamic SQL on any table, which writes to t, which calls set_tenant, which "
            + "sets app.tenant"
    )]
    public void An_effect_propagates_to_dependent_objects_with_its_reason(string sql, string reason)
    {
        var schema = NewTenantSchema
            .AddFunction("a", "begin perform b(); end")
            .AddFunction("b", "begin perform a(), set_tenant('a'); end")
            .AddFunction("any_table", "begin execute format('delete from %I', name); end")
            .AddView("v", "set_tenant")
            .AddTrigger("t", "set_tenant")
            .AddTableView("over_t", "t")
            .BuildEffects();
        var analysis = TestSchema.Analyze(sql, schema);

        Assert.Equal((StateEffects.None, StateEffects.Settings), (analysis.Effects, analysis.IndirectEffects));
        Assert.Equal(["app.tenant"], analysis.Details!.SettingsChangedByCode);
        Assert.Equal(reason, analysis.Details.StateCause?.Reason);
    }

    [Theory]
    [InlineData("select 1::%I", true)]
    [InlineData("select cast(1 as %I)", true)]
    [InlineData("select %I $$1$$", true)]
    [InlineData("select 1 is distinct from %I $$1$$", true)]
    [InlineData("select substring($$a$$ from %I $$1$$)", true)]
    [InlineData("select 1 from t where 1::%I > 0", true)]
    [InlineData("select count(*) from %I", false)]
    [InlineData("select 1 from t join public.%I using (id)", false)]
    [InlineData("insert into %I values (1)", false)]
    [InlineData("update %I set n = 1", false)]
    [InlineData("delete from %I", false)]
    public void A_computed_name_can_be_a_type_except_in_the_place_of_a_table(string template, bool mayBeType)
    {
        var schema = NewTenantSchema
            .AddDomain("checked", "set_tenant")
            .AddFunction("run", $"begin execute format('{template}', name); end")
            .BuildEffects();

        Assert.Equal(mayBeType ? StateEffects.Settings : StateEffects.None, GetEffects(schema, "select run('a')"));
    }

    [Theory]
    [InlineData("select fresh(1)")]
    [InlineData("select distinct on (a) fresh(a) from t")]
    [InlineData("select 1 operator(pg_catalog.+) fresh(1)")]
    [InlineData("select * from t, fresh(a) as (b int)")]
    public void An_unknown_function_has_unknown_effects(string sql)
    {
        var analysis = TestSchema.Analyze(sql, s_cFunctionSchema);
        Assert.Equal(StateEffects.Unknown, analysis.AllEffects);
        Assert.Equal([new(NameKey.From("fresh"), "fresh")], analysis.Details!.UnknownCalls);
    }

    [Fact]
    public void A_function_declared_harmless_gives_its_callers_no_effects() =>
        Assert.Equal(
            StateEffects.None,
            GetEffects(
                NewTenantSchema.AddView("v", "set_tenant").BuildEffects(harmlessFunctions: "app.set_tenant"),
                "table v"
            )
        );

    [Theory]
    [InlineData(null, "Unknown")]
    [InlineData("tenants", "Unknown")]
    [InlineData("uuid-ossp", "None")]
    public void A_name_makes_a_function_harmless_only_in_a_known_extension(string? extension, string effects)
    {
        var schema = new TestSchema().AddCFunction("uuid_generate_v4", extension).BuildEffects();
        Assert.Equal(effects, GetEffects(schema, "select uuid_generate_v4()").ToString());
    }

    [Theory]
    [InlineData("begin return current_setting('app.tenant'); end", "i", true)]
    [InlineData("begin return session_user; end", "i", true)]
    [InlineData("begin return tenant(); end", "i", true)]
    [InlineData("begin return (select a from mine); end", "i", true)]
    [InlineData("declare mine int; begin return mine; end", "i", false)]
    [InlineData("begin return lower(name); end", "i", false)]
    [InlineData("begin return tenant(); end", "s", false)]
    public void Only_an_immutable_function_that_reads_the_session_puts_it_in_plans(
        string body,
        string volatility,
        bool expected
    )
    {
        var schema = new TestSchema()
            .AddFunction("tenant", "begin return current_setting('app.tenant'); end", "s")
            .AddView("mine", "tenant")
            .AddFunction("f", body, volatility)
            .AddView("v", "f")
            .BuildEffects();
        var analysis = TestSchema.Analyze("select * from v", schema);
        Assert.Equal((true, expected), (analysis.IsPlain, analysis.HasAny(SqlTraits.PutsSessionInPlan)));
    }

    private static StateEffects GetEffects(SchemaEffects schema, string sql) =>
        TestSchema.Analyze(sql, schema).AllEffects;
}
