using Dcp.SystemTests.Support;
using Dcp.SystemTests.Wire;

namespace Dcp.SystemTests.Isolation;

/// <summary>The effect of a Bind does not depend on its length, or on how its bytes arrive.</summary>
public sealed class SplitMessageTests(PostgresFixture postgres)
{
    [Fact]
    public async Task A_long_or_split_set_config_is_tracked_and_does_not_pin_its_client()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var pooler = await DcpProcess.StartAsync(
            PoolerConfig.For(postgres.Server, ("default_pool_size", 1), ("query_wait_timeout", 10))
        );
        using var client = await RawClient.LogInAsync(pooler.Port, database, Users.Trust);
        using var other = await RawClient.LogInAsync(pooler.Port, database, Users.Trust);
        const string read = "select length(coalesce(current_setting('app.claims', true), ''))";
        foreach (
            var (length, name, isLocal) in from isLocal in (bool[])[true, false]
            from length in (int[])[10, 20_000, 300_000]
            from name in (string[])["", $"set{length}{isLocal}"]
            select (length, name, isLocal)
        )
        {
            var set = Request.Create(
                "set",
                1,
                Send.Parse(name, "select length(set_config($1, $2, $3))"),
                Send.Bind(name, "app.claims", new string('x', length), $"{isLocal}"),
                Send.Execute,
                Send.Sync
            );
            await client.QueryAsync("begin");
            Assert.Equal([$"{length}"], await client.QueryAsync(set with { SplitPoints = [set.Bytes.Length - 25] }));
            await client.QueryAsync("commit");

            Assert.Equal(["0"], await other.QueryAsync(read));
            Assert.Equal([isLocal ? "0" : $"{length}"], await client.QueryAsync(read));
        }
    }
}
