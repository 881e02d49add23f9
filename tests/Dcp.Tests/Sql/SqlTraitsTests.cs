using Dcp.Server.Sql;

namespace Dcp.Tests.Sql;

public sealed class SqlTraitsTests
{
    [Theory]
    [InlineData("select 1", true)]
    [InlineData("  SELECT 1;\n", true)]
    [InlineData("(select 1)", true)]
    [InlineData("-- a comment\n/* and one */ insert into t values (1)", true)]
    [InlineData("update t set a = 1 /* trace=1 */", true)]
    [InlineData("delete from t", true)]
    [InlineData("merge into t using s on true when matched then delete", true)]
    [InlineData("upsert into t values (1)", true)]
    [InlineData("with a as (select 1) select * from a", true)]
    [InlineData("table t", true)]
    [InlineData("values(1)", true)]
    [InlineData("", false)]
    [InlineData("select", true)]
    [InlineData("selects 1", false)]
    [InlineData("update t set a = 1; update t set a = 2", false)]
    [InlineData("select ';'", true)]
    [InlineData("begin", false)]
    [InlineData("commit", false)]
    [InlineData("call p()", false)]
    [InlineData("do $$ begin commit; end $$", false)]
    [InlineData("copy t from stdin", false)]
    [InlineData("vacuum", false)]
    [InlineData("explain analyze update t set a = 1", false)]
    [InlineData("/* open", false)]
    [InlineData("/* one /* within */ */ select 1", true)]
    [InlineData("/* one /* within */ select 1", false)]
    [InlineData("-- only a comment", false)]
    public void Only_a_single_DML_statement_is_retryable(string sql, bool isRetryable) =>
        Assert.Equal(isRetryable, TestSchema.Analyze(sql).HasAny(SqlTraits.Dml));

    [Theory]
    [InlineData("select nextval('s'), setval('t', 1)", "Ordinary, Dml, Query, RequiresPrimary, UsesSequence")]
    [InlineData(
        "select pg_advisory_xact_lock(1)",
        "Ordinary, Dml, Query, RequiresPrimary, UsesAdvisoryLock, WaitsForAdvisoryLock"
    )]
    [InlineData("select pg_advisory_unlock(1)", "Ordinary, Dml, Query, RequiresPrimary, UsesAdvisoryLock")]
    [InlineData("call p()", "CallsRoutine")]
    public void A_statement_has_the_expected_traits(string sql, string traits) =>
        Assert.Equal(traits, TestSchema.Analyze(sql).Traits.ToString());
}
