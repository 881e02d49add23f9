using Dcp.Server.Config;
using Dcp.Server.Sql;

namespace Dcp.Tests.Sql;

public sealed class StateProbeSqlTests
{
    [Fact]
    public void The_probe_for_CockroachDB_does_not_query_channels()
    {
        Assert.Contains(
            "pg_listening_channels",
            StateProbeSql.Build(StateEffects.Listens, [], Dialect.PostgreSql),
            StringComparison.Ordinal
        );
        Assert.Equal("SELECT '','','' WHERE false", StateProbeSql.Build(StateEffects.Listens, [], Dialect.CockroachDb));
        Assert.DoesNotContain(
            "pg_listening_channels",
            StateProbeSql.Build(StateEffects.Listens | StateEffects.Settings, [], Dialect.CockroachDb),
            StringComparison.Ordinal
        );
    }
}
