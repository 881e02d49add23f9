using Dcp.Server.Sql;

namespace Dcp.Tests.Sql;

public sealed class KnownNamesTests
{
    private const string Sets = "begin perform set_config('app.tenant', name, false); end";
    private const StateEffects Lasting = StateEffects.Unknown | StateEffects.Lasts;

    private static readonly KnownNames s_names = Tenants
        .Trigger("Audit log", "set_tenant")
        .View("größe", "set_tenant")
        .View("set_tenant", "set_tenant")
        .InC("dblink_connect", "dblink")
        .Names();

    private static readonly KnownNames s_functions = new Catalogue()
        .InC("set_limit")
        .InC("dblink", "dblink")
        .InC("isn_weak")
        .Names();

    private static Catalogue Tenants => new Catalogue().Function("set_tenant", Sets);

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
        Assert.Equal(StateEffects.Settings, Of(s_names, sql));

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
        Assert.Equal(sql.Contains('(', StringComparison.Ordinal) ? StateEffects.Unknown : default, Of(s_names, sql));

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
    [InlineData("select U&\"set\\005flimit\"(0.9)", "Unknown, Lasts")]
    [InlineData("select * from dblink('select 1')", "Unknown, Lasts")]
    [InlineData("select isn_weak(true)", "Unknown, Lasts, Keeps")]
    [InlineData("select 1; select isn_weak(true)", "Unknown, Lasts, Keeps")]
    [InlineData("select set_limit, isn_weak from t where \"set_limit\" = 1 and t.set_limit in (1, 2)", "None")]
    [InlineData("select 1; select set_limit from t", "None")]
    [InlineData("select 1; select \"public\".\"User\".\"set_limit\", app.s_42.t.set_limit from t", "None")]
    [InlineData("insert into set_limits values (1), (2)", "None")]
    public void A_function_counts_where_it_is_called(string sql, string effects) =>
        Assert.Equal(Enum.Parse<StateEffects>(effects), Of(s_functions, sql));

    [Theory]
    [InlineData("select enter('a')", "Rescopes")]
    [InlineData("select 1; select enter('a')", "Rescopes")]
    [InlineData("insert into visit values (1)", "Rescopes")]
    [InlineData("select enter('a'), set_limit(0.9)", "Unknown, Rescopes")]
    [InlineData("select enter from t", "None")]
    public void Effects_on_one_transaction_change_how_later_texts_are_read(string sql, string expected)
    {
        var names = new Catalogue()
            .Function("enter", "begin set local search_path = a; end")
            .Trigger("visit", "enter")
            .InC("set_limit")
            .Names();
        Assert.Equal(expected, Of(names, sql).ToString());
    }

    [Fact]
    public void A_function_is_found_however_short_its_name_is()
    {
        var names = new Catalogue().InC("f").InC("of").Function("g", "begin end").Names();
        foreach (var sql in (string[])["select f(1)", "select (1)+f(1)", "select a,of (1)", "select\tf\t(1)"])
            Assert.Equal(StateEffects.Unknown, Of(names, sql));
        Assert.True(Catalogue.FactsOf("select g(1) from f", names).IsPlain);
    }

    [Fact]
    public void The_effects_of_several_names_are_combined()
    {
        const StateEffects both = StateEffects.Settings | StateEffects.Listens;
        var names = Tenants
            .Function("l", "begin listen a; end")
            .Trigger("Audit log", "l")
            .View("a", "set_tenant")
            .View("A", "l")
            .Names();
        Assert.Equal(both, Of(names, "insert into \"Audit log\" select set_tenant('a')"));
        Assert.Equal(both, Of(names, "select a"));
    }

    [Theory]
    [InlineData("*")]
    [InlineData("店")]
    [InlineData("\" \"")]
    public void A_name_without_ASCII_letters_is_found(string name)
    {
        var names = Tenants.View(name, "set_tenant").Names();
        Assert.Equal(StateEffects.Settings, Of(names, $"select * from {Quote.Name(name)}"));
        Assert.Equal(StateEffects.None, Of(names, "select 1"));
    }

