using System.Net;
using Dcp.Server.Cluster;
using Dcp.Server.Cluster.Protocol;
using Dcp.Server.Cluster.SharedLimits;
using Dcp.Tests.Simulation;
using Dcp.Tests.Simulation.Scripted;

namespace Dcp.Tests.Cluster.SharedLimits;

/// <summary>A node asks for every slot that counts against its share. Here it is guaranteed 3 of 12.</summary>
public sealed class LocalDemandTests
{
    [Theory]
    [InlineData("max_db_connections", "database", 4)]
    [InlineData("max_host_connections", "host", 4)]
    [InlineData("default_pool_size", "pool", 3)]
    public async Task The_connection_for_listeners_is_demand_under_each_limit_that_counts_it(
        string limit,
        string budget,
        int expected
    )
    {
        await using var world = Start(limit, "app = host=10.0.0.1");
        Assert.Null(world.Login().Execute("listen news").Error);

        BeginTransactions(world, 3);

        Assert.Equal(expected, GetDemand(world, budget));
    }

    [Fact]
    public async Task The_slot_that_a_host_keeps_for_an_idle_database_is_demand()
    {
        await using var world = Start("max_host_connections", "app = host=10.0.0.1\nother = host=10.0.0.1");

        BeginTransactions(world, 3);

        Assert.Equal(4, GetDemand(world, "host"));
    }

    [Fact]
    public async Task Reads_on_a_standby_are_demand_of_their_database()
    {
        await using var world = Start("max_db_connections", $"app = {ReadRoutingWorld.Hosts} reads=statement");
        ScriptedDatabase standby = new(world.Network, new IPEndPoint(IPAddress.Parse("10.0.0.2"), 5432));
        ReadRoutingWorld.SetRole(world.Database, isStandby: false, timeline: 1);
        ReadRoutingWorld.SetRole(standby, isStandby: true, timeline: 1);
        world.AdvanceSeconds(5);
        var client = ReadRoutingWorld.Login(world);

        ReadRoutingWorld.ExecuteAndWait(world, client, "begin read only");
        ReadRoutingWorld.ExecuteAndWait(world, client, ReadRoutingWorld.ReadSql);

        Assert.Equal((0, 1), ReadRoutingWorld.CountExecuted(world, standby, "values"));
        Assert.Equal(1, GetDemand(world, "database"));
    }

    [Theory]
    [InlineData("max_db_connections", false)]
    [InlineData("max_db_connections", true)]
    [InlineData("default_pool_size", false)]
    [InlineData("default_pool_size", true)]
    public async Task A_pool_that_replaces_another_gets_its_share_when_the_old_servers_are_closed(
        string limit,
        bool isRemovalReported
    )
    {
        var options = CreateOptions($"default_pool_size = 20\n{limit}", "app = host=10.0.0.1");
        await using var world = World.Start(options);
        LocalDemand demand = new(world.Pools.Registry, world.Pools, world.Network.Clock);
        Queue<GroupMessage> messages = [];
        BudgetLedger ledger = new(nodeCount: 1, messages.Enqueue);
        ledger.OnConnected(1);
        ledger.OnMembershipChanged([new GroupMember(1, 100)]);
        ledger.SetQuorate(true);

        // The old server keeps its slot until its login has ended.
        world.Database.LoginDelay = TimeSpan.FromSeconds(2);
        world.BeginLogin();
        world.Database.LoginDelay = TimeSpan.Zero;
        Report();

        Assert.Null(world.Reload(CreateOptions(limit, "other = host=10.0.0.1")));
        world.AdvanceSeconds(0.2);
        if (isRemovalReported)
            Report();
        Assert.Null(world.Reload(options));
        BeginTransactions(world, 8);
        Report();
        Assert.Equal(3, world.PoolStats().ActiveCount);

        world.AdvanceSeconds(3);
        Report();
        Assert.Equal(8, world.PoolStats().ActiveCount);

        void Report()
        {
            demand.Report(ledger);
            while (messages.TryDequeue(out var message))
                ledger.Receive(1, message);
            world.AdvanceSeconds(0.2);
        }
    }

    private static World Start(string limit, string entries) => World.Start(CreateOptions(limit, entries));

    private static WorldOptions CreateOptions(string limit, string entries) =>
        new()
        {
            Settings = $"{limit} = 12\nlimit_scope = cluster",
            Databases = $"{entries}\n[cluster]\nname = test\nnode a = 10.0.1.1\nnode b = 10.0.1.2",
        };

    private static void BeginTransactions(World world, int count)
    {
        for (var i = 0; i < count; i++)
            world.Login().SendQuery("begin; echo held");
        world.AdvanceSeconds(0.1);
    }

    private static int GetDemand(World world, string budget)
    {
        BudgetLedger ledger = new(2, _ => { });
        new LocalDemand(world.Pools.Registry, world.Pools, TimeProvider.System).Report(ledger);
        return ledger
            .Accounts.Single(account => account.Name.StartsWith(budget, StringComparison.Ordinal))
            .Local!.Demand;
    }
}
