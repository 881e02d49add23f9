using Dcp.Wire;
using Dcp.Wire.Authentication;

namespace Dcp.Tests.Simulation.Notifications;

/// <summary>The shared LISTEN connection outlives the role that opened it, which is bob's.</summary>
public sealed class ListenRoleTests
{
    private const string Refusal = "password authentication failed";

    [Theory]
    [InlineData("RECONNECT", 1)]
    [InlineData("RECONNECT", 3)]
    [InlineData("KILL_USER bob", 1)]
    [InlineData("KILL_USER bob", 3)]
    public async Task It_moves_to_a_listener_s_user_without_a_loss_or_a_refused_login(string command, int reactorCount)
    {
        await using var world = Start(new WorldOptions { ReactorCount = reactorCount });
        var sender = world.LoginDirectly();
        RequirePasswords(world);
        var (leaver, listener) = (Listen(world, "bob"), Listen(world, "carol"));
        if (command == "RECONNECT")
            leaver.Terminate();
        world.Run();
        world.Database.Secrets["bob"] = "locked";
        world.Database.LoginDelay = TimeSpan.FromSeconds(0.2);

        var admin = world.Login("alice", "pgbouncer");
        admin.SendQuery(command);
        string[] payloads = [.. Enumerable.Range(0, 100).Select(i => $"{i}")];
        foreach (var payload in payloads)
        {
            sender.Execute($"notify a, '{payload}'");
            world.AdvanceSeconds(0.01);
        }

        Assert.Null(admin.ReadResponse().Error);
        Assert.Equal(payloads, listener.Notifications.Select(one => one.Payload));
        Assert.Equal("carol", GetListeningUser(world));
        Assert.DoesNotContain(world.Database.Backends, backend => backend.UserName == "bob");
        world.AssertNoProblems();
        sender.Terminate();
        world.AssertClean();
    }

    [Fact]
    public async Task It_leaves_a_role_whose_last_client_has_left()
    {
        await using var world = Start(new WorldOptions());
        var (leaver, listener) = (Listen(world, "bob"), Listen(world, "carol"));

        leaver.Terminate();
        world.AdvanceSeconds(1);

        Assert.Equal(("carol", false), (GetListeningUser(world), listener.IsClosed));
        world.AssertClean();
    }

    [Fact]
    public async Task It_tries_once_a_minute_to_leave_that_role_if_the_database_is_full()
    {
        await using var world = Start(new WorldOptions());
        var (leaver, listener) = (Listen(world, "bob"), Listen(world, "carol"));
        world.AdvanceSeconds(1);
        world.Database.LoginError = ErrorFields.Fatal(SqlState.TooManyConnections, "too many connections");
        var attemptCount = 0;
        world.Database.OnLogin = _ => attemptCount++;

        leaver.Terminate();
        world.AdvanceSeconds(50);
        Assert.Equal(("bob", 1), (GetListeningUser(world), attemptCount));

        world.Database.LoginError = null;
        world.AdvanceSeconds(15);
        Assert.Equal(("carol", false), (GetListeningUser(world), listener.IsClosed));
    }

