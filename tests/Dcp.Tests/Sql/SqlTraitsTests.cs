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
    [InlineData(
        "select nextval('s'), setval('t', 1)",
        "Ordinary, Dml, Query, RequiresPrimary, CalledCodeWrites, CallsVolatile"
    )]
    [InlineData(
        "select pg_advisory_xact_lock(1)",
        "Ordinary, Dml, Query, RequiresPrimary, UsesAdvisoryLock, WaitsForAdvisoryLock"
    )]
    [InlineData("select pg_advisory_unlock(1)", "Ordinary, Dml, Query, RequiresPrimary, UsesAdvisoryLock")]
    [InlineData("call p()", "CallsRoutine, CommitsByItself")]
    [InlineData("savepoint a", "Ordinary, UsesSavepoint")]
    [InlineData("release a", "Ordinary, UsesSavepoint, CommitsByItself")]
    [InlineData("show timezone", "Ordinary")]
    [InlineData("show commit timestamp", "Ordinary, CommitsByItself")]
    [InlineData("begin; savepoint a; set transaction priority high", "UsesSavepoint")]
    public void A_statement_has_the_expected_traits(string sql, string traits) =>
        Assert.Equal(traits, TestSchema.Analyze(sql).Traits.ToString());

    [Theory]
    [InlineData("select b from [update t set b = 1 returning b]", true)]
    [InlineData("select b from [ DELETE FROM t returning b]", true)]
    [InlineData("select b from [upsert into t values (1) returning b]", true)]
    [InlineData("select b from [insert into t values (1) returning b]", true)]
    [InlineData("select b from [/* a */update t set b = 1 returning b]", true)]
    [InlineData("select b from [with a as (select 1) update t set b = 1 returning b]", true)]
    [InlineData("select * from [explain analyze delete from t]", true)]
    [InlineData("select * from [select * from [update t set b = 1 returning b]]", true)]
    [InlineData("select a[i], array[1, 2] from t for update", false)]
    [InlineData("select * from [show tables]", false)]
    public void A_statement_in_square_brackets_may_write(string sql, bool mayWrite) =>
        Assert.Equal(mayWrite, TestSchema.Analyze(sql).HasAny(SqlTraits.UsesSequence));
}
