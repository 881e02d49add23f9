using Dcp.Wire;
using Dcp.Wire.Authentication;

namespace Dcp.Tests.Simulation;

/// <summary>
/// Users that auth_file does not have are looked up in the database (auth_user, auth_query, auth_dbname).
/// </summary>
public sealed class AuthQueryTests
{
    private const string AuthQuerySettings = "auth_user = keeper\nauth_query = secret $1\n";

    public static TheoryData<string> Secrets =>
        [
            World.Password,
            Md5Password.Hash("erin", System.Text.Encoding.UTF8.GetBytes(World.Password)),
            ScramVerifier.Create(System.Text.Encoding.UTF8.GetBytes(World.Password), 16).ToString(),
        ];

    [Theory]
    [MemberData(nameof(Secrets))]
    public async Task A_user_known_only_to_the_database_logs_in(string secret)
    {
        await using var world = World.Start($"{AuthQuerySettings}auth_type = md5");
        world.Database.Secrets["erin"] = secret;

        Assert.Equal("in", world.Login("erin").Execute("echo in").Row);
        world.AssertClean();
    }

    [Fact]
    public async Task The_user_s_servers_log_in_with_the_queried_secret()
    {
        await using var world = World.Start($"{AuthQuerySettings}auth_type = scram-sha-256");
        world.Database.AuthMethod = LoginMethod.ScramSha256;
        world.Database.Secrets["keeper"] = world.Database.Secrets["erin"] = World.Password;
        world.Pooler.Host.Registry.FindOrCreate("app")!.CacheSecret("keeper", UserSecret.Plain(World.Password));

        Assert.Equal("in", world.Login("erin").Execute("echo in").Row);
        Assert.Equal(["erin", "keeper"], world.Database.Backends.Select(backend => backend.UserName).Order());
        world.AssertClean();
    }

    [Fact]
    public async Task With_a_SCRAM_secret_the_client_s_keys_are_used_for_the_server_login()
    {
        await using var world = World.Start($"{AuthQuerySettings}auth_type = scram-sha-256");
        var verifier = ScramVerifier.Create(System.Text.Encoding.UTF8.GetBytes(World.Password), 16).ToString();
        world.Database.Secrets["erin"] = verifier;
        world.Database.Secrets["keeper"] = World.Password;
        world.Pooler.Host.Registry.FindOrCreate("app")!.CacheSecret("keeper", UserSecret.Plain(World.Password));
        world.Database.AuthMethod = LoginMethod.ScramSha256;

        Assert.Equal("in", world.Login("erin").Execute("echo in").Row);
        world.AssertClean();
    }

    [Fact]
    public async Task Auth_query_runs_at_each_login()
    {
        await using var world = World.Start($"{AuthQuerySettings}auth_type = md5");
        world.Database.Secrets["erin"] = World.Password;
        world.Login("erin");
        world.Database.Secrets["erin"] = "another";
        var secondLogin = world.BeginLogin("erin");

        Assert.Equal("28P01", secondLogin.FatalError?.SqlState);
        Assert.Equal(2, world.Database.GetExecuted("secret").Count());
        world.AssertClean();
    }

    [Fact]
    public async Task Auth_query_is_not_run_for_users_in_auth_file()
    {
        await using var world = World.Start($"{AuthQuerySettings}auth_type = md5");
        world.Login("alice");

        Assert.Empty(world.Database.GetExecuted("secret"));
        world.AssertClean();
    }

