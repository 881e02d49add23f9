namespace Dcp.Tests.Admin;

public sealed class ClusterBroadcastTests
{
    [Fact]
    public async Task Without_a_cluster_there_are_no_nodes_and_no_budgets()
    {
        await using var harness = await PoolerHarness.StartAsync();
        var console = harness.Connect();
        Assert.Empty(console.Query("SHOW NODES").Rows);
        Assert.Empty(console.Query("SHOW BUDGET").Rows);
    }
}
