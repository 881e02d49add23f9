using System.Text;
using Dcp.Server.Sql;

namespace Dcp.Tests.Sql;

public sealed class SideEffectsTests
{
    private static readonly SideEffects s_effects = new([
        ("set_tenant", SideEffect.ByUse),
        ("Audit log", SideEffect.ByWriting),
        ("größe", SideEffect.ByUse),
        ("dblink_connect", SideEffect.ByUse | SideEffect.Lasting),
    ]);

    private static readonly SideEffects s_functions = new([
        ("set_limit", SideEffect.ByCall),
        ("dblink", SideEffect.ByCall | SideEffect.Lasting),
        ("isn_weak", SideEffect.ByCall | SideEffect.Lasting | SideEffect.Keeping),
    ]);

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
    public void A_name_is_found_however_it_is_written(string sql) => Assert.Equal(SideEffect.ByUse, Of(s_effects, sql));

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
        Assert.Equal(SideEffect.None, Of(s_effects, sql));

    [Theory]
    [InlineData("select set_limit(0.9)", "Calls")]
    [InlineData("select public.\"set_limit\" (0.9)", "Calls")]
    [InlineData("select SET_LIMIT\n(0.9)", "Calls")]
    [InlineData("select set_limit -- how much\n(0.9)", "Calls")]
    [InlineData("select set_limit/**/(0.9)", "Calls")]
    [InlineData("select (0.9::real).set_limit", "Calls")]
    [InlineData("select (0.9::real)./**/set_limit", "Calls")]
    [InlineData("select (0.9::real) . \"set_limit\" from t", "Calls")]
    [InlineData("do 'begin perform set_limit(0.9); end'", "Calls")]
    [InlineData("select U&\"set\\005flimit\"(0.9)", "Calls, Lasts")]
    [InlineData("select * from dblink('select 1')", "Calls, Lasts")]
    [InlineData("select isn_weak(true)", "Calls, Lasts, Keeps")]
    [InlineData("select 1; select isn_weak(true)", "Calls, Lasts, Keeps")]
    [InlineData("select set_limit, isn_weak from t where \"set_limit\" = 1 and t.set_limit in (1, 2)", "None")]
    [InlineData("select 1; select set_limit from t", "None")]
    [InlineData("select 1; select \"public\".\"User\".\"set_limit\", app.s_42.t.set_limit from t", "None")]
    [InlineData("insert into set_limits values (1), (2)", "None")]
    public void A_function_counts_where_it_is_called(string sql, string expected)
    {
        var bytes = Encoding.UTF8.GetBytes(sql);
        Assert.Equal(expected, s_functions.EffectsOf(bytes, StateScan.IsPlain(bytes, s_functions)).ToString());
    }

    [Theory]
    [InlineData("select enter('a')", "Rescopes")]
    [InlineData("select 1; select enter('a')", "Rescopes")]
    [InlineData("insert into visit values (1)", "Rescopes")]
    [InlineData("select enter('a'), set_limit(0.9)", "Calls")]
    [InlineData("select enter from t", "None")]
    public void Effects_on_one_transaction_change_how_later_texts_are_read(string sql, string expected)
    {
        SideEffects effects = new([
            ("enter", SideEffect.RescopingByCall),
            ("visit", SideEffect.Rescoping),
            ("set_limit", SideEffect.ByCall),
        ]);
        var bytes = Encoding.UTF8.GetBytes(sql);
        Assert.Equal(expected, effects.EffectsOf(bytes, StateScan.IsPlain(bytes, effects)).ToString());
    }

    [Fact]
    public void A_function_is_found_however_short_its_name_is()
    {
        SideEffects effects = new([("f", SideEffect.ByCall), ("of", SideEffect.ByCall)]);
        foreach (var sql in (string[])["select f(1)", "select (1)+f(1)", "select a,of (1)", "select\tf\t(1)"])
            Assert.False(StateScan.IsPlain(Encoding.UTF8.GetBytes(sql), effects), sql);
        Assert.True(StateScan.IsPlain("select g(1) from f"u8, effects));
    }

