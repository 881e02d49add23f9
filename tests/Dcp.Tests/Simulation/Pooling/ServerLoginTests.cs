using System.Text;
using Dcp.Server.Pools;
using Dcp.Tests.Simulation.Scripted;
using Dcp.Wire;
using Dcp.Wire.Authentication;

namespace Dcp.Tests.Simulation;

/// <summary>Server logins, and the errors that clients get when they fail.</summary>
public sealed class ServerLoginTests
{
    [Theory]
    [InlineData(LoginMethod.Trust)]
    [InlineData(LoginMethod.Plain)]
    [InlineData(LoginMethod.Md5)]
    [InlineData(LoginMethod.ScramSha256)]
    public async Task A_server_logs_in_with_the_client_s_password(LoginMethod method)
    {
        await using var world = World.Start();
        world.Database.AuthMethod = method;
        world.Database.Secrets["alice"] = World.Password;

        Assert.Equal("in", world.Login().Execute("echo in").Row);
        world.AssertClean();
    }

    [Fact]
    public async Task A_SCRAM_secret_in_auth_file_works_for_client_and_server_logins()
    {
        var verifier = ScramVerifier.Create("open sesame"u8, 16);
        await using var world = World.Start(
            new WorldOptions
            {
                Settings = "auth_type = scram-sha-256",
                Userlist = new() { ["alice"] = verifier.ToString() },
            }
        );
        world.Database.AuthMethod = LoginMethod.ScramSha256;
        world.Database.Secrets["alice"] = verifier.ToString();

        Assert.Equal("in", world.Login().Execute("echo in").Row);
        world.AssertClean();
    }

    [Fact]
    public async Task A_client_gets_the_error_of_a_wrong_database_password()
    {
        await using var world = World.Start();
        world.Database.AuthMethod = LoginMethod.ScramSha256;
        world.Database.Secrets["alice"] = "another";
        var client = world.BeginLogin();

        Assert.Equal("28P01", client.FatalError?.SqlState);
        Assert.True(client.IsClosed);
        world.AssertClean();
    }

    [Fact]
    public async Task A_client_learns_that_its_database_rejected_the_password_of_dcp()
    {
        await using var world = World.Start();
        world.Database.AuthMethod = LoginMethod.ScramSha256;
        world.Database.Secrets["alice"] = World.Password;
        var client = world.Login();
        world.Database.Secrets["alice"] = "another";
        world.PoolStats().Pool.CloseAll("the test wants none");
        client.SendQuery("echo in");
        world.Run();

        Assert.Equal("28P01", client.FatalError?.SqlState);
        Assert.StartsWith("The database rejected dcp's password", client.FatalError?.Detail, StringComparison.Ordinal);
        world.AssertClean();
    }

    [Theory]
    [InlineData("28000", "role \"alice\" is not permitted to log in")]
    public async Task Clients_that_log_in_get_the_databases_login_error(string sqlState, string message)
    {
        await using var world = World.Start();
        world.Database.LoginError = ErrorFields.Fatal(sqlState, message);
        SimClient[] clients = [world.BeginLogin(), world.BeginLogin()];

        Assert.All(clients, client => Assert.Equal(sqlState, client.FatalError?.SqlState));
        Assert.All(clients, client => Assert.Contains(message, client.FatalError!.Message, StringComparison.Ordinal));
        Assert.Equal(1, world.Database.LoginCount);
        world.AssertClean();
    }

    [Theory]
    [InlineData("53300", "sorry, too many clients already")]
    [InlineData("57P03", "the database system is starting up")]
    public async Task A_transient_login_error_reaches_applications_only_after_server_login_retry(
        string sqlState,
        string message
    )
    {
        await using var world = World.Start("server_login_retry = 15");
        world.Database.LoginError = ErrorFields.Fatal(sqlState, message);
        var (psql, application) = (world.BeginLogin(parameters: ("application_name", "psql")), world.BeginLogin());
        world.AdvanceSeconds(0.5);
        Assert.Equal((sqlState, message), (psql.FatalError?.SqlState, psql.FatalError?.Message));
        world.AdvanceSeconds(14);
        Assert.False(application.IsClosed);
        world.AdvanceSeconds(1.5);
        Assert.Equal((sqlState, message), (application.FatalError?.SqlState, application.FatalError?.Message));

        var laterClient = world.BeginLogin();
        world.AdvanceSeconds(13);
        world.Database.LoginError = null;
        world.AdvanceSeconds(1.1);
        Assert.Equal("in", laterClient.Execute("echo in").Row);
        world.AssertClean();
    }

