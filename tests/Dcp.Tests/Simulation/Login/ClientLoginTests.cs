using Dcp.Wire;

namespace Dcp.Tests.Simulation;

/// <summary>Authentication of clients, and the errors after a failure.</summary>
public sealed class ClientLoginTests
{
    [Theory]
    [InlineData("trust")]
    [InlineData("plain")]
    [InlineData("md5")]
    [InlineData("scram-sha-256")]
    public async Task A_client_logs_in(string method)
    {
        await using var world = World.Start($"auth_type = {method}");

        Assert.Equal("in", world.Login().Execute("echo in").Row);
        world.AssertClean();
    }

    [Theory]
    [InlineData("plain", "wrong")]
    [InlineData("md5", "wrong")]
    [InlineData("scram-sha-256", "wrong")]
    public async Task A_wrong_password_is_rejected_with_28P01(string method, string password)
    {
        await using var world = World.Start($"auth_type = {method}");
        var client = world.Connect();
        client.LogIn("alice", "app", password);
        world.Run();

        Assert.Equal("28P01", client.FatalError?.SqlState);
        Assert.True(client.IsClosed);
        Assert.Equal(0, world.Database.LoginCount);
        world.AssertClean();
    }

    [Theory]
    [InlineData("plain")]
    [InlineData("md5")]
    public async Task An_empty_password_is_rejected_with_28P01(string method)
    {
        await using var world = World.Start($"auth_type = {method}");
        var client = world.Connect();
        client.SendBytes(MessageBytes.Startup("alice", "app"));
        client.Send(output => FrontendMessages.WritePassword(output, ""));
        world.Run();

        Assert.Equal("28P01", client.FatalError?.SqlState);
        world.AssertClean();
    }

    [Theory]
    [InlineData("plain", "28P01")]
    [InlineData("md5", "28P01")]
    [InlineData("scram-sha-256", "28P01")]
    [InlineData("trust", "28000")]
    public async Task An_unknown_user_fails_like_a_wrong_password(string method, string sqlState)
    {
        await using var world = World.Start($"auth_type = {method}");
        var client = world.BeginLogin("nobody");

        Assert.Equal(sqlState, client.FatalError?.SqlState);
        Assert.Equal(0, world.Database.LoginCount);
        world.AssertClean();
    }

    [Theory]
    [InlineData("alice", "pgbouncer", null)]
    [InlineData("alice", "app", SqlState.TooManyConnections)]
    [InlineData("bob", "pgbouncer", SqlState.TooManyConnections)]
    public async Task Only_an_admin_gets_past_max_client_conn(string user, string database, string? sqlState)
    {
        await using var world = World.Start("max_client_conn = 1\nadmin_users = alice\nstats_users = bob");
        world.Login("carol");

        Assert.Equal(sqlState, world.BeginLogin(user, database).FatalError?.SqlState);
    }

    [Fact]
    public async Task An_unknown_database_is_revealed_only_after_authentication()
    {
        await using var world = World.Start("auth_type = md5");
        Assert.Equal("3D000", world.BeginLogin("alice", "nowhere").FatalError?.SqlState);
        var wrongPasswordClient = world.Connect();
        wrongPasswordClient.LogIn("alice", "nowhere", "wrong");
        world.Run();

        Assert.Equal("28P01", wrongPasswordClient.FatalError?.SqlState);
        world.AssertClean();
    }

    [Fact]
    public async Task The_fallback_entry_accepts_any_database_name()
    {
        await using var world = World.Start(new WorldOptions { Databases = "* = host=10.0.0.1" });
        world.Login("alice", "whatever").Execute("echo in");

        Assert.Equal("whatever", Assert.Single(world.Database.Backends).DatabaseName);
        world.AssertClean();
    }

    [Fact]
    public async Task With_auth_type_any_all_clients_share_the_pool_of_the_forced_user()
    {
        await using var world = World.Start(
            new WorldOptions
            {
                Settings = "auth_type = any\ndefault_pool_size = 1",
                Databases = "app = host=10.0.0.1 user=bob\nother = host=10.0.0.1",
            }
        );
        world.Login("stranger").Execute("echo one");
        world.Login("another").Execute("echo two");

        Assert.Equal("bob", Assert.Single(world.Database.Backends).UserName);
        Assert.Equal("28000", world.BeginLogin("stranger", "other").FatalError?.SqlState);
        world.AssertClean();
    }

    [Fact]
    public async Task A_disabled_database_takes_no_new_clients()
    {
        await using var world = World.Start();
        var client = world.Login();
        client.Execute("echo warm");
        world.Pooler.Host.Registry.FindOrCreate("app")!.IsDisabled = true;

        Assert.Equal("55000", world.BeginLogin().FatalError?.SqlState);
        Assert.Equal("well", client.Execute("echo well").Row);
        world.AssertClean();
    }

    [Fact]
    public async Task A_query_sent_instead_of_a_password_is_rejected()
    {
        await using var world = World.Start("auth_type = md5");
        var client = world.Connect();
        client.SendBytes(MessageBytes.Startup("alice", "app"));
        client.SendQuery("echo no");
        world.Run();

        Assert.Equal("08P01", client.FatalError?.SqlState);
        Assert.Equal(0, world.Database.LoginCount);
        world.AssertClean();
    }

    [Fact]
    public async Task A_huge_password_is_rejected_before_memory_is_allocated()
    {
        await using var world = World.Start("auth_type = md5");
        var client = world.Connect();
        client.SendBytes(MessageBytes.Startup("alice", "app"));
        client.SendBytes([(byte)'p', 0x7f, 0xff, 0xff, 0xff, 1, 2, 3]);
        world.Run();

        Assert.Equal("08P01", client.FatalError?.SqlState);
        world.AssertClean();
    }

    [Fact]
    public async Task SCRAM_keys_are_derived_once_per_password()
    {
        await using var world = World.Start("auth_type = scram-sha-256\nmax_client_conn = 1000");
        for (var i = 0; i < 20; i++)
            world.Login().Terminate();
        world.Run();

        Assert.Equal(1, world.Pooler.Host.LoginOptions.KeyCache.DerivationCount);
        world.AssertClean();
    }

    [Theory]
    [InlineData("alice", null)]
    [InlineData("bob", null)]
    [InlineData("carol", "28000")]
    public async Task Only_listed_users_may_use_the_console(string user, string? sqlState)
    {
        await using var world = World.Start("auth_type = md5\nadmin_users = alice\nstats_users = bob");
        var client = world.BeginLogin(user, "pgbouncer");

        Assert.Equal((sqlState is null, sqlState), (client.IsLoggedIn, client.FatalError?.SqlState));
        world.AssertClean();
    }
}