    [Fact]
    public void The_effects_of_several_names_are_combined()
    {
        Assert.Equal(SideEffect.Any, Of(s_effects, "insert into \"Audit log\" select set_tenant('a')"));
        Assert.Equal(
            SideEffect.Any,
            Of(new SideEffects([("a", SideEffect.ByUse), ("A", SideEffect.ByWriting)]), "select a")
        );
    }

    [Fact]
    public void Any_statement_is_in_doubt_where_a_name_has_no_letters_that_could_be_found()
    {
        foreach (var name in (string[])["*", "店", "\" \""])
        {
            SideEffects effects = new([(name, SideEffect.ByUse)]);
            Assert.False(effects.IsEmpty);
            Assert.Equal(SideEffect.Any, Of(effects, "select 1"));
        }

        Assert.Equal(SideEffect.Any, Of(SideEffects.All, ""));
    }

    [Fact]
    public void A_name_with_escapes_may_be_any_of_them()
    {
        const string sql = """select U&"set\005Ftenant"('a')""";
        Assert.Equal(SideEffect.Any, Of(new SideEffects([("set_tenant", SideEffect.ByUse)]), sql));
        Assert.Equal(SideEffect.Any | SideEffect.Lasting, Of(s_effects, sql));
        Assert.Equal(SideEffect.None, Of(SideEffects.None, sql));
    }

    /// <summary>
    /// An operator or a domain that calls a function puts every statement in doubt, and cleaning is enough for that. It
    /// is not for what only the end of the connection takes away.
    /// </summary>
    [Fact]
    public void Lasting_effects_are_found_although_every_statement_is_in_doubt()
    {
        SideEffects effects = new([("*", SideEffect.ByUse), ("dblink_connect", SideEffect.ByUse | SideEffect.Lasting)]);

        Assert.Equal(SideEffect.Any | SideEffect.Lasting, Of(effects, "select dblink_connect('x')"));
        Assert.Equal(SideEffect.Any, Of(effects, "select 1"));
    }

    [Theory]
    [InlineData("select * from \"Audit log\"", "None")]
    [InlineData("insert into \"Audit log\" values (1)", "Calls")]
    [InlineData("with x as (delete from \"Audit log\" returning 1) select * from x", "Calls")]
    [InlineData("select 1; delete from \"Audit log\"", "Calls")]
    [InlineData("select set_tenant('a')", "Calls")]
    [InlineData("select dblink_connect('x')", "Calls, Lasts")]
    [InlineData("insert into t values (1)", "None")]
    public void A_tables_effect_on_writers_does_not_count_for_readers(string sql, string expected)
    {
        var bytes = Encoding.UTF8.GetBytes(sql);
        Assert.Equal(expected, s_effects.EffectsOf(bytes, StateScan.IsPlain(bytes)).ToString());
    }

    /// <summary>The catalogue has not been read yet.</summary>
    [Fact]
    public void Lasting_effects_are_found_before_the_catalog_was_read()
    {
        Assert.Equal(StateEffects.Calls, SideEffects.All.EffectsOf("select set_limit(0.9)"u8, isPlain: false));
        Assert.Equal(
            StateEffects.Calls | StateEffects.Lasts | StateEffects.Keeps,
            SideEffects.All.EffectsOf("select isn_weak(true)"u8, isPlain: false)
        );
    }

    [Fact]
    public void Without_side_effects_no_statement_is_searched()
    {
        Assert.True(SideEffects.None.IsEmpty);
        Assert.False(SideEffects.All.IsEmpty);
        Assert.Equal(SideEffect.None, Of(SideEffects.None, "select set_tenant('a')"));
    }

    private static SideEffect Of(SideEffects effects, string sql) => effects.Of(Encoding.UTF8.GetBytes(sql));
}
