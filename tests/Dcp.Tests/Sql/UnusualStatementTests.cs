using Dcp.Server.Sql;
using static Dcp.Tests.Sql.TestSchema;

namespace Dcp.Tests.Sql;

/// <summary>Statements that resemble harmless ones, or exceed what the analysis follows.</summary>
public sealed class UnusualStatementTests
{
    private const string LongWord = "a123456789b123456789c123456789d123456789e123456789f123456789g123456789";

    [Theory]
    [InlineData("set session characteristics as transaction priority high", "AnySetting")]
    [InlineData("prepare transaction as select 1", "Prepares")]
    [InlineData("prepare transaction(int) as select $1", "Prepares")]
    [InlineData("do language plpython3u $$pass$$", "Unknown")]
    [InlineData($"do language plperl $$spi_exec_query('set a.{LongWord} = 1')$$", "UnknownSettingName")]
    public void The_statement_s_effect_is_found(string sql, string effect) =>
        AssertHas(effect, Analyze(sql).AllEffects);

    [Theory]
    [InlineData("transaction.id")]
    [InlineData("constraints.level")]
    [InlineData("characteristics.level")]
    public void A_custom_setting_may_begin_with_a_keyword_of_SET(string name) =>
        Assert.Equal(name, Assert.Single(Analyze($"set {name} = 1").Steps.ToArray()).Name.Text);

    [Fact]
    public void USE_sets_the_database() =>
        Assert.Equal("database", Assert.Single(Analyze("use other").Steps.ToArray()).Name.Text);

    [Fact]
    public void A_word_that_PostgreSQL_truncates_is_no_known_value() =>
        Assert.Null(Assert.Single(Analyze($"set a.b = {LongWord}").Steps.ToArray()).Value.Text);

    [Theory]
    [InlineData("unlisten * a")]
    [InlineData("close all a")]
    [InlineData("discard sequences a")]
    public void A_reset_with_a_syntax_error_resets_nothing(string sql) => Assert.Empty(Analyze(sql).Steps.ToArray());

    [Theory]
    [InlineData("pg_advisory_unlock_all", "")]
    [InlineData("set_config", "'a.b', '1', true")]
    public void A_function_with_the_name_of_a_built_in_one_keeps_its_own_effects(string name, string arguments)
    {
        var schema = new TestSchema().AddFunction(name, "begin listen a; end").BuildEffects();

        AssertHas("Listens", Analyze($"select {name}({arguments})", schema).AllEffects);
    }

    [Theory]
    [InlineData(@"U&'begin \006Cisten a; end'", "Unknown")]
    [InlineData("$1", "Unknown")]
    [InlineData("$$begin load 'auto_explain'; end$$", "NotResettable")]
    public void A_new_function_has_its_effect_before_the_catalog_shows_it(string body, string effect)
    {
        var analysis = Analyze($"create function f() returns void language plpgsql as {body}");

        AssertHas(effect, Assert.Single(analysis.Details!.SchemaChanges).Effects);
    }

    [Fact]
    public void Deeply_nested_code_is_unknown()
    {
        var sql = Enumerable.Range(0, 7).Aggregate("null", (inner, i) => $"do $t{i}$begin {inner}; end$t{i}$");

        AssertHas("Unknown", Analyze(sql).AllEffects);
    }

    [Fact]
    public void A_query_with_more_settings_than_dcp_records_goes_to_the_database()
    {
        var analysis = Analyze(string.Concat(Enumerable.Repeat("set a.b = 1;", 1001)));

        AssertHas("Unknown", analysis.AllEffects);
        Assert.False(analysis.HasAny(SqlTraits.LocallyAnswerable));
    }

    [Fact]
    public void A_key_share_lock_needs_the_primary() =>
        Assert.False(Analyze("select * from t for key share").IsStandbyRead);

    private static void AssertHas(string effect, StateEffects actual) =>
        Assert.True(actual.HasFlag(Enum.Parse<StateEffects>(effect)), $"{actual}");
}
