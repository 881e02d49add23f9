using Dcp.Wire;

namespace Dcp.Tests.Simulation;

/// <summary>Limits on the number of servers, and on their lifetime.</summary>
public sealed class LimitTests
{
    [Fact]
    public async Task Idle_servers_are_closed_at_server_lifetime()
    {
        await using var world = World.Start("server_lifetime = 10\nserver_idle_timeout = 0");
        var client = world.Login();
        Assert.Equal("young", client.Execute("echo young").Row);
        world.AdvanceSeconds(9);
        Assert.Single(world.PoolStats().Servers);
        world.AdvanceSeconds(2);

        Assert.Empty(world.PoolStats().Servers);
        Assert.Equal("well", client.Execute("echo well").Row);
        world.AssertClean();
    }

    [Fact]
    public async Task A_server_past_server_lifetime_is_closed_when_it_is_released()
    {
        await using var world = World.Start("server_lifetime = 10\ndefault_pool_size = 1");
        var client = world.Login();
        client.Execute("begin");
        world.AdvanceSeconds(20);
        Assert.Equal("still here", client.Execute("echo still here").Row);
        client.Execute("commit");

        Assert.Empty(world.PoolStats().Servers);
        world.AssertClean();
    }

    [Fact]
    public async Task With_a_server_lifetime_of_0_a_server_is_used_once()
    {
        await using var world = World.Start("server_lifetime = 0\ndefault_pool_size = 1");
        var (one, two) = (world.Login(), world.Login());
        one.SendQuery("pid");
        two.SendQuery("pid");
        world.Run();

        Assert.NotEqual(one.ReadResponse().Row, two.ReadResponse().Row);
        world.Run();
        Assert.Empty(world.PoolStats().Servers);
        world.AssertClean();
    }

    [Fact]
    public async Task Old_servers_are_replaced_one_after_another_and_not_all_at_once()
    {
        await using var world = World.Start("server_lifetime = 100\nserver_idle_timeout = 0\ndefault_pool_size = 10");
        SimClient[] clients = [.. Enumerable.Range(0, 10).Select(_ => world.Login())];
        foreach (var client in clients)
            client.SendQuery("sleep 10");
        world.AdvanceSeconds(99);
        Assert.Equal(10, world.PoolStats().NeedsCheckCount);
        world.AdvanceSeconds(25);

        Assert.InRange(world.PoolStats().NeedsCheckCount, 6, 9);
        world.AssertClean();
    }

    [Fact]
    public async Task Idle_servers_are_closed_after_server_idle_timeout_and_busy_ones_are_not()
    {
        await using var world = World.Start("server_idle_timeout = 5\ndefault_pool_size = 2");
        var (one, two) = (world.Login(), world.Login());
        one.SendQuery("sleep 10");
        two.SendQuery("sleep 10");
        world.AdvanceSeconds(1);
        Assert.Equal(2, world.PoolStats().IdleCount);
        for (var i = 0; i < 8; i++)
        {
            world.AdvanceSeconds(1);
            one.Execute("echo busy");
        }

        Assert.Single(world.PoolStats().Servers);
        world.AdvanceSeconds(6);
        Assert.Empty(world.PoolStats().Servers);
        world.AssertClean();
    }

    [Fact]
    public async Task Min_pool_size_is_kept_while_there_is_a_client()
    {
        await using var world = World.Start("min_pool_size = 3\ndefault_pool_size = 5\nserver_idle_timeout = 5");
        var client = world.Login();
        world.AdvanceSeconds(60);
        Assert.Equal(3, world.PoolStats().Servers.Count);
        world.Database.Backends[0].Kill(null);
        world.AdvanceSeconds(1);
        Assert.Equal(3, world.PoolStats().Servers.Count);

        client.Terminate();
        world.AdvanceSeconds(60);

        Assert.Empty(world.PoolStats().Servers);
        world.AssertClean();
    }

    [Fact]
    public async Task A_pool_with_a_forced_user_is_filled_before_a_client_comes()
    {
        await using var world = World.Start(
            new WorldOptions { Databases = "app = host=10.0.0.1 user=bob min_pool_size=2" }
        );
        world.AdvanceSeconds(1);

        Assert.Equal(2, world.Database.Backends.Count);
        Assert.All(world.Database.Backends, backend => Assert.Equal("bob", backend.UserName));
        Assert.Equal("well", world.Login().Execute("echo well").Row);
    }

