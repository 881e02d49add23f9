using Dcp.Server.Config;
using Dcp.Server.Sql;

namespace Dcp.Tests.Sql;

public sealed class StateQuestionTests
{
    [Fact]
    public void CockroachDB_is_not_asked_for_channels()
    {
        Assert.Contains(
            "pg_listening_channels",
            StateQuestion.Of(StateEffects.Listens, [], Dialect.PostgreSql),
            StringComparison.Ordinal
        );
        Assert.Equal("SELECT '','','' WHERE false", StateQuestion.Of(StateEffects.Listens, [], Dialect.CockroachDb));
        Assert.DoesNotContain(
            "pg_listening_channels",
            StateQuestion.Of(StateEffects.Listens | StateEffects.Settings, [], Dialect.CockroachDb),
            StringComparison.Ordinal
        );
    }
}
