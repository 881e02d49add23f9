using Dcp.SystemTests.Isolation;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Pooler;

public sealed class TwoPhaseCommitTests
{
    [Fact]
    public async Task Clients_that_wait_for_a_prepared_transaction_do_not_block_its_commit()
    {
        await using var server = await PostgresServer.StartAsync(
            new() { Settings = new Dictionary<string, string> { ["max_prepared_transactions"] = "8" } }
        );
        await using var admin = await server.ConnectAsync("app", Users.Admin);
        await admin.ExecuteAsync("create table stock as select 0 as sold");
        await using var pooler = await DcpProcess.StartAsync(
            PoolerConfig.For(server, ("default_pool_size", 2), ("pinned_overflow", 0))
        );

        await Task.WhenAll(Enumerable.Range(0, 8).Select(SellAsync));

        Assert.Equal("80", await admin.ScalarAsync("select sold from stock"));

        async Task SellAsync(int id)
        {
            using var client = await RawClient.LogInAsync(pooler.Port, "app", Users.Admin);
            for (var i = 0; i < 10; i++)
            {
                Assert.Empty(await client.QueryAsync("begin; update stock set sold = sold + 1"));
                Assert.Empty(await client.QueryAsync($"prepare transaction '{id}'"));
                Assert.Empty(await client.QueryAsync($"commit prepared '{id}'"));
            }
        }
    }
}
