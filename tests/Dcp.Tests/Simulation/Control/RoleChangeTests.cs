namespace Dcp.Tests.Simulation;

/// <summary>A change of an entry's <c>user=</c>, for the clients that are connected.</summary>
public sealed class RoleChangeTests
{
    private const string Message = "the database entry's user has changed: connect again";

    [Theory]
    [InlineData("user=bob", "user=carol", "carol")]
    [InlineData("user=bob", "", "alice")]
    [InlineData("", "user=carol", "carol")]
    [InlineData("user=bob pool_mode=session", "user=carol pool_mode=session", "carol")]
    public async Task RELOAD_counts_the_clients_and_RECONNECT_ends_them_between_transactions(
        string before,
        string after,
        string newRole
    )
    {
        await using var world = World.Start(Options(before));
        SimClient[] idle = [world.Login(), world.Login(), world.Login()];
        SimClient[] working = [world.Login(), world.Login()];
        var other = world.Login("alice", "other");
        idle[1].Execute("listen a");
        idle[2].Execute("create temp table t");
        working[1].Execute("create temp table t");
        Array.ForEach(working, client => client.Execute("begin"));

        Assert.Null(world.Reload(Options(after)));
        Assert.Contains(
            "the old role still applies to 5 clients",
            Assert.Single(world.Administer("RELOAD").Notices),
            StringComparison.Ordinal
        );
        world.Administer("RECONNECT other");
        Assert.DoesNotContain(idle, client => client.IsClosed);
        var newClient = world.Login();
        world.Administer("RECONNECT");
        world.AdvanceSeconds(1.5);

        Assert.All(idle, client =>
            Assert.Equal(("57P01", Message), (client.FatalError?.SqlState, client.FatalError?.Message))
        );
        foreach (var client in working)
        {
            Assert.Equal("inside", client.Execute("echo inside").Row);
            var commit = client.Execute("commit");
            client.SendQuery("echo too late");
            world.Run();
            Assert.Equal(("COMMIT", null, Message), (commit.Tag, commit.Error, client.FatalError?.Message));
        }

        Assert.DoesNotContain("too", world.Database.GetExecuted("echo"));
        // The shared LISTEN connection outlasts its last listener.
        world.AdvanceSeconds(11);
        Assert.Equal("new", newClient.Execute("echo new").Row);
        Assert.Equal("other", other.Execute("echo other").Row);
        Assert.Equal(
            [newRole],
            world.Database.Backends.Where(one => one.DatabaseName == "app").Select(one => one.UserName).Distinct()
        );
        Assert.Empty(world.Administer("RELOAD").Notices);
        world.AssertClean();
    }

    [Fact]
    public async Task A_mistyped_user_that_is_corrected_disconnects_no_client()
    {
        await using var world = World.Start(Options("user=bob"));
        var client = world.Login();

        Assert.Null(world.Reload(Options("user=bbo")));
        world.AdvanceSeconds(5);
        Assert.Null(world.Reload(Options("user=bob")));
        world.Administer("RECONNECT");

        Assert.Equal("still", client.Execute("echo still").Row);
        world.AssertClean();
    }

    [Fact]
    public async Task A_new_password_disconnects_no_client()
    {
        await using var world = World.Start(Options("user=bob password=first"));
        SimClient[] clients = [world.Login(), world.Login(), world.Login()];
        clients[1].Execute("listen a");
        clients[2].Execute("create temp table t");

        Assert.Null(world.Reload(Options("user=bob password=second")));
        Assert.Empty(world.Administer("RELOAD").Notices);
        world.Administer("RECONNECT");
        world.AdvanceSeconds(5);

        Assert.All(clients, client => Assert.Equal("still", client.Execute("echo still").Row));
        world.AssertClean();
    }

    private static WorldOptions Options(string keys) =>
        new()
        {
            Settings = "admin_users = alice\ndefault_pool_size = 10",
            Databases = $"app = host=10.0.0.1 {keys}\nother = host=10.0.0.1",
        };
}
