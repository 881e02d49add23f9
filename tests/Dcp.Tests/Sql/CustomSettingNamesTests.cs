using Dcp.Server.Sql;

namespace Dcp.Tests.Sql;

public sealed class CustomSettingNamesTests
{
    private readonly CustomSettingNames _names = new();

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
        var effects = Analyze(sql).AllEffects;

        Assert.Equal(expected, string.Join(' ', _names.All));
        Assert.False(effects.HasFlag(StateEffects.UnknownSettingName));
    }

    [Fact]
    public void A_name_is_kept_once_whatever_its_case()
    {
        _names.AddRecent("app.tenant");
        _names.AddRecent("APP.Tenant");
        _names.AddRecent("work_mem");

        Assert.Equal(["app.tenant"], _names.All);
    }

    [Fact]
    public void Names_from_statements_replace_each_other_but_not_those_in_code()
    {
        _names.AddFromFunction("app.tenant");
        for (var i = 0; i < 2 * CustomSettingNames.MaxCount; i++)
            Assert.Equal(StateEffects.Settings, Analyze($"set app.n{i} = 1").AllEffects);

        Assert.Equal(CustomSettingNames.MaxRecentCount + 1, _names.All.Count);
        Assert.Contains("app.tenant", _names.All);
    }

    [Fact]
    public void A_setting_in_code_beyond_the_name_limit_is_flagged_as_unknown()
    {
        for (var i = 0; i < CustomSettingNames.MaxCount; i++)
            Assert.True(_names.TryAddFromCode($"app.n{i}"));
        Assert.False(_names.IsMissingFunctionSettings);

        var functionAnalysis = Analyze(
            "create function f() language sql as 'select set_config(''app.other'', ''1'', false)'"
        );
        Assert.True(
            Assert.Single(functionAnalysis.Details!.SchemaChanges).Effects.HasFlag(StateEffects.UnknownSettingName)
        );
        _names.AddFromFunction("app.other");
        Assert.True(_names.IsMissingFunctionSettings);
        Assert.Equal(CustomSettingNames.MaxCount, _names.All.Count);
        Assert.DoesNotContain("app.other", _names.All);
    }

    [Fact]
    public void A_full_table_drops_only_dead_names_and_the_oldest_first()
    {
        Refresh(["app.live", "app.oldest"], "app.read");
        Refresh(["app.live", "app.dropped"], "app.read");
        Refresh([.. CreateNames(CustomSettingNames.MaxCount - 3), "app.live"], "app.read");

        Assert.Equal(["app.dropped", "app.live", "app.read"], _names.All.Except(CreateNames(200)));
        Assert.False(_names.IsMissingFunctionSettings);
    }

    [Fact]
    public void A_name_that_is_newer_than_a_refresh_outlives_it()
    {
        _names.BeginRefresh();
        _names.AddFromFunction("app.new");
        _names.ApplyCatalog(CreateNames(CustomSettingNames.MaxCount), []);
        Assert.Contains("app.new", _names.All);
        Assert.True(_names.IsMissingFunctionSettings);

        Refresh(CreateNames(CustomSettingNames.MaxCount));
        Assert.DoesNotContain("app.new", _names.All);
        Assert.False(_names.IsMissingFunctionSettings);
    }

    [Fact]
    public void A_dead_name_that_a_client_still_sets_stays_as_a_recent_one()
    {
        Refresh(["app.tenant"]);
        Refresh([]);
        _names.AddRecent("app.tenant");
        Refresh(CreateNames(CustomSettingNames.MaxCount));
        Assert.Contains("app.tenant", _names.All);
    }

    [Fact]
    public void A_name_that_is_too_long_is_flagged_and_not_stored()
    {
        Assert.True(_names.TryAddFromCode($"{new string('a', 63)}.{new string('b', 63)}"));
        Assert.False(_names.TryAddFromCode($"{new string('a', 64)}.{new string('b', 63)}"));
        Assert.Single(_names.All);
    }

    /// <summary>A lost name would never be probed, so its value would leak to the next client.</summary>
    [Fact]
    public void Concurrently_added_names_are_all_kept()
    {
        for (var round = 0; round < 50; round++)
        {
            CustomSettingNames names = new();
            Parallel.For(0, CustomSettingNames.MaxCount, i => names.TryAddFromCode($"app.n{i}"));
            Assert.Equal(CustomSettingNames.MaxCount, names.All.Count);
        }
    }

    [Fact]
    public void A_name_that_the_database_may_truncate_or_reencode_is_flagged_as_unknown()
    {
        Assert.True(Analyze($"set app.{new string('a', 64)} = 1").AllEffects.HasFlag(StateEffects.UnknownSettingName));
        Assert.True(
            TestSchema
                .Analyze("set app.größe = 1", rules: LexerRules.NonUtf8)
                .AllEffects.HasFlag(StateEffects.UnknownSettingName)
        );
    }

    private static string[] CreateNames(int count) => [.. Enumerable.Range(0, count).Select(i => $"app.n{i}")];

    private void Refresh(string[] changed, params string[] mentioned)
    {
        _names.BeginRefresh();
        _names.ApplyCatalog(changed, mentioned);
    }

    private SqlAnalysis Analyze(string sql) =>
        TestSchema.Analyze(sql, SchemaEffects.CreateEmpty(_names, routesReads: false));
}