    [Theory]
    [InlineData(LoginBehaviour.Close)]
    [InlineData(LoginBehaviour.Garbage)]
    public async Task Clients_in_login_get_an_error_when_a_server_login_breaks_off(object behaviour)
    {
        await using var world = World.Start();
        world.Database.LoginBehaviour = (LoginBehaviour)behaviour;
        var client = world.BeginLogin();

        Assert.NotNull(client.FatalError);
        Assert.StartsWith("08", client.FatalError.SqlState, StringComparison.Ordinal);
        Assert.True(client.IsClosed);
        world.AssertClean();
    }

    [Fact]
    public async Task A_database_that_does_not_answer_is_given_up_after_server_connect_timeout()
    {
        await using var world = World.Start("server_connect_timeout = 5");
        world.Database.LoginBehaviour = LoginBehaviour.Silent;
        var client = world.BeginLogin();
        world.AdvanceSeconds(4.9);
        Assert.False(client.IsClosed);

        world.AdvanceSeconds(0.2);
        Assert.Empty(world.Database.Backends);
        world.Database.LoginBehaviour = LoginBehaviour.Normal;
        world.AdvanceSeconds(1);

        Assert.True(client.IsLoggedIn);
        world.AssertClean();
    }

    [Fact]
    public async Task Login_and_connect_query_share_one_server_connect_timeout()
    {
        await using var world = World.Start(
            new WorldOptions
            {
                Databases = "app = host=10.0.0.1 connect_query='sleep 3000'",
                Settings = "server_connect_timeout = 5",
            }
        );
        world.Database.LoginDelay = TimeSpan.FromSeconds(3);
        world.BeginLogin();
        world.AdvanceSeconds(4.9);
        Assert.Single(world.Database.Backends);
        world.AdvanceSeconds(0.2);
        Assert.Empty(world.Database.Backends);

        world.Database.LoginDelay = TimeSpan.Zero;
        world.AdvanceSeconds(1);
        var client = world.BeginLogin();
        world.AdvanceSeconds(5);
        Assert.True(client.IsLoggedIn);
        world.AssertClean();
    }

    [Fact]
    public async Task A_server_connect_timeout_of_0_disables_the_timeout()
    {
        await using var world = World.Start(
            "server_connect_timeout = 0\nclient_login_timeout = 0\nquery_wait_timeout = 0"
        );
        world.Database.LoginDelay = TimeSpan.FromMinutes(5);
        var client = world.BeginLogin();
        world.Advance(TimeSpan.FromMinutes(6));

        Assert.True(client.IsLoggedIn);
        world.AssertClean();
    }

    [Fact]
    public async Task Clients_in_login_wait_for_a_database_that_is_down()
    {
        await using var world = World.Start("query_wait_timeout = 30");
        world.Login().Terminate();
        world.Database.Stop();
        var (waitingClient, leavingClient) = (world.BeginLogin(), world.BeginLogin());
        world.AdvanceSeconds(9);
        Assert.False(waitingClient.IsClosed);
        leavingClient.Terminate();
        world.Database.Start();
        world.AdvanceSeconds(10);
        Assert.True(waitingClient.IsLoggedIn);

        world.Database.Stop();
        world.AdvanceSeconds(1);
        waitingClient.SendQuery("echo never");
        world.AdvanceSeconds(31);
        Assert.Equal("query_wait_timeout", waitingClient.FatalError?.Message);
        world.AssertClean();
    }

    [Fact]
    public async Task After_a_failed_login_clients_get_the_same_error_until_the_next_attempt()
    {
        await using var world = World.Start("server_login_retry = 15");
        world.Database.LoginError = ErrorFields.Fatal(SqlState.InvalidAuthorization, "not you");
        world.BeginLogin();
        Assert.Equal(1, world.Database.LoginCount);

        var second = world.BeginLogin();
        Assert.Equal(1, world.Database.LoginCount);
        Assert.Equal(SqlState.InvalidAuthorization, second.FatalError?.SqlState);
        Assert.Contains("server_login_retry", second.FatalError!.Message, StringComparison.Ordinal);

        world.Database.LoginError = null;
        world.AdvanceSeconds(15);
        Assert.Equal("in", world.Login().Execute("echo in").Row);
        world.AssertClean();
    }

