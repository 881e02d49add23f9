using Dcp.Tests.Config;
using Dcp.Wire;

namespace Dcp.Tests.Simulation;

/// <summary>Limits on the number of clients, and on their requests.</summary>
public sealed class ClientLimitTests
{
    [Fact]
    public async Task Max_db_client_connections_rejects_further_clients_until_one_has_left()
    {
        await using var world = World.Start(
            new WorldOptions { Databases = "app = host=10.0.0.1 max_db_client_connections=2\nother = host=10.0.0.1" }
        );
        var first = world.Login();
        world.Login("bob");

        var rejected = world.BeginLogin("carol");
        Assert.Equal(
            ("53300", "client connections exceeded (max_db_client_connections)"),
            (rejected.FatalError?.SqlState, rejected.FatalError?.Message)
        );
        world.Login("carol", "other");
        first.Terminate();
        world.Run();
        Assert.Equal("well", world.Login("carol").Execute("echo well").Row);
        world.AssertClean();
    }

    [Fact]
    public async Task A_rejected_client_gets_no_pool()
    {
        await using var world = World.Start(
            new WorldOptions { Databases = "app = host=10.0.0.1 max_db_client_connections=1" }
        );
        world.Login();

        var rejected = world.BeginLogin("carol");

        Assert.Equal(("53300", false), (rejected.FatalError?.SqlState, rejected.IsLoggedIn));
        Assert.Equal("alice", Assert.Single(world.Pools.All).User.Name);
        world.AssertClean();
    }

    [Theory]
    [InlineData("identity=certificate", "application_name", "28000")]
    [InlineData("", "app.user", "08P01")]
    public async Task A_client_that_lacks_its_identity_or_chooses_it_gets_no_pool(
        string keys,
        string parameter,
        string sqlState
    )
    {
        using TempFolder folder = new();
        var keyFile = folder.Write("identity.key", new string('a', 64));
        await using var world = World.Start(
            new WorldOptions
            {
                Databases = $"app = host=10.0.0.1 identity_setting=app.user identity_key_file={keyFile} {keys}",
            }
        );

        var rejected = world.BeginLogin("alice", "app", (parameter, "bob"));

        Assert.Equal((sqlState, false), (rejected.FatalError?.SqlState, rejected.IsLoggedIn));
        Assert.Empty(world.Pools.All);
    }

    [Fact]
    public async Task A_user_s_max_user_client_connections_overrides_the_global_one()
    {
        await using var world = World.Start(
            new WorldOptions
            {
                Settings = "max_user_client_connections = 1",
                UserEntries = "bob = max_user_client_connections=2",
            }
        );
        world.Login();
        Assert.Contains(
            "max_user_client_connections",
            world.BeginLogin("alice", "other").FatalError!.Message,
            StringComparison.Ordinal
        );
        world.Login("bob");
        world.Login("bob", "other");
        Assert.Equal("53300", world.BeginLogin("bob").FatalError?.SqlState);
        world.AssertClean();
    }

    [Fact]
    public async Task Clients_with_a_failed_login_are_not_counted()
    {
        await using var world = World.Start("max_user_client_connections = 1\nauth_type = md5");
        world.Database.LoginError = ErrorFields.Fatal(SqlState.InvalidCatalogName, "no such thing");
        Assert.Equal("3D000", world.BeginLogin().FatalError?.SqlState);

        Assert.Equal(0, world.Pooler.Host.Registry.CountClients("alice"));
        world.AssertClean();
    }

    [Fact]
    public async Task With_ignore_startup_parameters_set_unlisted_untracked_parameters_are_rejected()
    {
        await using var world = World.Start(
            "ignore_startup_parameters = extra_float_digits\ntrack_extra_parameters = search_path"
        );
        world.Login("alice", "app", ("extra_float_digits", "2"), ("search_path", "a"), ("DateStyle", "ISO"));

        Assert.Equal(
            "unsupported startup parameter: work_mem",
            world.BeginLogin("alice", "app", ("work_mem", "1MB")).FatalError?.Message
        );
        Assert.Equal(
            "unsupported startup parameter in options: work_mem",
            world.BeginLogin("alice", "app", ("options", "-c work_mem=1MB")).FatalError?.Message
        );
        world.AssertClean();
    }

    [Fact]
    public async Task Ignore_startup_parameters_options_drops_unknown_options()
    {
        await using var world = World.Start("ignore_startup_parameters = options");

        Assert.Equal("well", world.Login("alice", "app", ("options", "-c work_mem=1MB")).Execute("echo well").Row);
        world.AssertClean();
    }

    [Fact]
    public async Task A_client_gets_one_notice_for_each_wait_longer_than_query_wait_notify()
    {
        await using var world = World.Start("default_pool_size = 1\nquery_wait_notify = 2");
        var (busy, waiting) = (world.Login(), world.Login());
        for (var i = 0; i < 2; i++)
        {
            busy.SendQuery("sleep 6000");
            world.Run();
            waiting.SendQuery("echo at last");
            world.AdvanceSeconds(7);
            Assert.Equal("slept", busy.ReadResponse().Row);
            var response = waiting.ReadResponse();
            Assert.Equal("at last", response.Row);
            Assert.Single(response.Notices);
        }

        world.AssertClean();
    }

    [Fact]
    public async Task Transaction_timeout_counts_the_whole_transaction_and_nothing_before_it()
    {
        await using var world = World.Start("transaction_timeout = 5\npool_mode = session");
        var client = world.Login();
        client.Execute("echo warm");
        world.AdvanceSeconds(60);
        client.Execute("begin");
        world.AdvanceSeconds(4);
        Assert.Equal("busy", client.Execute("echo busy").Row);
        world.AdvanceSeconds(1.5);

        Assert.Equal(("25P04", "transaction timeout"), (client.FatalError?.SqlState, client.FatalError?.Message));
        world.AssertClean();
    }

