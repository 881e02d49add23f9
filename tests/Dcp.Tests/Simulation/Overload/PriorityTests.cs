namespace Dcp.Tests.Simulation.Overload;

/// <summary>Applications that compete for servers. Four servers can answer 80 statements of 50 ms a second.</summary>
public sealed class PriorityTests
{
    [Theory]
    [InlineData(1, 1, "")]
    [InlineData(4, 1, "application_name_add_host = 1")]
    [InlineData(1, 100, "queue_timeout = 0.5")]
    public async Task An_application_that_floods_a_pool_does_not_starve_the_others(
        int reactors,
        double timeout,
        string settings
    )
    {
        await using var world = OrderTests.Start(reactors, settings: settings);
        var floodJobs = new Jobs(world, 1) { ApplicationName = "flood", Timeouts = [timeout] }.StartArrivals(800, 8);
        var lightJobs = new Jobs(world, 2) { ApplicationName = "calm", Timeouts = [timeout] }.StartArrivals(20, 8);
        var startedAt = lightJobs.Now;
        world.AdvanceSeconds(10);

        Assert.Equal(0, lightJobs.FailuresSince(startedAt + 2.5));
        Assert.InRange(floodJobs.SuccessesSince(startedAt + 2), 0.9 * 6 * 60, 8 * 80);
        OrderTests.AssertDone(world, floodJobs, lightJobs);
    }

    [Fact]
    public async Task A_background_priority_user_is_rejected_first_in_a_shared_pool()
    {
        await using var world = World.Start(
            new WorldOptions
            {
                Databases = "app = host=10.0.0.1 user=dave",
                UserEntries = "bob = quality_of_service=background",
                Settings = "default_pool_size = 4\nmax_client_conn = 1000\nqueue_timeout = 0.5",
            }
        );
        var reports = new Jobs(world, 1) { User = "bob" }.StartArrivals(200, 10);
        var shop = new Jobs(world, 2).StartArrivals(55, 10);
        var startedAt = shop.Now;
        world.AdvanceSeconds(12);

        Assert.InRange(shop.FailuresSince(startedAt + 2), 0, shop.StartedCount / 100);
        Assert.InRange(reports.SuccessesSince(startedAt + 2), 8 * 15, 8 * 40);
        OrderTests.AssertDone(world, reports, shop);
    }

    [Theory]
    [InlineData("max_host_connections = 6\nhost_guaranteed = 0")]
    [InlineData("max_db_connections = 6")]
    public async Task A_background_priority_pool_keeps_one_server_while_another_needs_the_rest(string limitSettings)
    {
        await using var world = World.Start(
            new WorldOptions
            {
                UserEntries = "bob = quality_of_service=background",
                Settings = $"default_pool_size = 10\n{limitSettings}",
            }
        );
        var reports = new Jobs(world, 1) { User = "bob", Timeouts = [100] }.StartWorkers(10, 25);
        world.AdvanceSeconds(2);
        Assert.Equal(6, world.PoolStats(user: "bob").Servers.Count);

        var shop = new Jobs(world, 2) { Timeouts = [100] }.StartWorkers(10, 10);
        world.AdvanceSeconds(2);
        var loginsBefore = world.Database.LoginCount;
        world.AdvanceSeconds(7);
        Assert.Equal((5, 1), (world.PoolStats().Servers.Count, world.PoolStats(user: "bob").Servers.Count));
        Assert.Equal(loginsBefore, world.Database.LoginCount);

        world.AdvanceSeconds(12);
        Assert.Equal(6, world.PoolStats(user: "bob").Servers.Count);
        world.AdvanceSeconds(5);
        OrderTests.AssertDone(world, reports, shop);
    }
}
