using System.Net;
using Dcp.Server.Config;
using Dcp.Server.Frontends;
using Dcp.Server.Session;
using Dcp.Wire.Authentication;

namespace Dcp.Tests.Simulation;

/// <summary>The exact number, time and order of the logins that verify pass-through passwords.</summary>
public sealed class PassthroughTests
{
    private const string Guesser = "203.0.113.7";
    private const string Application = "203.0.113.8";
    private const string Settings =
        "auth_type = passthrough\nauth_passthrough_require_tls = 0\n"
        + "max_client_conn = 200\naccept_proxy_from = 0.0.0.0/0";

    [Fact]
    public async Task A_verified_password_admits_clients_for_60_seconds_without_the_database()
    {
        await using var world = Start();
        Assert.True(LogIn(world, "erin").IsLoggedIn);
        var loginCount = world.Database.LoginCount;
        world.Database.Secrets.Remove("erin");

        world.AdvanceSeconds(59.9);
        Assert.True(LogIn(world, "erin").IsLoggedIn);
        Assert.Equal(loginCount, world.Database.LoginCount);
        world.AdvanceSeconds(0.1);
        Assert.Equal("28P01", LogIn(world, "erin").FatalError?.SqlState);
        world.AssertClean();
    }

    [Theory]
    [InlineData(1, 10)]
    [InlineData(100, 40)]
    public async Task Wrong_passwords_reach_the_database_at_a_limited_rate(int userCount, int maxPerSecond)
    {
        await using var world = Start();
        for (var i = 0; i < 100; i++)
            LogIn(world, $"user{i % userCount}", $"guess{i}", Guesser);

        world.AdvanceSeconds(0.99);
        Assert.Equal(maxPerSecond, world.Database.LoginCount);
        Assert.InRange(world.Database.PeakSessions, 1, VerificationQueue.MaxConcurrent);
        world.AdvanceSeconds(12);
        Assert.Equal(100, world.Database.LoginCount);
        world.AssertClean();
    }

    [Fact]
    public async Task A_changed_password_does_not_wait_behind_the_guesses_of_another_address()
    {
        await using var world = Start();
        Assert.True(LogIn(world, "erin").IsLoggedIn);
        for (var i = 0; i < 100; i++)
            LogIn(world, "erin", $"guess{i}", Guesser);
        world.Database.Secrets["erin"] = "changed";

        var client = LogIn(world, "erin", "changed");
        world.AdvanceSeconds(0.11);
        Assert.True(client.IsLoggedIn);
        world.AdvanceSeconds(12);
        world.AssertClean();
    }

    [Fact]
    public async Task An_expired_password_does_not_wait_behind_guesses_from_its_own_address()
    {
        await using var world = Start();
        Assert.True(LogIn(world, "erin").IsLoggedIn);
        world.AdvanceSeconds(60);
        for (var i = 0; i < 100; i++)
            LogIn(world, "erin", $"guess{i}");

        var client = LogIn(world, "erin");
        world.AdvanceSeconds(0.11);
        Assert.True(client.IsLoggedIn);
        world.AdvanceSeconds(12);
        world.AssertClean();
    }

    [Fact]
    public async Task The_passwords_of_clients_that_have_left_are_not_tried()
    {
        await using var world = Start();
        foreach (var client in Enumerable.Range(0, 50).Select(i => LogIn(world, "erin", $"guess{i}")).ToArray())
            client.Close();

        world.AdvanceSeconds(10);
        Assert.Equal(1, world.Database.LoginCount);
        world.AssertClean();
    }

