using System.Net;
using Dcp.Net;
using Dcp.Tests.Admin;
using Dcp.Tests.Config;

namespace Dcp.Tests.Simulation;

/// <summary>Entries of [databases] with addresses of their own (<c>listen</c>).</summary>
public sealed class EntryListenTests
{
    private const string DatabaseEntries =
        "app = host=10.0.0.1\napp_ro = host=10.0.0.1 dbname=app listen=*:5001\n"
        + "other = host=10.0.0.1\nother_ro = host=10.0.0.1 dbname=other listen=*:5001,10.0.0.9:5002";

    [Theory]
    [InlineData(6432, "app", "app")]
    [InlineData(6432, "app_ro", "app_ro")]
    [InlineData(5001, "app", "app_ro")]
    [InlineData(5001, "app_ro", "app_ro")]
    [InlineData(5001, "other", "other_ro")]
    [InlineData(5002, "other", "other_ro")]
    public async Task The_address_chooses_the_entry_of_a_database(int port, string requestedDatabase, string entry)
    {
        await using var world = Start(DatabaseEntries);
        world.PoolerEndPoint = EndPointAt(port);
        Assert.Equal("well", world.Login("alice", requestedDatabase).Execute("echo well").Row);
        Assert.Equal(entry, Assert.Single(world.Pools.All).Database.Name);
        world.AssertClean();
    }

    [Theory]
    [InlineData("*_ro = host=10.0.0.1 listen=*:5001", 5001, "app", "app_ro", "app")]
    [InlineData("*_ro = host=10.0.0.1 listen=*:5001", 5001, "app_ro", "app_ro", "app")]
    [InlineData("*_ro = host=10.0.0.1 listen=*:5001", 6432, "app_ro", "app_ro", "app")]
    [InlineData("*_ro = host=10.0.0.1 dbname=all listen=*:5001", 5001, "app", "app_ro", "all")]
    [InlineData("* = host=10.0.0.1 listen=*:5001", 5001, "app", "app", "app")]
    public async Task A_wildcard_entry_can_have_its_own_addresses(
        string entries,
        int port,
        string requestedDatabase,
        string entry,
        string database
    )
    {
        await using var world = Start(entries);
        world.PoolerEndPoint = EndPointAt(port);
        world.Login("alice", requestedDatabase);
        var resolvedDatabase = Assert.Single(world.Pools.All).Database;
        Assert.Equal((entry, database), (resolvedDatabase.Name, resolvedDatabase.Config.DbName));
        world.AssertClean();
    }

    [Fact]
    public async Task Databases_without_an_entry_at_the_address_are_rejected_there()
    {
        await using var world = Start("app = host=10.0.0.1\nother_ro = host=10.0.0.1 dbname=other listen=*:5001");
        world.PoolerEndPoint = EndPointAt(5001);
        var error = world.BeginLogin("alice", "app").FatalError!;
        Assert.Equal(("3D000", "no such database at this address: app"), (error.SqlState, error.Message));
        world.AssertClean();
    }

    [Fact]
    public async Task The_console_and_cancel_requests_work_at_every_address()
    {
        await using var world = Start(DatabaseEntries, "admin_users = alice");
        var mainEndPoint = world.PoolerEndPoint;
        world.PoolerEndPoint = EndPointAt(5001);
        Assert.NotNull(world.Login("alice", "pgbouncer").Execute("show version").Row);
        var client = world.Login("bob");
        world.PoolerEndPoint = mainEndPoint;
        var other = world.Login("bob");

        client.SendQuery("sleep 60000");
        other.SendQuery("sleep 60000");
        world.Run();
        world.Cancel(client);
        world.PoolerEndPoint = EndPointAt(5001);
        world.Cancel(other);
        world.Run();
        Assert.Equal(("57014", "57014"), (client.ReadResponse().SqlState, other.ReadResponse().SqlState));
        world.AssertClean();
    }

    [Fact]
    public async Task HBA_rules_match_the_entry_and_PROXY_headers_work_at_its_address()
    {
        using TempFolder folder = new();
        var hbaPath = folder.Write("hba.conf", "host app_ro all 203.0.113.7/32 trust\nhost all all all reject");
        await using var world = Start(
            DatabaseEntries,
            $"auth_type = hba\nauth_hba_file = {hbaPath}\naccept_proxy_from = 10.0.0.0/24"
        );
        world.PoolerEndPoint = EndPointAt(5001);
        Assert.True(LogIn("app").IsLoggedIn);
        Assert.Equal("login rejected", LogIn("other").FatalError?.Message);
        world.AssertClean();

        SimClient LogIn(string database)
        {
            var client = world.Connect();
            client.SendBytes("PROXY TCP4 203.0.113.7 198.51.100.1 4711 5001\r\n"u8);
            client.LogIn("alice", database, World.Password);
            world.Run();
            return client;
        }
    }