    [Theory]
    [InlineData("")]
    [InlineData("min_pool_size = 1")]
    public async Task A_newly_created_database_is_usable_without_a_login_backoff(string settings)
    {
        await using var world = World.Start(settings);
        world.Database.LoginError = ErrorFields.Fatal(SqlState.InvalidCatalogName, "no such database");
        for (var i = 0; i < 5; i++)
        {
            var client = world.BeginLogin();
            Assert.Equal(("3D000", "no such database"), (client.FatalError?.SqlState, client.FatalError?.Message));
            world.AdvanceSeconds(1.5);
        }

        Assert.InRange(world.Database.LoginCount, 5, 10);
        world.Database.LoginError = null;
        Assert.Equal("in", world.Login().Execute("echo in").Row);
        world.AssertClean();
    }

    [Theory]
    [InlineData("query")]
    [InlineData("pgsql")]
    public async Task A_request_for_a_missing_database_does_not_mark_the_host_down(string checkKind)
    {
        await using var world = World.Start(
            new WorldOptions { Databases = $"* = host=10.0.0.1 check={checkKind} check_user=alice inter=1s fall=1" }
        );
        world.Database.Databases = ["app"];
        for (var i = 0; i < 3; i++)
        {
            Assert.Equal("3D000", world.BeginLogin("alice", "nowhere").FatalError?.SqlState);
            world.AdvanceSeconds(3);
        }

        Assert.Equal(0, world.Log.Count("is DOWN"));
        Assert.Equal("in", world.Login().Execute("echo in").Row);
        world.AssertClean();
    }

    [Fact]
    public async Task A_check_whose_user_has_no_password_reports_what_to_set()
    {
        await using var world = World.Start(
            new WorldOptions { Databases = "app = host=10.0.0.1 check=query check_user=guest inter=1s fall=1" }
        );
        world.Database.AuthMethod = LoginMethod.ScramSha256;
        world.AdvanceSeconds(3);
        Assert.Equal(0, world.Log.Count("is DOWN"));
        Assert.Equal(1, world.Log.Count("cannot notice a promotion"));
        Assert.Contains(
            "check_password",
            Assert.Single(world.Pooler.Log.Problems.Current).Remedy,
            StringComparison.Ordinal
        );
        world.AssertClean();
    }

    [Fact]
    public async Task In_a_long_outage_login_attempts_are_server_login_retry_apart()
    {
        await using var world = World.Start("server_login_retry = 15\nquery_wait_timeout = 0");
        var client = world.Login();
        world.Database.LoginError = ErrorFields.Fatal(SqlState.CannotConnectNow, "starting up");
        world.Pools.All.Single().CloseAll("test");
        client.SendQuery("echo patience");
        world.AdvanceSeconds(60);
        var loginsBefore = world.Database.LoginCount;
        world.AdvanceSeconds(150);

        Assert.InRange(world.Database.LoginCount - loginsBefore, 9, 11);
        world.Database.LoginError = null;
        world.AdvanceSeconds(16);
        Assert.Equal("patience", client.ReadResponse().Row);
        world.AssertClean();
    }

    [Fact]
    public async Task Waiting_clients_get_the_error_of_a_changed_password_when_no_server_is_left()
    {
        await using var world = World.Start();
        world.Database.AuthMethod = LoginMethod.Md5;
        world.Database.Secrets["alice"] = World.Password;
        var client = world.Login();
        world.Database.Secrets["alice"] = "changed";
        world.Pools.All.Single().CloseAll("test");
        client.SendQuery("echo no");
        world.Run();

        Assert.Equal("28P01", client.FatalError?.SqlState);
        world.AssertClean();
    }

    [Fact]
    public async Task The_reachable_one_of_several_hosts_is_used()
    {
        await using var world = World.Start(new WorldOptions { Databases = "app = host=10.0.0.7,10.0.0.1,10.0.0.8" });
        for (var i = 0; i < 4; i++)
        {
            Assert.Equal("in", world.Login().Execute("echo in").Row);
            world.Pools.All.Single().CloseAll("test");
            world.Run();
        }

        world.AssertClean();
    }

    [Fact]
    public async Task A_notice_right_after_the_server_login_is_harmless()
    {
        await using var world = World.Start();
        world.Database.LoginBehaviour = LoginBehaviour.Notice;

        Assert.Equal("in", world.Login().Execute("echo in").Row);
        Assert.Equal(1, world.Database.LoginCount);
        world.AssertClean();
    }