    /// <summary>The requested method (md5 or SCRAM) must not reveal whether the user exists.</summary>
    [Theory]
    [InlineData(true, "SASL authentication failed")]
    [InlineData(false, "password authentication failed")]
    public async Task An_unknown_user_is_rejected_like_a_wrong_password(bool isScram, string message)
    {
        await using var world = World.Start($"{AuthQuerySettings}auth_type = md5");
        world.Database.Secrets["erin"] = isScram ? ScramVerifier.Create("another"u8, 16).ToString() : "another";

        var erin = world.BeginLogin("erin");
        var unknownUser = world.BeginLogin("nobody");
        world.AdvanceSeconds(1);
        Assert.Equal(("28P01", message), (erin.FatalError?.SqlState, erin.FatalError?.Message));
        Assert.Equal(
            (erin.FatalError?.SqlState, erin.FatalError?.Message, erin.FatalError?.Detail),
            (unknownUser.FatalError?.SqlState, unknownUser.FatalError?.Message, unknownUser.FatalError?.Detail)
        );
        Assert.Equal(1, world.Log.Count("no such user: nobody"));
        world.AssertClean();
    }

    [Fact]
    public async Task A_server_that_closed_while_idle_does_not_fail_a_login()
    {
        await using var world = World.Start($"{AuthQuerySettings}auth_type = md5");
        world.Database.Secrets["erin"] = World.Password;
        world.Login("erin").Terminate();
        world.AdvanceSeconds(1);
        var secondLogin = world.Connect();
        secondLogin.LogIn("erin", "app", World.Password);
        foreach (var backend in world.Database.Backends.ToArray())
            backend.Kill(ErrorFields.Fatal("57P05", "terminating connection due to idle-session timeout"));
        world.Run();

        Assert.True(secondLogin.IsLoggedIn, secondLogin.FatalError?.ToString());
        world.AssertClean();
    }

    /// <summary>An administrator who has paused all databases must be able to resume them.</summary>
    [Fact]
    public async Task An_admin_found_by_auth_query_can_log_in_while_the_database_is_paused()
    {
        await using var world = World.Start(
            $"{AuthQuerySettings}auth_type = md5\nauth_dbname = app\nadmin_users = erin"
        );
        world.Database.Secrets["erin"] = World.Password;
        world.Login("erin", "pgbouncer").Terminate();
        world.Run();
        world.Pools.PauseAll();
        world.Run();

        world.Login("erin", "pgbouncer");
        var wrongPasswordClient = world.Connect();
        wrongPasswordClient.LogIn("erin", "pgbouncer", "a guess");
        world.Run();
        Assert.Equal("28P01", wrongPasswordClient.FatalError?.SqlState);
        world.Pools.ResumeAll();
        world.AssertClean();
    }

    [Fact]
    public async Task A_user_without_a_secret_only_logs_in_with_trust()
    {
        await using var world = World.Start($"{AuthQuerySettings}auth_type = md5");
        world.Database.Secrets["erin"] = null!;

        Assert.Equal("28P01", world.BeginLogin("erin").FatalError?.SqlState);
        world.Pooler.Set("auth_type", "trust");
        Assert.Equal("in", world.Login("erin").Execute("echo in").Row);
        world.AssertClean();
    }

    [Theory]
    [InlineData("fail 42P01 $1", "told to fail")]
    [InlineData("secret of $1", "expected 2 columns from auth_query, not 1")]
    public async Task A_failing_auth_query_is_a_configuration_error_with_its_reason_in_the_log(
        string query,
        string reason
    )
    {
        await using var world = World.Start($"auth_user = keeper\nauth_type = md5\nauth_query = {query}");
        world.Database.Secrets["erin"] = World.Password;

        Assert.Equal("bouncer config error", world.BeginLogin("erin").FatalError?.Message);
        Assert.True(world.Log.Count(reason) > 0);
        world.AssertClean();
    }

    [Fact]
    public async Task Auth_query_may_run_in_another_database()
    {
        await using var world = World.Start(
            new WorldOptions
            {
                Databases = "app = host=10.0.0.1 auth_dbname=keys\nother = host=10.0.0.1\nkeys = host=10.0.0.1",
                Settings = $"{AuthQuerySettings}auth_type = md5",
            }
        );
        world.Database.Secrets["erin"] = World.Password;
        world.Login("erin");

        Assert.Equal(
            "keys",
            Assert.Single(world.Database.Backends, backend => backend.UserName == "keeper").DatabaseName
        );
        world.AssertClean();
    }