    [Fact]
    public void A_name_with_escapes_may_be_any_function()
    {
        foreach (var names in (KnownNames[])[Tenants.Names(), s_names, KnownNames.Bare])
            Assert.Equal(
                names == s_names ? Lasting : StateEffects.Unknown,
                Of(names, """select U&"set\005Ftenant"('a')""")
            );
    }

    /// <summary>An operator puts every statement in doubt. Cleaning is enough for that, but not for dblink.</summary>
    [Fact]
    public void Lasting_effects_are_found_although_every_statement_is_in_doubt()
    {
        var names = Tenants.Operator("set_tenant").InC("dblink_connect", "dblink").Names();

        Assert.Equal(StateEffects.Settings | Lasting, Of(names, "select dblink_connect('x')"));
        Assert.Equal(StateEffects.Settings, Of(names, "select 1"));
    }

    [Theory]
    [InlineData("select * from \"Audit log\"", "None")]
    [InlineData("insert into \"Audit log\" values (1)", "Settings")]
    [InlineData("with x as (delete from \"Audit log\" returning 1) select * from x", "Settings")]
    [InlineData("select 1; delete from \"Audit log\"", "Settings")]
    [InlineData("select set_tenant('a')", "Settings")]
    [InlineData("select dblink_connect('x')", "Unknown, Lasts")]
    [InlineData("insert into t values (1)", "None")]
    public void A_tables_effect_on_writers_does_not_count_for_readers(string sql, string effects) =>
        Assert.Equal(Enum.Parse<StateEffects>(effects), Of(s_names, sql));

    [Fact]
    public void Lasting_effects_are_found_before_the_catalogue_was_read()
    {
        var names = KnownNames.Unread(new CustomNames());
        Assert.Equal(StateEffects.None, Of(names, ""));
        Assert.Equal(StateEffects.Unknown, Of(names, "select 1"));
        Assert.Equal(StateEffects.Unknown, Of(names, "select set_limit(0.9)"));
        Assert.Equal(Lasting | StateEffects.Keeps, Of(names, "select isn_weak(true)"));
    }

    [Fact]
    public void Without_effects_no_table_is_looked_up()
    {
        Assert.False(KnownNames.Bare.HasWrites);
        Assert.True(KnownNames.Unread(new CustomNames()).HasReads);
        Assert.Equal(StateEffects.None, Of(KnownNames.Bare, "select set_tenant('a')"));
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
    public void An_effect_reaches_all_that_use_it_with_its_reason(string sql, string why)
    {
        var names = Tenants
            .Function("a", "begin perform b(); end")
            .Function("b", "begin perform a(), set_tenant('a'); end")
            .Function("any_table", "begin execute format('delete from %I', name); end")
            .View("v", "set_tenant")
            .Trigger("t", "set_tenant")
            .ViewOfTable("over_t", "t")
            .Names();
        var facts = Catalogue.FactsOf(sql, names);

        Assert.Equal((StateEffects.None, StateEffects.Settings), (facts.Effects, facts.Indirect));
        Assert.Equal(["app.tenant"], facts.Details!.Settings);
        Assert.Equal(why, facts.Details.Cause?.Why);
    }

    [Theory]
    [InlineData("select fresh(1)")]
    [InlineData("select distinct on (a) fresh(a) from t")]
    [InlineData("select 1 operator(pg_catalog.+) fresh(1)")]
    [InlineData("select * from t, fresh(a) as (b int)")]
    public void An_unknown_function_is_in_doubt(string sql)
    {
        var facts = Catalogue.FactsOf(sql, s_functions);
        Assert.Equal(StateEffects.Unknown, facts.All);
        Assert.Equal([NameKey.Of("fresh")], facts.Details!.Unknown);
    }

    [Fact]
    public void A_function_that_is_declared_harmless_passes_nothing_on() =>
        Assert.Equal(
            StateEffects.None,
            Of(Tenants.View("v", "set_tenant").Names(harmless: "app.set_tenant"), "table v")
        );

    private static StateEffects Of(KnownNames names, string sql) => Catalogue.FactsOf(sql, names).All;
}