    [Fact]
    [WholeRequests("The requests of different clients must arrive in order.")]
    public async Task The_reserve_is_used_after_a_long_wait_and_closed_by_the_idle_timeout()
    {
        await using var world = World.Start(
            "default_pool_size = 1\nreserve_pool_size = 1\nreserve_pool_timeout = 3\nserver_idle_timeout = 60"
        );
        var (one, two, three) = (world.Login(), world.Login(), world.Login());
        one.SendQuery("sleep 20000");
        world.Run();
        two.SendQuery("sleep 20000");
        three.SendQuery("echo three");
        world.AdvanceSeconds(2.9);
        Assert.Single(world.PoolStats().Servers);
        world.AdvanceSeconds(0.5);
        Assert.Equal(2, world.PoolStats().ActiveCount);
        world.AdvanceSeconds(10);
        Assert.Equal(2, world.Database.PeakSessions);
        Assert.Equal(0, three.ResponseCount);
        world.AdvanceSeconds(30);

        Assert.Equal("three", three.ReadResponse().Row);
        Assert.Equal(2, world.PoolStats().Servers.Count);
        three.SendQuery("echo again");
        world.AdvanceSeconds(50);
        Assert.Equal("again", three.ReadResponse().Row);
        Assert.Single(world.PoolStats().Servers);
        world.AssertClean();
    }

    [Fact]
    public async Task Max_db_connections_applies_across_a_database_s_pools_and_evicts_idle_servers()
    {
        await using var world = World.Start("max_db_connections = 2\ndefault_pool_size = 2");
        SimClient[] alices = [world.Login("alice"), world.Login("alice")];
        foreach (var alice in alices)
            alice.SendQuery("sleep 10");
        world.AdvanceSeconds(1);
        Assert.Equal(2, world.PoolStats("app", "alice").IdleCount);

        SimClient[] bobs = [world.Login("bob"), world.Login("bob")];
        foreach (var bob in bobs)
            bob.SendQuery("sleep 10");
        world.AdvanceSeconds(1);

        Assert.All(bobs, bob => Assert.Equal("slept", bob.ReadResponse().Row));
        Assert.Equal(2, world.Database.PeakSessions);
        // The limit does not affect another database.
        Assert.Equal("elsewhere", world.Login("alice", "other").Execute("echo elsewhere").Row);
        Assert.Equal(3, world.Database.PeakSessions);
        world.AssertClean();
    }

    [Fact]
    public async Task Under_max_db_connections_every_client_is_eventually_served()
    {
        await using var world = World.Start("max_db_connections = 2\ndefault_pool_size = 2");
        var clients = Enumerable
            .Range(0, 24)
            .Select(i =>
                world.Login(
                    i % 3 == 0 ? "alice"
                    : i % 3 == 1 ? "bob"
                    : "carol"
                )
            )
            .ToArray();
        foreach (var client in clients)
            client.SendQuery("sleep 100");
        world.AdvanceSeconds(30);

        Assert.All(clients, client => Assert.Equal("slept", client.ReadResponse().Row));
        Assert.Equal(2, world.Database.PeakSessions);
        world.AssertClean();
    }

    [Fact]
    public async Task Max_user_connections_applies_across_the_databases_of_a_user()
    {
        await using var world = World.Start("max_user_connections = 1");
        var (appClient, otherClient, bob) = (
            world.Login("alice", "app"),
            world.Login("alice", "other"),
            world.Login("bob", "app")
        );
        bob.Execute("echo bob");
        appClient.SendQuery("sleep 100");
        world.Run();
        otherClient.SendQuery("echo there");
        world.Run();
        Assert.Equal(0, otherClient.ResponseCount);
        world.AdvanceSeconds(1);

        Assert.Equal("slept", appClient.ReadResponse().Row);
        Assert.Equal("there", otherClient.ReadResponse().Row);
        Assert.Single(world.Database.Backends, backend => backend.UserName == "alice");
        Assert.Single(world.Database.Backends, backend => backend.UserName == "bob");
        world.AssertClean();
    }