    [Theory]
    [InlineData("nowhere", "authentication database \"nowhere\" is not configured.")]
    [InlineData("pgbouncer", "cannot use the reserved \"pgbouncer\" database as an auth_dbname")]
    public async Task An_unusable_auth_database_is_a_configuration_error(string name, string reason)
    {
        await using var world = World.Start(
            new WorldOptions
            {
                Databases = $"app = host=10.0.0.1 auth_dbname={name}",
                Settings = $"{AuthQuerySettings}auth_type = md5",
            }
        );

        Assert.Equal("bouncer config error", world.BeginLogin("erin").FatalError?.Message);
        Assert.Equal(1, world.Log.Count(reason));
        world.AssertClean();
    }

    [Fact]
    public async Task Auth_query_does_not_run_in_a_disabled_database()
    {
        await using var world = World.Start($"{AuthQuerySettings}auth_type = md5\nauth_dbname = other");
        world.Pooler.Host.Registry.FindOrCreate("other")!.IsDisabled = true;

        Assert.Equal("authentication database \"other\" is disabled", world.BeginLogin("erin").FatalError?.Message);
        world.AssertClean();
    }

    [Fact]
    public async Task A_client_that_disconnects_during_auth_query_leaves_nothing_behind()
    {
        await using var world = World.Start($"{AuthQuerySettings}auth_type = md5");
        world.Database.Secrets["erin"] = World.Password;
        world.Database.SetStalled(true);
        var client = world.Connect();
        client.LogIn("erin", "app", World.Password);
        world.Run();
        client.Terminate();
        world.Run();
        world.Database.SetStalled(false);
        world.Run();

        world.AssertClean();
    }

    [Fact]
    public async Task A_database_s_rejection_is_logged_and_hidden_from_unauthenticated_clients()
    {
        await using var world = World.Start($"{AuthQuerySettings}auth_type = md5");
        world.Database.LoginError = ErrorFields.Fatal("28000", "role \"keeper\" is not permitted to log in");

        Assert.Equal("authentication is temporarily unavailable", world.BeginLogin("erin").FatalError?.Message);
        Assert.True(world.Log.Count("cannot run auth_query: role \"keeper\" is not permitted to log in") > 0);
        world.AssertClean();
    }

    /// <summary>The role may have been dropped, and created again for another person.</summary>
    [Theory]
    [InlineData(World.Password, true)]
    [InlineData("another", false)]
    public async Task A_user_keeps_its_servers_only_while_its_secret_is_the_same(string password, bool isSameServer)
    {
        await using var world = World.Start($"{AuthQuerySettings}auth_type = md5");
        world.Database.Secrets["erin"] = World.Password;
        var processId = world.Login("erin").Execute("pid").Row;

        world.Database.Secrets["erin"] = password;
        var client = world.Connect();
        client.LogIn("erin", "app", password);
        world.Run();

        Assert.Equal(isSameServer, client.Execute("pid").Row == processId);
        world.AssertClean();
    }

    [Theory]
    [InlineData("set search_path to mine")]
    [InlineData("set_config app.hidden 7 set_any()")]
    public async Task Auth_query_does_not_run_with_the_settings_of_a_client(string sql)
    {
        await using var world = World.Start("auth_user = alice\nauth_query = secret $1\ndefault_pool_size = 1");
        world.Database.Secrets["erin"] = World.Password;
        world.Database.Schema.Functions = [new("set_any", "BEGIN EXECUTE command; END")];
        var client = world.Login();
        var server = world.Database.Backends.Single();
        var loginSettings = server.Parameters;
        client.Execute($"values a 0; {sql}");
        Assert.NotEqual(loginSettings, server.Parameters);

        world.Login("erin");

        Assert.Equal(loginSettings, server.Parameters);
        world.AssertClean();
    }
}
