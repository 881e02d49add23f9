using Dcp.SystemTests.Support;
using Dcp.SystemTests.Wire;

namespace Dcp.SystemTests.Isolation;

/// <summary>The effect of a Bind does not depend on its length, or on how its bytes arrive.</summary>
public sealed class SplitMessageTests(PostgresFixture postgres)
{
    [Fact]
    public async Task A_listening_client_gets_a_response_wherever_its_Bind_is_split()
    {
        await using var pooler = await DcpProcess.StartAsync(
            PoolerConfig.For(postgres.Server, ("default_pool_size", 1))
        );
        using var client = await RawClient.LogInAsync(pooler.Port, "app", Users.Trust);
        Assert.Empty(await client.QueryAsync("listen split_bind"));
        Assert.Empty(
            await client.QueryAsync(Request.Create("prepare", 1, Send.Parse("statement", "select 1"), Send.Sync))
        );
        var executeRequest = Request.Create("execute", 1, Send.Bind("statement"), Send.Execute, Send.Sync);
        foreach (var sql in (string[])["begin", "commit"])
        {
            Assert.Empty(await client.QueryAsync(sql));
            for (var offset = 1; offset < executeRequest.Bytes.Length; offset++)
                Assert.Equal(["1"], await client.QueryAsync(executeRequest with { SplitPoints = [offset] }));
        }
    }

    [Fact]
    public async Task A_long_or_split_set_config_is_tracked_and_does_not_pin_its_client()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var pooler = await DcpProcess.StartAsync(
            PoolerConfig.For(postgres.Server, ("default_pool_size", 1), ("query_wait_timeout", 10))
        );
        using var client = await RawClient.LogInAsync(pooler.Port, database, Users.Trust);
        using var otherClient = await RawClient.LogInAsync(pooler.Port, database, Users.Trust);
        const string readSql = "select length(coalesce(current_setting('app.claims', true), ''))";
        foreach (
            var (length, name, isLocal, isSplit) in from isLocal in (bool[])[true, false]
            from length in (int[])[10, 20_000, 300_000]
            from isSplit in (bool[])[false, true]
            from name in (string[])["", $"set{length}{isLocal}{isSplit}"]
            select (length, name, isLocal, isSplit)
        )
        {
            var setRequest = Request.Create(
                "set",
                1,
                Send.Parse(name, "select length(set_config($1, $2, $3))"),
                Send.Bind(name, "app.claims", new string('x', length), $"{isLocal}"),
                Send.Execute,
                Send.Sync
            );
            await client.QueryAsync("begin");
            Assert.Equal(
                [$"{length}"],
                await client.QueryAsync(setRequest with { SplitPoints = isSplit ? [setRequest.Bytes.Length - 25] : [] })
            );
            await client.QueryAsync("commit");

            Assert.Equal(["0"], await otherClient.QueryAsync(readSql));
            Assert.Equal([isLocal ? "0" : $"{length}"], await client.QueryAsync(readSql));
        }
    }
}