    [Fact]
    public async Task A_per_entry_limit_of_0_falls_back_to_the_global_setting()
    {
        await using var world = World.Start(
            new WorldOptions
            {
                Settings = "max_db_connections = 1\nmax_user_connections = 1",
                Databases = "app = host=10.0.0.1 max_db_connections=0",
                UserEntries = "alice = max_user_connections=0",
            }
        );
        var (one, two) = (world.Login(), world.Login());
        one.SendQuery("sleep 100");
        two.SendQuery("sleep 100");
        world.AdvanceSeconds(1);

        Assert.Equal(1, world.Database.PeakSessions);
        Assert.All(world.Pooler.Host.Registry.Databases, database => Assert.Equal(1, database.ServerLimit.Max));
        Assert.All(world.Pooler.Host.Registry.Accounts, account => Assert.Equal(1, account.ServerLimit.Max));
        world.AssertClean();
    }

    [Fact]
    public async Task Pools_do_not_evict_each_other_to_reach_min_pool_size()
    {
        await using var world = World.Start("max_db_connections = 1\nmin_pool_size = 1\ndefault_pool_size = 1");
        var (alice, bob) = (world.Login("alice"), world.Login("bob"));
        alice.Execute("echo alice");
        bob.Execute("echo bob");
        var loginsBefore = world.Database.LoginCount;
        world.AdvanceSeconds(60);

        Assert.Equal(loginsBefore, world.Database.LoginCount);
        world.AssertClean();
    }

    [Fact]
    public async Task A_limit_only_evicts_servers_that_count_under_it()
    {
        await using var world = World.Start(
            new WorldOptions
            {
                Settings = "max_user_connections = 10",
                Databases = "app = host=10.0.0.1 max_db_connections=1\nother = host=10.0.0.1",
            }
        );
        var otherDatabaseClient = world.Login("alice", "other");
        otherDatabaseClient.Execute("echo warm");
        var bob = world.Login("bob", "app");
        var alice = world.Login("alice", "app");
        bob.SendQuery("sleep 5000");
        world.Run();
        alice.SendQuery("echo alice");
        world.AdvanceSeconds(3);
        Assert.Equal(1, world.PoolStats("other", "alice").IdleCount);
        world.AdvanceSeconds(3);

        Assert.Equal("alice", alice.ReadResponse().Row);
        Assert.Equal(1, world.PoolStats("other", "alice").IdleCount);
        world.AssertClean();
    }

    [Theory]
    [InlineData("max_db_connections", "bob", "app")]
    [InlineData("max_user_connections", "alice", "other")]
    public async Task The_log_names_the_limit_that_evicted_an_idle_server(string limit, string user, string database)
    {
        await using var world = World.Start(
            new WorldOptions { Settings = $"{limit} = 1", Databases = "app = host=10.0.0.1\nother = host=10.0.0.1" }
        );
        world.Login("alice", "app").Execute("echo warm");

        Assert.Equal("well", world.Login(user, database).Execute("echo well").Row);

        Assert.Contains(world.Log.Lines, line => line.Contains($"evicted for {limit}", StringComparison.Ordinal));
        world.AssertClean();
    }

    [Fact]
    public async Task Max_client_conn_rejects_with_53300_until_a_client_disconnects()
    {
        await using var world = World.Start("max_client_conn = 2");
        var (one, _, three) = (world.Login(), world.Login(), world.BeginLogin());
        Assert.Equal(SqlState.TooManyConnections, three.FatalError?.SqlState);

        one.Terminate();
        world.Run();

        Assert.Equal("well", world.Login().Execute("echo well").Row);
        world.AssertClean();
    }

    [Fact]
    public async Task Clients_that_only_claim_to_be_administrators_cannot_take_all_slots()
    {
        await using var world = World.Start("max_client_conn = 1\nauth_type = md5\nadmin_users = alice");
        world.Login("bob");
        var unauthenticatedClients = Enumerable.Range(0, 30).Select(_ => world.Connect()).ToArray();
        foreach (var client in unauthenticatedClients)
        {
            // The password never comes.
            client.SendBytes(MessageBytes.Startup("alice", "pgbouncer"));
            world.Run();
        }

        Assert.Equal(1 + Dcp.Server.Session.AdminLoginReserve.MaxPendingLogins, world.Pooler.Host.ClientCount);
        world.Login("alice", "pgbouncer");
        world.AssertClean();
    }
}