    [Fact]
    public async Task A_warning_at_the_login_is_logged_once_for_all_servers_of_the_user()
    {
        await using var world = World.Start();
        world.Database.LoginBehaviour = LoginBehaviour.Warning;
        var first = world.Login();
        first.Execute("begin");

        Assert.Equal("in", world.Login().Execute("echo in").Row);
        Assert.Equal(2, world.Database.LoginCount);
        Assert.Equal(1, world.Log.Count("notice from the database at login: WARNING password ends"));
        first.Execute("commit");
        world.AssertClean();
    }

    [Fact]
    public async Task An_unexpected_message_after_login_counts_as_a_failed_login_with_backoff()
    {
        await using var world = World.Start("server_login_retry = 15");
        world.Database.LoginBehaviour = LoginBehaviour.UnexpectedMessage;
        var client = world.BeginLogin();
        world.AdvanceSeconds(60);

        Assert.Equal("08006", client.FatalError?.SqlState);
        Assert.InRange(world.Database.LoginCount, 1, 12);
        world.AssertClean();
    }

    [Fact]
    public async Task A_server_that_is_closed_right_after_its_login_fails_no_client_login()
    {
        await using var world = World.Start();
        world.Database.LoginBehaviour = LoginBehaviour.TimedOut;
        var client = world.BeginLogin();
        world.Run();
        Assert.True(world.Database.LoginCount > 0);

        world.Database.LoginBehaviour = LoginBehaviour.Normal;
        world.AdvanceSeconds(20);

        Assert.Null(client.FatalError);
        Assert.Equal("fine", client.Execute("echo fine").Row);
        world.AssertClean();
    }

    [Fact]
    public async Task Logins_that_fail_together_count_as_one_failure()
    {
        await using var world = World.Start("server_login_retry = 15\ndefault_pool_size = 4");
        SimClient[] clients = [.. Enumerable.Range(0, 4).Select(_ => world.Login())];
        world.Database.Stop();
        world.Run();
        foreach (var client in clients)
            client.SendQuery("sleep 10");
        world.Run();
        world.Database.Start();
        world.Advance(TimeSpan.FromMilliseconds(250));

        Assert.All(clients, client => Assert.Equal("slept", client.ReadResponse().Row));
        world.AssertClean();
    }

    [Theory]
    [InlineData("echo ready", 0)]
    [InlineData("fail 42501", 1)]
    public async Task A_connect_query_is_run_on_each_new_server(string query, int failures)
    {
        await using var world = World.Start(
            new WorldOptions { Databases = $"app = host=10.0.0.1 connect_query='{query}'" }
        );

        Assert.Equal("in", world.Login().Execute("echo in").Row);

        Assert.Single(world.Database.GetExecuted(query));
        Assert.Equal(failures, world.Log.Count("connect_query failed"));
        world.AssertClean();
    }

    [Theory]
    [InlineData("SELECT 1", true)]
    [InlineData("set search_path = a, b; set role clerk; reset work_mem;", true)]
    [InlineData("select pg_catalog.set_config('app.a', 'from', false), set_config('app.b', '', true)", true)]
    [InlineData("set app.a = 1; select choose_tenant('a')", false)]
    [InlineData("select set_config('app.a', \"tenant\"(), false)", false)]
    [InlineData("select * from a_view", false)]
    [InlineData("insert into logins default values", false)]
    [InlineData("do 'begin perform f(); end'", false)]
    [InlineData("call p()", false)]
    public void A_connect_query_needs_the_functions_unless_it_only_changes_settings(string query, bool expected) =>
        Assert.Equal(expected, LoginSettings.OnlyChangesSettings(Encoding.UTF8.GetBytes(query)));

    [Fact]
    public async Task A_connect_query_that_only_changes_settings_adds_one_query_to_a_login()
    {
        Assert.Equal(await CountQueriesAsync("") + 2, await CountQueriesAsync("connect_query='set work_mem = 777'"));

        static async Task<int> CountQueriesAsync(string options)
        {
            await using var world = World.Start(new WorldOptions { Databases = $"app = host=10.0.0.1 {options}" });
            world.Login();
            return world.Database.Queries.Count;
        }
    }

    [Fact]
    public async Task A_connect_query_that_kills_the_connection_leaves_none_open()
    {
        await using var world = World.Start(
            new WorldOptions { Databases = "app = host=10.0.0.1,10.0.0.1 connect_query='begin'" }
        );
        var client = world.BeginLogin();
        world.AdvanceSeconds(1);

        Assert.Equal("08006", client.FatalError?.SqlState);
        client.Terminate();
        world.AdvanceSeconds(20);
        Assert.Empty(world.Database.Backends);
        world.AssertClean();
    }
}
