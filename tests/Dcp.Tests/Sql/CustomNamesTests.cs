using Dcp.Server.Sql;

namespace Dcp.Tests.Sql;

public sealed class CustomNamesTests
{
    private readonly CustomNames _names = new();

    [Theory]
    [InlineData("set app.tenant = 'a'", "app.tenant")]
    [InlineData("SET SESSION \"App\".tenant TO a", "App.tenant")]
    [InlineData("set \"app.tenant\" = 'a'", "app.tenant")]
    [InlineData("set app.tenant.name = 'a'; reset other.one", "app.tenant.name other.one")]
    [InlineData("select set_config('app.tenant', x, false) from t", "app.tenant")]
    [InlineData("do $$begin perform set_config('app.tenant', 'a', false); end$$", "app.tenant")]
    [InlineData("do $$begin set app.a = 1; SET SESSION \"app\".\"b\" = 1; end$$", "app.a app.b")]
    [InlineData("do $$begin execute 'set app.tenant = 1'; end$$", "app.tenant")]
    [InlineData("do 'begin perform set_config(''app.tenant'', ''a'', false); end'", "app.tenant")]
    [InlineData("create function f() language sql as $$select set_config('app.tenant', 'a', false)$$", "app.tenant")]
    [InlineData("CREATE OR REPLACE PROCEDURE f() AS 'begin set app.tenant = 1; end' LANGUAGE plpgsql", "app.tenant")]
    [InlineData("create table t(a text default 'set app.tenant = 1')", "")]
    [InlineData("set session.user_id = 1; set local.a = 1; reset session.b", "local.a session.b session.user_id")]
    [InlineData("set session session.a = 1; set local local.b = 1", "session.a")]
    [InlineData("set app.tenant from current", "app.tenant")]
    [InlineData("set work_mem = '5MB'", "")]
    [InlineData("set local app.tenant = 'a'", "")]
    [InlineData("do $$begin set local app.tenant = 1; update t set a = b.c; end$$", "")]
    [InlineData("select 'set app.tenant = 1'", "")]
    public void A_custom_setting_that_a_statement_sets_is_known_by_name(string sql, string expected)
    {
        var effects = FactsOf(sql).All;

        Assert.Equal(expected, string.Join(' ', _names.All));
        Assert.False(effects.HasFlag(StateEffects.HiddenName));
    }

    [Fact]
    public void A_name_is_kept_once_whatever_its_case()
    {
        _names.Add("app.tenant");
        _names.Add("APP.Tenant");
        _names.Add("work_mem");

        Assert.Equal(["app.tenant"], _names.All);
    }

    [Fact]
    public void A_setting_beyond_the_limit_of_names_is_hidden()
    {
        for (var i = 0; i < CustomNames.Most; i++)
            Assert.True(_names.Add($"app.n{i}"));
        Assert.Equal("Settings", EffectsOf("set app.n0 = 1"));
        Assert.Equal("Settings, HiddenName", EffectsOf("set app.other = 1"));
        Assert.Equal("Settings, HiddenName", EffectsOf("select set_config('app.other', '1', false)"));
        Assert.Equal("Settings, HiddenName", EffectsOf("do $$begin set app.other = 1; end$$"));
        Assert.False(_names.LacksThoseOfFunctions);

        var defined = FactsOf("create function f() language sql as 'select set_config(''app.other'', ''1'', false)'");
        Assert.True(Assert.Single(defined.Details!.Changes).Effects.HasFlag(StateEffects.HiddenName));
        _names.AddOfFunction("app.other");
        Assert.True(_names.LacksThoseOfFunctions);
        Assert.Equal(CustomNames.Most, _names.All.Count);
        Assert.DoesNotContain("app.other", _names.All);

        string EffectsOf(string sql) => FactsOf(sql).All.ToString();
    }

    [Fact]
    public void A_name_that_is_longer_than_any_of_the_database_s_is_not_kept_but_told_of()
    {
        Assert.True(_names.Add($"{new string('a', 63)}.{new string('b', 63)}"));
        Assert.False(_names.Add($"{new string('a', 64)}.{new string('b', 63)}"));
        Assert.Single(_names.All);
    }

    /// <summary>A name that is missing would never be asked for: the next client would have its value.</summary>
    [Fact]
    public void Names_that_come_at_once_are_all_kept()
    {
        for (var round = 0; round < 50; round++)
        {
            CustomNames names = new();
            Parallel.For(0, CustomNames.Most, i => names.Add($"app.n{i}"));
            Assert.Equal(CustomNames.Most, names.All.Count);
        }
    }

    [Fact]
    public void A_name_that_the_database_reads_differently_is_hidden()
    {
        Assert.True(FactsOf($"set app.{new string('a', 64)} = 1").All.HasFlag(StateEffects.HiddenName));
        Assert.True(
            Catalogue.FactsOf("set app.größe = 1", rules: SqlRules.OtherEncoding).All.HasFlag(StateEffects.HiddenName)
        );
    }

    private TextFacts FactsOf(string sql) => Catalogue.FactsOf(sql, KnownNames.Trusting(_names, routesReads: false));
}
