namespace Dcp.Tests.Admin;

public sealed class ClusterBroadcastTests
{
    [Theory]
    [InlineData("PAUSE app CLUSTER", "the configuration has no [cluster] section")]
    [InlineData("SHOW POOLS CLUSTER", "SHOW does not support CLUSTER")]
    [InlineData("SHUTDOWN WAIT_FOR_CLIENTS CLUSTER", "SHUTDOWN does not support CLUSTER")]
    public async Task Commands_that_cannot_run_on_all_nodes_return_an_error(string command, string message)
    {
        await using var harness = await PoolerHarness.StartAsync();
        Assert.Equal(message, harness.Connect().Query(command).Error!.Message);
    }

    [Fact]
    public async Task Without_a_cluster_there_are_no_nodes_and_no_budgets()
    {
        await using var harness = await PoolerHarness.StartAsync();
        var console = harness.Connect();
        Assert.Empty(console.Query("SHOW NODES").Rows);
        Assert.Empty(console.Query("SHOW BUDGET").Rows);
    }
}
