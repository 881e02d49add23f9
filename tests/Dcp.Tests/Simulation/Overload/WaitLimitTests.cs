namespace Dcp.Tests.Simulation.Overload;

/// <summary>The time limits of a client that waits for a server.</summary>
public sealed class WaitLimitTests
{
    [Theory]
    [InlineData(0.05)]
    [InlineData(0.5)]
    [InlineData(1.25)]
    public async Task Query_wait_timeout_ends_the_connection_on_time(double limit)
    {
        await using var world = World.Start($"default_pool_size = 1\nquery_wait_timeout = {limit}");
        var (holder, client) = (world.Login(), world.Login());
        holder.Query("sleep 10");
        client.Query("echo short wait");
        world.AdvanceSeconds(0.02);
        holder.Query("begin");
        client.Query("echo never");
        world.AdvanceSeconds(limit - 0.001);
        Assert.Null(client.Fatal);
        world.AdvanceSeconds(0.002);

        Assert.Equal(("query_wait_timeout", true), (client.Fatal?.Message, client.IsClosed));
        world.AssertClean();
    }
}