    [Fact]
    public async Task Each_locked_role_is_tried_once()
    {
        await using var world = Start(new WorldOptions());
        RequirePasswords(world);
        SimClient[] listeners = [Listen(world, "bob"), Listen(world, "carol"), Listen(world, "dave")];
        world.Database.Secrets["bob"] = world.Database.Secrets["carol"] = "locked";

        var loginCount = world.Database.LoginCount;
        world.Administer("RECONNECT");
        world.AdvanceSeconds(30);

        Assert.Equal(("dave", loginCount + 3), (GetListeningUser(world), world.Database.LoginCount));
        Assert.All(listeners, listener => Assert.False(listener.IsClosed));
        world.AssertClean();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_user_with_one_connection_keeps_it_for_queries(bool isLocked)
    {
        await using var world = Start(new WorldOptions { UserEntries = "carol = max_user_connections=1" });
        RequirePasswords(world);
        var (leaver, listener) = (Listen(world, "bob"), Listen(world, "carol"));
        leaver.Terminate();
        world.Run();
        if (isLocked)
            world.Database.Secrets["bob"] = "locked";

        var loginCount = world.Database.LoginCount;
        world.Administer("RECONNECT");
        world.AdvanceSeconds(30);

        Assert.Equal(("bob", loginCount + 1), (GetListeningUser(world), world.Database.LoginCount));
        Assert.Equal("fine", listener.Execute("echo fine").Row);
        world.AssertClean();
    }

    [Fact]
    public async Task KILL_USER_reports_a_connection_that_no_other_user_can_replace()
    {
        await using var world = Start(new WorldOptions { UserEntries = "carol = max_user_connections=1" });
        var (leaver, _) = (Listen(world, "bob"), Listen(world, "carol"));
        var admin = world.Login("alice", "pgbouncer");

        admin.SendQuery("KILL_USER bob");
        world.AdvanceSeconds(6);

        Assert.True(leaver.IsClosed);
        Assert.Contains(
            "LISTEN connection of app still has",
            admin.ReadResponse().Error?.Message,
            StringComparison.Ordinal
        );
        Listen(world, "dave");
        Assert.Equal("dave", GetListeningUser(world));
        world.AssertClean();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_refused_role_is_tried_again_after_a_new_password_or_a_successful_login(bool hasNewPassword)
    {
        WorldOptions options = new() { Settings = "admin_users = alice" };
        await using var world = World.Start(options);
        RequirePasswords(world);
        var listener = Listen(world, "bob");
        world.Database.Secrets["bob"] = "second";
        world.Administer("RECONNECT");
        world.AdvanceSeconds(30);
        var oldServer = Assert.Single(world.Database.Backends);
        Assert.NotEqual(0, world.Log.Count(Refusal));

        if (hasNewPassword)
        {
            options.Userlist["bob"] = "second";
            Assert.Null(world.Reload(options));
        }
        else
        {
            world.Database.Secrets["bob"] = World.Password;
            listener.Execute("echo back");
        }

        world.AdvanceSeconds(2);
        Assert.DoesNotContain(oldServer, world.Database.Backends);
        Assert.Equal(("bob", false), (GetListeningUser(world), listener.IsClosed));
        world.AssertClean();
    }

    [Fact]
    public async Task Each_RECONNECT_tries_a_refused_role_once_more()
    {
        await using var world = Start(new WorldOptions());
        RequirePasswords(world);
        var listener = Listen(world, "bob");
        var loginCount = world.Database.LoginCount;
        foreach (var secret in (string[])["locked", "locked", World.Password])
        {
            world.Database.Secrets["bob"] = secret;
            world.Administer("RECONNECT");
            world.AdvanceSeconds(5);
            Assert.Equal(++loginCount, world.Database.LoginCount);
        }

        world.Administer("WAIT_CLOSE");
        Assert.False(listener.IsClosed);
        world.AssertClean();
    }

    [Fact]
    public async Task It_gets_an_entry_s_new_user()
    {
        await using var world = Start(new WorldOptions { Databases = "app = host=10.0.0.1 user=bob" });
        var listener = Listen(world, "alice");

        Assert.Null(world.Reload(new WorldOptions { Databases = "app = host=10.0.0.1 user=carol" }));
        world.AdvanceSeconds(1);

        Assert.Equal(("carol", false), (GetListeningUser(world), listener.IsClosed));
        world.AssertClean();
    }

    private static World Start(WorldOptions options) => World.Start(options with { Settings = "admin_users = alice" });

    private static void RequirePasswords(World world)
    {
        world.Database.AuthMethod = LoginMethod.Md5;
        foreach (var user in (string[])["bob", "carol", "dave"])
            world.Database.Secrets[user] = World.Password;
    }

    private static SimClient Listen(World world, string user)
    {
        var client = world.Login(user);
        Assert.Null(client.Execute("listen a").Error);
        world.AdvanceSeconds(2);
        return client;
    }

    private static string GetListeningUser(World world) =>
        Assert.Single(world.Pools.All, pool => pool.Snapshot().ListeningServers.Count > 0).User.Name;
}
