using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Isolation;

/// <summary>Session state that is too large for dcp to read pins its client.</summary>
public sealed class LargeStateTests(PostgresFixture postgres)
{
    private const string ShowTenant = "select length(coalesce(current_setting('app.tenant', true), ''))";

    [Theory]
    [InlineData("prepare p as select 1 /* LONG */")]
    [InlineData("prepare p as select 1; select length('LONG')")]
    [InlineData("begin; prepare p as select length('LONG'); rollback")]
    [InlineData("prepare p as select length('LONG')»")]
    [InlineData("set app.tenant = 'LONG'")]
    [InlineData("select length(set_config('app.tenant', repeat('x', 1100000), false))")]
    [InlineData("select length(set_config('app.tenant', repeat('x', 1100000), false))»")]
    [InlineData("do $$ begin execute 'prepare p as select 1 -- ' || repeat('x', 1100000); end $$")]
    public Task State_above_one_megabyte_stays_with_its_client(string sql) =>
        Scenario.AssertLikeDirectAsync(
            postgres.Server,
            $"""
            a: set app.tenant = 'a'
            a: {sql.Replace("LONG", new string('x', 1_100_000), StringComparison.Ordinal)}
            b: {ShowTenant}
            b: execute p
            a: {ShowTenant}
            a: execute p
            a disconnects
            b: {ShowTenant}
            c: {ShowTenant}
            c: prepare p as select 2
            """,
            poolSize: 2
        );
}
