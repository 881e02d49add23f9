using System.Net;
using Dcp.Tests.Simulation.Scripted;
using Dcp.Wire;

namespace Dcp.Tests.Simulation.Freshness;

/// <summary>Servers that are older than a change in the database are replaced, and no client notices.</summary>
public sealed class OutdatedServerTests
{
    private static readonly Dictionary<string, Action<ScriptedSchema>> s_changes = new()
    {
        ["column type"] = schema => schema.Columns[1] = 20,
        ["defaults"] = schema => schema.LoginDefaults = "7",
        ["function"] = schema => schema.Functions = [new("f", "begin perform pg_advisory_lock(1); end")],
    };

    public static TheoryData<string> Changes => [.. s_changes.Keys];

    [Theory]
    [MemberData(nameof(Changes))]
    public async Task The_first_transaction_after_a_quiet_time_gets_a_new_server(string change)
    {
        await using var world = Start();
        var client = world.Login();
        var backend = client.Execute("pid").Row;

        s_changes[change](world.Database.Schema);
        world.AdvanceSeconds(10.1);

        Assert.NotEqual(backend, client.Execute("pid").Row);
        world.AssertClean();
    }

    [Theory]
    [InlineData("pool_mode = session")]
    [InlineData("")]
    public async Task Sessions_and_pinned_clients_keep_their_servers_and_the_next_client_does_not_get_one(string mode)
    {
        await using var world = Start(mode);
        var keeper = world.Login();
        keeper.Execute("create temp table t");
        var backend = keeper.Execute("pid").Row;
        Visit(world);

        world.Database.Schema.Columns[1] = 20;
        world.AdvanceSeconds(11);
        Visit(world);

        Assert.Equal(backend, keeper.Execute("pid").Row);
        keeper.Terminate();
        world.Run();
        Assert.NotEqual(backend, Visit(world));
        world.AssertClean();
    }

    [Fact]
    public async Task New_and_dropped_columns_cause_no_login_unless_a_name_returns_with_another_type()
    {
        await using var world = Start();
        var (client, columns) = (world.Login(), world.Database.Schema.Columns);

        Assert.Equal(0, CountLogins(() => columns[2] = 25));
        Assert.Equal(0, CountLogins(() => columns.Remove(2)));
        Assert.Equal(0, CountLogins(() => columns[2] = 25));
        Assert.Equal(0, CountLogins(() => columns.Remove(2)));
        Assert.Equal(2, CountLogins(() => columns[2] = 20));

        int CountLogins(Action change)
        {
            var before = world.Database.LoginCount;
            change();
            world.AdvanceSeconds(11);
            client.Execute("pid");
            return world.Database.LoginCount - before;
        }
    }

    [Fact]
    public async Task Columns_that_would_crowd_out_the_catalog_are_not_copied_and_still_replace_servers()
    {
        await using var world = Start();
        world.Pools.Memory.Limit = 16 << 20;
        for (var column = 2; column < 5_000; column++)
            world.Database.Schema.Columns[column] = 23;
        var client = world.Login();
        var backend = client.Execute("pid").Row;
        Assert.InRange(world.Pools.Memory.CatalogBytes, 1, 100_000);

        world.Database.Schema.Columns[4_999] = 20;
        world.AdvanceSeconds(11);

        Assert.NotEqual(backend, client.Execute("pid").Row);
        world.AssertClean();
    }

    [Fact]
    public async Task The_copies_of_many_databases_share_one_bound()
    {
        await using var world = World.Start(new WorldOptions { Databases = "* = host=10.0.0.1" });
        world.Pools.Memory.Limit = 16 << 20;
        world.Database.Schema.Functions = [new("f", "begin return 1; end")];
        for (var column = 0; column < 3_000; column++)
            world.Database.Schema.Columns[column] = 23;

        for (var i = 0; i < 80; i++)
        {
            var client = world.Login(database: $"tenant{i}");
            Assert.Equal("x", client.Execute("echo x").Row);
            client.Terminate();
        }

        Assert.InRange(world.Pools.Memory.CatalogBytes, 3_000 * 48, 1 << 20);
        world.AssertClean();
    }