    [Fact]
    public async Task Show_addresses_maps_database_names_to_entries()
    {
        await using var harness = await PoolerHarness.StartAsync(
            "[databases]\napp_ro = host=10.0.0.1 user=app dbname=app listen=10.0.0.9:5001\n"
                + "*_ro = host=10.0.0.1 listen=*:5002"
        );
        Assert.Equal(
            [
                ["*:5002", "*", "*_ro", "1"],
                ["*:5002", "*_ro", "*_ro", "1"],
                ["10.0.0.9:5001", "app", "app_ro", "1"],
                ["10.0.0.9:5001", "app_ro", "app_ro", "1"],
            ],
            harness.Connect().Query("SHOW ADDRESSES").Rows
        );
    }

    [Fact]
    public async Task A_reload_adds_moves_and_removes_addresses_and_no_client_notices()
    {
        await using var world = Start("app = host=10.0.0.1");
        world.PoolerEndPoint = EndPointAt(5001);
        Assert.Null(world.TryConnect());

        Reload(world, "app_ro = host=10.0.0.1 dbname=app listen=*:5001");
        var first = world.Login();
        Assert.Equal("app_ro", world.Pools.All.Single(pool => pool.ClientCount == 1).Database.Name);

        // The listener stays the same.
        Reload(world, "app_ro = host=10.0.0.1 dbname=app\napp_report = host=10.0.0.1 dbname=app listen=*:5001");
        var second = world.Login();
        Assert.Equal(1, world.Pools.All.Single(pool => pool.Database.Name == "app_report").ClientCount);
        Assert.Single(world.Log.Lines, line => line.Contains("listening on 0.0.0.0:5001", StringComparison.Ordinal));

        Reload(world, "app_ro = host=10.0.0.1 dbname=app\napp_report = host=10.0.0.1 dbname=app listen=*:5002");
        Assert.Null(world.TryConnect());
        world.PoolerEndPoint = EndPointAt(5002);
        var third = world.Login();
        Assert.All([first, second, third], client => Assert.Equal("well", client.Execute("echo well").Row));
        world.AssertClean();
    }

    [Fact]
    public async Task An_address_in_use_is_logged_and_bound_once_it_is_free()
    {
        await using var world = Start("app = host=10.0.0.1");
        var blockingListener = world.Network.Listen(new IPEndPoint(IPAddress.Any, 5001), ListenSettings.Default, _ =>
        { });

        Reload(world, "app_ro = host=10.0.0.1 dbname=app listen=0.0.0.0:5001");
        Assert.Contains(world.Log.Lines, line =>
            line.Contains("database \"app_ro\" cannot listen on 0.0.0.0:5001: ", StringComparison.Ordinal)
        );
        Assert.Equal("well", world.Login().Execute("echo well").Row);

        await blockingListener.UnbindAsync();
        for (var i = 0; i < 6000 && !world.Pooler.ListensOn(new("0.0.0.0", 5001)); i++)
        {
            // The listeners are opened again on a real thread, outside the simulation.
            world.AdvanceSeconds(1);
            await Task.Delay(10, TestContext.Current.CancellationToken);
        }

        world.PoolerEndPoint = EndPointAt(5001);
        Assert.Equal("well", world.Login().Execute("echo well").Row);
        world.AssertClean();
    }

    [Fact]
    public async Task Clients_that_had_to_wait_before_their_login_get_the_entry_of_their_address()
    {
        await using var world = Start(DatabaseEntries);
        world.PoolerEndPoint = EndPointAt(5002);
        var host = world.Pooler.Host;
        host.DrainingAddresses.Begin(world.PoolerEndPoint.Address);
        var client = world.BeginLogin("alice", "other");
        Assert.False(client.IsLoggedIn);

        host.DrainingAddresses.Cancel(world.PoolerEndPoint.Address);
        host.AcceptHeldConnections();
        world.Run();
        Assert.True(client.IsLoggedIn);
        Assert.Equal("other_ro", Assert.Single(world.Pools.All).Database.Name);
        world.AssertClean();
    }

    private static IPEndPoint EndPointAt(int port) => new(IPAddress.Parse("10.0.0.9"), port);

    private static World Start(string databases, string settings = "") =>
        World.Start(new WorldOptions { Databases = databases, Settings = settings });

    private static void Reload(World world, string extraEntries) =>
        Assert.Null(world.Reload(new WorldOptions { Databases = $"app = host=10.0.0.1\n{extraEntries}" }));
}
