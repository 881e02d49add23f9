using System.Globalization;
using Dcp.Server.PoolSizing;

namespace Dcp.Tests.Simulation;

/// <summary>A pool with an automatic size (pool_size = auto).</summary>
[Trait("Category", "Long")]
public sealed class AutoSizedPoolTests
{
    private const string AutoSizeSettings = "default_pool_size = auto\nauto_pool_size_max = 60";

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task The_pool_grows_while_throughput_rises_and_never_exceeds_its_limit(int reactors)
    {
        await using var world = World.Start(new WorldOptions { ReactorCount = reactors, Settings = AutoSizeSettings });
        SimClient[] clients = [.. Enumerable.Range(0, 50).Select(_ => world.Login())];
        foreach (var client in clients)
            client.SendQuery("sleep 100");
        var peakSize = 0;
        for (var i = 0; i < 3000; i++)
        {
            world.AdvanceSeconds(0.02);
            ResendQueries(clients);
            var pool = world.Pools.All[0];
            Assert.InRange(pool.Snapshot().InUseCount, 0, pool.AutoSizer!.MaxOpen);
            peakSize = Math.Max(peakSize, pool.Size);
        }

        Assert.InRange(peakSize, 45, 60);
        Assert.Contains(world.Log.Lines, line => line.Contains("pool size 8 -> 16 (growing", StringComparison.Ordinal));
        world.AdvanceSeconds(1);
        foreach (var client in clients)
            client.ReadResponse();
        world.AssertClean();
    }

    /// <summary>The simulated database's throughput falls as concurrency rises.</summary>
    [Fact]
    public async Task A_smaller_size_keeps_servers_idle_and_does_not_close_them()
    {
        await using var world = World.Start(AutoSizeSettings);
        SimClient[] clients = [.. Enumerable.Range(0, 40).Select(_ => world.Login())];
        var loginsAtHalfTime = 0;
        foreach (var client in clients)
            client.SendQuery("sleep 50");
        for (var i = 0; i < 6000; i++)
        {
            world.AdvanceSeconds(0.02);
            ResendQueries(clients, () =>
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"sleep {2 * world.PoolStats().InUseCount * world.PoolStats().InUseCount}"
                )
            );
            if (i == 3000)
                loginsAtHalfTime = world.Database.LoginCount;
        }

        var pool = world.Pools.All[0];
        Assert.InRange(pool.Size, 2, 10);
        Assert.InRange(world.Database.LoginCount - loginsAtHalfTime, 0, 12);
        world.AdvanceSeconds(5);
        foreach (var client in clients)
            client.ReadResponse();
        world.AssertClean();
    }

    [Fact]
    public async Task Waiting_clients_get_a_surplus_idle_server_when_an_active_one_is_closed()
    {
        await using var world = World.Start("default_pool_size = auto\nauto_pool_size_min = 1\nauto_pool_size_max = 1");
        var (first, second) = (world.Login(), world.Login());
        first.SendQuery("sleep 100");
        world.Run();
        second.SendQuery("echo after");
        world.Run();
        Assert.Equal((1, 1), (world.PoolStats().ActiveCount, world.PoolStats().WaitingCount));

        first.Abort();
        world.AdvanceSeconds(1);

        Assert.Equal("after", second.ReadResponse().Row);
        world.AssertClean();
    }

    [Fact]
    public async Task A_reload_keeps_the_learned_size_and_applies_new_bounds()
    {
        await using var world = World.Start(AutoSizeSettings);
        SimClient[] clients = [.. Enumerable.Range(0, 50).Select(_ => world.Login())];
        foreach (var client in clients)
            client.SendQuery("sleep 100");
        for (var i = 0; i < 1000; i++)
        {
            world.AdvanceSeconds(0.02);
            ResendQueries(clients);
        }

        var pool = world.Pools.All[0];
        var learnedSize = pool.AutoSizer!.Controller.CenterSize;
        Assert.True(learnedSize > 20);
        world.Reload(new WorldOptions { Settings = AutoSizeSettings + "\nserver_idle_timeout = 77" });
        Assert.Equal(learnedSize, pool.AutoSizer!.Controller.CenterSize);

        world.Reload(new WorldOptions { Settings = "default_pool_size = auto\nauto_pool_size_max = 10" });
        world.AdvanceSeconds(1);
        Assert.InRange(pool.Size, 2, 10);
        Assert.NotEqual(SizePhase.Growing, pool.AutoSizer!.Controller.Phase);

        world.Reload(new WorldOptions { Settings = "default_pool_size = 4" });
        world.AdvanceSeconds(1);
        Assert.Null(pool.AutoSizer);
        Assert.Equal(4, pool.Size);
        Assert.InRange(world.Database.Backends.Count, 0, 4);
        foreach (var client in clients)
        {
            while (client.ResponseCount > 0)
                client.ReadResponse();
        }

        world.AdvanceSeconds(30);
        world.AssertClean();
    }

    private static void ResendQueries(SimClient[] clients, Func<string>? getSql = null)
    {
        foreach (var client in clients)
        {
            if (client.ResponseCount == 0)
                continue;
            client.ReadResponse();
            client.SendQuery(getSql?.Invoke() ?? "sleep 100");
        }
    }
}