    [Fact]
    public async Task A_server_stays_until_a_login_succeeds()
    {
        await using var world = Start();
        var client = world.Login();
        var backend = client.Execute("pid").Row;
        world.Database.LoginError = ErrorFields.Fatal(SqlState.InvalidAuthorization, "not permitted to log in");

        world.Database.Schema.Columns[1] = 20;
        world.AdvanceSeconds(11);
        Assert.Equal(backend, client.Execute("pid").Row);

        world.Database.LoginError = null;
        world.AdvanceSeconds(11);
        Assert.NotEqual(backend, client.Execute("pid").Row);
        world.AssertClean();
    }

    [Fact]
    public async Task A_long_migration_through_dcp_replaces_the_server_at_once_and_then_rarely()
    {
        await using var world = Start();
        var client = world.Login();
        List<string> backends = [client.Execute("pid").Row];

        for (var second = 0; second < 20; second++)
        {
            world.AdvanceSeconds(1);
            world.Database.Schema.Columns[1]++;
            client.Execute("alter table t");
            backends.Add(client.Execute("pid").Row);
        }

        Assert.NotEqual(backends[0], backends[1]);
        Assert.Equal(4, backends.Distinct().Count());
    }

    [Theory]
    [InlineData(1100, true)]
    [InlineData(900, false)]
    public async Task Only_a_busy_database_is_checked_after_a_second(int transactionCount, bool isChecked)
    {
        await using var world = Start();
        var client = world.Login();
        var backend = client.Execute("pid").Row;
        world.Database.Schema.Columns[1] = 20;

        for (var i = 0; i < transactionCount; i++)
            client.Execute("echo 1");
        world.AdvanceSeconds(1.1);
        client.Execute("echo 1");

        Assert.Equal(isChecked, client.Execute("pid").Row != backend);
    }

    [Fact]
    public async Task Clients_that_end_a_quiet_time_together_all_wait_for_one_check()
    {
        await using var world = Start();
        world.OccupyServers(3);
        SimClient[] clients = [world.Login(), world.Login(), world.Login()];
        var oldBackends = world.Database.Backends.Select(backend => $"{backend.ProcessId}").ToHashSet();
        (world.Database.Schema.Columns[1], world.Database.Schema.LoadDuration) = (20, TimeSpan.FromSeconds(0.1));
        world.AdvanceSeconds(11);
        world.Database.Queries.Clear();

        Array.ForEach(clients, client => client.SendQuery("pid"));
        world.AdvanceSeconds(2);

        Assert.All(clients, client => Assert.DoesNotContain(client.ReadResponse().Row, oldBackends));
        Assert.Single(world.Database.Queries, sql => sql.Contains("hashint8", StringComparison.Ordinal));
        world.AssertClean();
    }

    [Fact]
    public async Task Hosts_behind_one_address_may_differ()
    {
        await using var world = Start("server_round_robin = 1\ndefault_pool_size = 4");
        ScriptedDatabase other = new(world.Network, new IPEndPoint(IPAddress.Parse("10.0.0.2"), 5432));
        (other.Schema.Columns[1], other.Schema.LoginDefaults) = (20, "7");
        var loginCount = 0;
        world.Database.Route = () => ++loginCount % 2 == 0 ? other : world.Database;
        world.OccupyServers(4);
        var client = world.Login();

        for (var second = 0; second < 60; second++)
        {
            world.AdvanceSeconds(1);
            client.Execute("pid");
        }

        Assert.Equal(4, loginCount);
    }

    [Fact]
    public async Task PgBouncer_s_defaults_send_no_check()
    {
        await using var world = Start("defaults = pgbouncer");
        var client = world.Login();
        var backend = client.Execute("pid").Row;

        world.Database.Schema.Columns[1] = 20;
        world.AdvanceSeconds(11);

        Assert.Equal((backend, 0), (client.Execute("pid").Row, world.Database.Schema.OriginQueryCount));
    }

    private static World Start(string settings = "")
    {
        var world = World.Start(settings);
        world.Database.Schema.Functions = [new("f", "begin return 1; end")];
        world.Database.Schema.Columns[1] = 23;
        return world;
    }

    /// <summary>Returns the backend of a client that comes and goes.</summary>
    private static string Visit(World world)
    {
        var client = world.Login();
        var backend = client.Execute("pid").Row;
        client.Terminate();
        world.Run();
        return backend;
    }
}
