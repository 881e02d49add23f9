namespace Dcp.Tests.Simulation.Notifications;

/// <summary>A client that already listens adds and removes channels on the shared connection alone.</summary>
public sealed class ManyChannelsTests
{
    [Theory]
    [InlineData("listen \"user:{0}\"", false)]
    [InlineData("LISTEN room{0}; -- cable", false)]
    [InlineData("listen \"user:{0}\"", true)]
    public async Task Each_LISTEN_is_one_statement_even_in_a_full_pool(string sql, bool isExtended)
    {
        await using var world = World.Start("default_pool_size = 1");
        var listener = Listen(world);
        world.Login().Execute("begin");
        var before = world.Database.ExecutedStatements.Count;
        for (var i = 0; i < 300; i++)
        {
            var text = sql.Replace("{0}", $"{i}", StringComparison.Ordinal);
            Assert.Equal("LISTEN", (isExtended ? listener.ExecuteExtended(text) : listener.Execute(text)).Tag);
        }

        Assert.Equal(300, world.Database.ExecutedStatements.Count - before);
        Assert.Equal(301, world.Database.Backends.Max(backend => backend.Channels.Count) - 1);
        world.AssertClean();
    }

    [Fact]
    public async Task Notifications_on_their_way_belong_to_the_time_before_the_statement()
    {
        await using var world = World.Start();
        var (listener, other, sender) = (Listen(world), Listen(world), world.Login());
        other.Execute("listen b1");
        world.Database.NotificationDelay = () => TimeSpan.FromSeconds(1);

        sender.Execute("notify b1, 'before'");
        listener.Execute("listen b1");
        sender.Execute("notify b1, 'between'");
        Assert.Equal("UNLISTEN", listener.Execute("unlisten b1").Tag);
        sender.Execute("notify b1, 'after'");
        world.AdvanceSeconds(2);

        Assert.Equal(["between"], listener.Notifications.Select(one => one.Payload));
        Assert.Equal(3, other.Notifications.Count);
        world.AssertClean();
    }

    [Fact]
    public async Task A_LISTEN_on_a_distant_host_does_not_wait_for_later_ones()
    {
        await using var world = World.Start(new WorldOptions { Databases = "app = host=10.0.1.1" });
        _ = new DistantLink(world, "10.0.1.1", "10.0.0.1", 80);
        world.BeginLogin();
        world.AdvanceSeconds(10);
        SimClient[] listeners = [.. Enumerable.Range(0, 20).Select(_ => world.Login())];
        foreach (var listener in listeners)
        {
            listener.SendQuery("listen a");
            world.AdvanceSeconds(3);
            Assert.Equal("LISTEN", listener.ReadResponse().Tag);
        }

        foreach (var listener in listeners)
        {
            listener.SendQuery("listen b1");
            world.AdvanceSeconds(0.05);
        }

        Assert.All(listeners.Take(15), listener => Assert.Equal("LISTEN", listener.ReadResponse().Tag));
        world.AdvanceSeconds(1);
        world.AssertClean();
    }

    [Theory]
    [InlineData("listen select")]
    [InlineData("listen \"\"")]
    [InlineData("listen a1.b1")]
    [InlineData("listen a1; listen b1")]
    [InlineData("listen \"é1\"")]
    [InlineData("listen a1 /* unfinished")]
    [InlineData("listen a123456789012345678901234567890123456789012345678901234567890123")]
    [InlineData("unlisten *")]
    public async Task A_statement_that_the_database_must_judge_waits_for_a_server(string sql)
    {
        await using var world = World.Start("default_pool_size = 1");
        var listener = Listen(world);
        world.Login().Execute("begin");
        listener.SendQuery(sql);
        world.Run();

        Assert.Equal(1, world.PoolStats().WaitingCount);
        listener.Abort();
        world.Run();
        world.AssertClean();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_end_of_either_connection_during_a_LISTEN_leaves_nothing_behind(bool isHubLost)
    {
        await using var world = World.Start();
        var listener = Listen(world);
        world.Database.SetStalled(true);
        listener.SendQuery("listen b1");
        world.Run();
        if (isHubLost)
            world.Database.Backends[^1].Kill(null);
        else
            listener.Abort();
        world.Run();
        world.Database.SetStalled(false);
        world.AdvanceSeconds(1);

        Assert.Equal(isHubLost ? "57P01" : null, listener.FatalError?.SqlState);
        world.AssertClean();
    }

    private static SimClient Listen(World world)
    {
        var client = world.Login();
        client.Execute("listen a");
        return client;
    }
}