    [Fact]
    public async Task A_database_that_never_responds_admits_no_client()
    {
        await using var world = Start();
        world.Database.IgnoresNewConnections = true;
        var client = LogIn(world, "erin");

        world.AdvanceSeconds(61);
        Assert.Equal("client_login_timeout", client.FatalError?.Message);
        Assert.Single(world.Log.Lines, line =>
            line.Contains("cannot verify the password yet", StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task A_longer_ttl_does_not_revive_a_password_that_the_database_has_rejected()
    {
        await using var world = Start();
        Assert.True(LogIn(world, "erin").IsLoggedIn);
        world.Database.Secrets["erin"] = "changed";
        world.AdvanceSeconds(60);
        Assert.Equal("28P01", LogIn(world, "erin").FatalError?.SqlState);

        Assert.Null(world.Reload(new WorldOptions { Settings = $"{Settings}\nauth_passthrough_ttl = 600" }));
        var client = LogIn(world, "erin");
        world.AdvanceSeconds(2);

        Assert.Equal("28P01", client.FatalError?.SqlState);
        world.AssertClean();
    }

    [Fact]
    public async Task By_default_no_password_is_requested_without_TLS()
    {
        await using var world = World.Start("auth_type = passthrough");

        Assert.Equal("SSL required", world.BeginLogin().FatalError?.Message);
        Assert.Equal(0, world.Database.LoginCount);
        world.AssertClean();
    }

    [Fact]
    public async Task A_verified_password_admits_no_other_password_or_user()
    {
        await using var world = Start();
        Assert.True(LogIn(world, "erin").IsLoggedIn);

        SimClient[] clients = [LogIn(world, "erin", "guess"), LogIn(world, "frank")];
        world.AdvanceSeconds(5);

        Assert.All(clients, client => Assert.Equal("28P01", client.FatalError?.SqlState));
        world.AssertClean();
    }

    [Fact]
    public async Task Waiting_clients_share_a_verification_only_with_the_same_user_and_password()
    {
        await using var world = Start();
        world.Database.LoginDelay = TimeSpan.FromSeconds(0.1);
        LogIn(world, "erin", "keeps the next ones waiting");
        LogIn(world, "frank", "keeps the next ones waiting");

        SimClient[] clients = [LogIn(world, "erin"), LogIn(world, "erin", "guess"), LogIn(world, "frank")];
        world.AdvanceSeconds(10);

        Assert.Equal([null, "28P01", "28P01"], clients.Select(client => client.FatalError?.SqlState));
        world.AssertClean();
    }

    [Fact]
    public async Task A_password_is_verified_again_when_its_entry_points_to_another_database()
    {
        await using var world = Start();
        Assert.True(LogIn(world, "erin").IsLoggedIn);
        world.Database.Secrets["erin"] = "differs there";

        Assert.Null(world.Reload(new WorldOptions { Settings = Settings, Databases = "app = host=10.0.0.1 dbname=b" }));
        var client = LogIn(world, "erin");
        world.AdvanceSeconds(2);

        AssertRejectedLikeGuess(world, client);
        world.AssertClean();
    }

    [Fact]
    public async Task A_password_verified_for_replication_is_verified_again_for_the_database()
    {
        await using var world = Start();
        var standby = LogIn(world, "erin", parameters: ("replication", "true"));
        Assert.True(standby.IsLoggedIn);
        world.Database.Secrets["erin"] = "changed";

        var client = LogIn(world, "erin");
        world.AdvanceSeconds(2);

        AssertRejectedLikeGuess(world, client);
        world.AssertClean();
    }

    [Fact]
    public async Task KILL_USER_makes_the_database_check_the_user_s_next_login()
    {
        await using var world = Start();
        Assert.Null(world.Reload(new WorldOptions { Settings = $"{Settings}\nadmin_users = alice" }));
        Assert.True(LogIn(world, "erin").IsLoggedIn);
        world.Database.Secrets["erin"] = "changed";
        var console = LogIn(world, "alice", database: "pgbouncer");
        Assert.Null(console.Execute("KILL_USER erin").Error);

        var client = LogIn(world, "erin");
        world.AdvanceSeconds(2);

        AssertRejectedLikeGuess(world, client);
        world.AssertClean();
    }

    /// <summary>A client that dcp has admitted gets another error, and only if it needs a new server.</summary>
    private static void AssertRejectedLikeGuess(World world, SimClient client)
    {
        var guesser = LogIn(world, "erin", "guess");
        world.AdvanceSeconds(5);
        Assert.Equal(("28P01", guesser.FatalError?.Detail), (client.FatalError?.SqlState, client.FatalError?.Detail));
    }

    private static World Start()
    {
        var world = World.Start(Settings);
        world.Database.AuthMethod = LoginMethod.Plain;
        world.Database.Secrets["erin"] = World.Password;
        return world;
    }

    private static SimClient LogIn(
        World world,
        string user,
        string password = World.Password,
        string address = Application,
        string database = "app",
        params (string Name, string Value)[] parameters
    )
    {
        var client = world.Connect();
        IPEndPoint source = new(IPAddress.Parse(address), 1);
        client.SendBytes(ProxyHeader.Write(ProxyProtocol.V2, source, world.PoolerEndPoint));
        client.LogIn(user, database, password, parameters);
        world.Run();
        return client;
    }
}
