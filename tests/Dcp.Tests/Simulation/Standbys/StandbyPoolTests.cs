using System.Net;
using Dcp.Server.Targets;
using Dcp.Tests.Simulation.Overload;
using Dcp.Tests.Simulation.Scripted;

namespace Dcp.Tests.Simulation;

/// <summary>The pools for reads on standbys, after changes of hosts and settings.</summary>
public sealed class StandbyPoolTests
{
    [Fact]
    public async Task A_standby_that_is_replaced_leaves_no_pool_behind()
    {
        await using var world = Start("10.0.0.1,10.0.0.2");
        AddStandby(world, "10.0.0.2");
        AddStandby(world, "10.0.0.3");
        ReadOnStandby(world);
        Assert.Equal(["app", "app@10.0.0.2"], GetPoolNames(world));

        Assert.Null(world.Reload(CreateOptions("10.0.0.1,10.0.0.3")));
        ReadOnStandby(world);
        Assert.Equal(["app", "app@10.0.0.3"], GetPoolNames(world));
        world.AssertClean();
    }

    [Fact]
    public async Task A_limit_that_a_reload_sets_counts_the_servers_on_standbys_too()
    {
        await using var world = Start("10.0.0.1,10.0.0.2");
        AddStandby(world, "10.0.0.2");
        ReadOnStandby(world);
        Assert.Null(world.Reload(CreateOptions("10.0.0.1,10.0.0.2", "max_host_connections = 4")));

        var hostLimit = Assert.Single(world.Pooler.Host.Registry.HostLimits.All);
        Assert.Equal(2, hostLimit.TotalLimit.Count);
        world.AssertClean();
        Assert.Equal(0, hostLimit.TotalLimit.Count);
    }

    [Theory]
    [InlineData("max_db_connections = 8")]
    [InlineData("max_host_connections = 8\nhost_guaranteed = 0")]
    public async Task Reads_on_a_standby_get_their_share_next_to_a_busy_writer(string limit)
    {
        await using var world = Start("10.0.0.1,10.0.0.2");
        AddStandby(world, "10.0.0.2");
        Assert.Null(world.Reload(CreateOptions("10.0.0.1,10.0.0.2", $"default_pool_size = 8\n{limit}")));
        ReadOnStandby(world);
        var writes = new Jobs(world, 1) { User = "bob", Timeouts = [100] }.StartWorkers(16, 15);
        world.AdvanceSeconds(7);
        string[] read = ["begin read only", "sleep 50", "commit"];
        var reads = new Jobs(world, 2) { Statements = read, Timeouts = [100] }.StartWorkers(16, 8);
        world.AdvanceSeconds(7);

        Assert.Equal(
            (4, 4),
            (world.PoolStats(user: "bob").Servers.Count, world.PoolStats("app@10.0.0.2").Servers.Count)
        );
        world.AdvanceSeconds(2);
        OrderTests.AssertDone(world, writes, reads);
    }

    [Fact]
    public async Task Server_check_delay_is_restored_after_an_outage_of_the_primary()
    {
        await using var world = Start("10.0.0.1,10.0.0.2");
        AddStandby(world, "10.0.0.2");
        ReadOnStandby(world);
        var pool = world.Pools.All.First(pool => pool.Database.Name == "app");
        var originalDelay = pool.Settings.ServerCheckDelay;
        world.Database.Stop();
        world.AdvanceSeconds(30);
        Assert.Equal(TimeSpan.Zero, pool.Settings.ServerCheckDelay);

        world.Database.Start();
        world.AdvanceSeconds(30);
        Assert.Equal(originalDelay, pool.Settings.ServerCheckDelay);
        world.AssertClean();
    }

    [Fact]
    public async Task A_standby_that_was_too_far_behind_is_used_again_when_a_reload_takes_the_limit_away()
    {
        await using var world = Start("10.0.0.1,10.0.0.2");
        AddStandby(world, "10.0.0.2");
        ReadOnStandby(world);
        world.Login();
        world.Database.Schema.Wal = new WalPosition(false, 200, 1);
        world.AdvanceSeconds(30);
        Assert.Equal(1, world.Log.Count("server app/10.0.0.2 is too far behind the primary"));

        var options = new WorldOptions { Databases = "app = host=10.0.0.1,10.0.0.2 target_session_attrs=standby" };
        Assert.Null(world.Reload(options));
        world.AdvanceSeconds(1);
        var client = world.BeginLogin("bob");
        world.AdvanceSeconds(1);
        Assert.True(client.IsLoggedIn);
        world.AssertClean();
    }

    private static WorldOptions CreateOptions(string hosts, string settings = "") =>
        new()
        {
            Databases = $"app = host={hosts} check_user=alice reads=declared check=tcp inter=1s",
            Settings = settings,
        };

    private static World Start(string hosts)
    {
        var world = World.Start(CreateOptions(hosts));
        SetRole(world.Database, isStandby: false);
        return world;
    }

    private static void AddStandby(World world, string address) =>
        SetRole(new ScriptedDatabase(world.Network, new IPEndPoint(IPAddress.Parse(address), 5432)), isStandby: true);

    private static void SetRole(ScriptedDatabase database, bool isStandby)
    {
        database.ChecksTransactionOwners = false;
        database.Defaults[TargetRole.HotStandbyParameter] = isStandby ? "on" : "off";
        database.Defaults[TargetRole.DefaultReadOnlyParameter] = "off";
        database.Schema.Wal = new WalPosition(isStandby, 100, 1);
    }

    private static void ReadOnStandby(World world)
    {
        world.AdvanceSeconds(10);
        var client = world.Login();
        world.AdvanceSeconds(1);
        Assert.Null(client.Execute("echo ready").Error);
        world.AdvanceSeconds(1);
        Assert.Null(client.Execute("begin read only").Error);
        Assert.Null(client.Execute("commit").Error);
        client.Terminate();
        world.Run();
    }

    private static string[] GetPoolNames(World world) =>
        [.. world.Pools.All.Select(pool => pool.Database.Name).Order()];
}