    [Theory]
    [InlineData("transaction", "sleep 60000")]
    [InlineData("transaction", "begin; sleep 60000; commit")]
    [InlineData("session", "sleep 60000")]
    [InlineData("session", "begin; sleep 60000; commit")]
    public async Task Transaction_timeout_ends_a_transaction_sent_as_a_single_request(string mode, string sql)
    {
        await using var world = World.Start(
            new WorldOptions { Settings = $"pool_mode = {mode}", UserEntries = "bob = transaction_timeout=5" }
        );
        SimClient[] clients = [world.Login("bob"), world.Login("bob")];
        foreach (var client in clients)
            client.Execute("echo warm");
        world.AdvanceSeconds(60);
        clients[0].SendQuery(sql);
        clients[1].SendExtended(sql.Split(';').First(part => part.Contains("sleep", StringComparison.Ordinal)).Trim());
        world.AdvanceSeconds(4.5);
        Assert.All(clients, client => Assert.False(client.IsClosed));
        world.AdvanceSeconds(1);

        Assert.All(clients, client => Assert.Equal("08007", client.FatalError?.SqlState));
        Assert.Empty(world.Database.Backends);
        world.AssertClean();
    }

    [Fact]
    public async Task Transaction_timeout_frees_the_server_of_a_client_that_does_not_read()
    {
        await using var world = World.Start("transaction_timeout = 5\ndefault_pool_size = 1");
        var (nonReader, other) = (world.Login(), world.Login());
        nonReader.PauseReading();
        nonReader.SendQuery("rows 1 8000000");
        world.AdvanceSeconds(1);
        other.SendQuery("echo mine");
        world.AdvanceSeconds(5);

        Assert.Equal("mine", other.ReadResponse().Row);
        nonReader.Abort();
        world.AssertClean();
    }

    [Fact]
    public async Task Server_fast_close_ends_idle_sessions_whose_server_is_to_be_closed()
    {
        await using var world = World.Start("pool_mode = session\nserver_fast_close = 1");
        var (idle, busy) = (world.Login(), world.Login());
        idle.Execute("echo warm");
        busy.Execute("begin");
        world.Pools.All.Single().CloseAll("database configuration changed");
        world.AdvanceSeconds(1);

        Assert.Equal("database configuration changed", idle.FatalError?.Message);
        Assert.Equal("COMMIT", busy.Execute("commit").Tag);
        world.AdvanceSeconds(1);
        Assert.Equal("57P01", busy.FatalError?.SqlState);
        world.AssertClean();
    }

    [Fact]
    public async Task A_server_that_was_idle_for_long_is_checked_before_a_client_gets_it()
    {
        await using var world = World.Start(
            "server_check_delay = 10\nserver_check_query = fail 57000\ndefault_pool_size = 1"
        );
        var client = world.Login();
        client.Execute("echo warm");
        world.AdvanceSeconds(5);
        Assert.Equal("young", client.Execute("echo young").Row);
        Assert.Equal(1, world.Database.LoginCount);
        world.AdvanceSeconds(11);
        Assert.Equal(1, world.PoolStats().NeedsCheckCount);

        Assert.Equal("anew", client.Execute("echo anew").Row);
        Assert.Equal(2, world.Database.LoginCount);
        world.AssertClean();
    }

    [Fact]
    public async Task Unused_pools_and_fallback_databases_are_removed()
    {
        await using var world = World.Start(
            new WorldOptions
            {
                Databases = "* = host=10.0.0.1",
                Settings = "pool_idle_timeout = 5\nserver_idle_timeout = 5\nautodb_idle_timeout = 60",
            }
        );
        var client = world.Login();
        client.Execute("echo warm");
        client.Terminate();
        world.AdvanceSeconds(15);
        Assert.Empty(world.Pools.All);
        Assert.Single(world.Pooler.Host.Registry.Databases);
        world.AdvanceSeconds(65);
        Assert.Empty(world.Pooler.Host.Registry.Databases);

        Assert.Equal("well", world.Login().Execute("echo well").Row);
        world.AssertClean();
    }

    [Fact]
    public async Task A_replication_client_s_dedicated_server_counts_against_the_pool_size()
    {
        await using var world = World.Start("default_pool_size = 1");
        var regularClient = world.Login();
        regularClient.Execute("echo warm");
        var first = world.Login("alice", "app", ("replication", "database"));
        Assert.Equal("streaming", first.Execute("echo streaming").Row);
        Assert.Equal(1, world.Database.PeakSessions);
        var second = world.BeginLogin("alice", "app", ("replication", "database"));
        world.AdvanceSeconds(1);
        Assert.False(second.IsLoggedIn);

        first.Terminate();
        world.Run();
        Assert.True(second.IsLoggedIn);
        second.Terminate();
        world.Run();
        Assert.Equal("well", regularClient.Execute("echo well").Row);
        Assert.Equal(1, world.Database.PeakSessions);
        world.AssertClean();
    }

    [Fact]
    public async Task A_rejected_replication_login_is_reported_as_login_failed()
    {
        await using var world = World.Start();
        world.Database.LoginError = ErrorFields.Fatal(
            "42501",
            "must be superuser or replication role to start walsender"
        );

        var rejection = world.BeginLogin("alice", "app", ("replication", "yes")).FatalError;
        Assert.Equal(
            ("login failed", "must be superuser or replication role to start walsender"),
            (rejection?.Message, rejection?.Detail)
        );
        Assert.Contains(world.Log.Lines, line =>
            line.Contains("server login failed: FATAL must be", StringComparison.Ordinal)
        );
        world.AssertClean();
    }
}
