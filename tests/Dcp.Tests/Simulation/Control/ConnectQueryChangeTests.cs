namespace Dcp.Tests.Simulation;

/// <summary>A change of an entry's <c>connect_query</c>, for the clients that are connected.</summary>
public sealed class ConnectQueryChangeTests
{
    private const string Message = "the database entry's connect_query has changed: connect again";
    private const string Small = "connect_query='set statement_timeout = 777'";
    private const string Large = "connect_query='set statement_timeout = 888'";
    private const string SameAsSmall = "connect_query='set statement_timeout to 777'";

    [Theory]
    [InlineData(Small, Large)]
    [InlineData(Small, "")]
    [InlineData("", Large)]
    [InlineData($"{Small} pool_mode=session", $"{Large} pool_mode=session")]
    public async Task RELOAD_counts_the_clients_and_RECONNECT_ends_them_between_transactions(
        string before,
        string after
    )
    {
        await using var world = World.Start(Options(before));
        var (idle, working, other) = (world.Login(), world.Login(), world.Login("alice", "other"));
        working.Execute("begin");

        Assert.Null(world.Reload(Options(after)));
        var newClient = world.Login();
        Assert.Contains(
            "connect_query has changed, and 2 clients may still have its old settings",
            Assert.Single(world.Administer("RELOAD").Notices),
            StringComparison.Ordinal
        );
        world.Administer("RECONNECT other");
        world.AdvanceSeconds(1.5);
        Assert.False(idle.IsClosed);
        world.Administer("RECONNECT");
        world.AdvanceSeconds(1.5);

        Assert.Equal(("57P01", Message), (idle.FatalError?.SqlState, idle.FatalError?.Message));
        Assert.Equal("COMMIT", working.Execute("commit").Tag);
        working.SendQuery("echo late");
        world.Run();
        Assert.Equal(Message, working.FatalError?.Message);
        Assert.Empty(world.Database.GetExecuted("echo"));
        Assert.All([newClient, other], client => Assert.Equal("still", client.Execute("echo still").Row));
        Assert.Empty(world.Administer("RELOAD").Notices);
        world.AssertClean();
    }

    [Theory]
    [InlineData(Small, Large, true)]
    [InlineData(Small, SameAsSmall, false)]
    [InlineData("", "connect_query='echo ready'", false)]
    [InlineData($"{Small} pool_mode=session", $"{SameAsSmall} pool_mode=session", false)]
    public async Task RECONNECT_opens_a_server_to_see_whether_the_settings_differ(
        string before,
        string after,
        bool isDisconnected
    )
    {
        await using var world = World.Start(Options(before));
        var client = world.Login();
        client.Execute("echo before");

        Assert.Null(world.Reload(Options(after)));
        Assert.Single(world.Administer("RELOAD").Notices);
        world.Administer("RECONNECT");
        world.AdvanceSeconds(1.5);

        Assert.Equal(isDisconnected ? Message : null, client.FatalError?.Message);
        Assert.Empty(world.Administer("RELOAD").Notices);
        world.AssertClean();
    }

    [Fact]
    public async Task In_a_pause_RECONNECT_does_not_wait_for_a_server_and_assumes_other_settings()
    {
        await using var world = World.Start(Options(Small));
        var client = world.Login();

        world.Administer("PAUSE app");
        Assert.Null(world.Reload(Options(SameAsSmall)));
        Assert.Equal("RECONNECT", world.Administer("RECONNECT").Tag);
        world.Administer("RESUME app");
        world.AdvanceSeconds(1.5);

        Assert.Equal(Message, client.FatalError?.Message);
        world.AssertClean();
    }

    [Fact]
    public async Task A_mistyped_query_that_is_corrected_disconnects_no_client()
    {
        await using var world = World.Start(Options(Small));
        var client = world.Login();

        Assert.Null(world.Reload(Options(Large)));
        client.Execute("echo meanwhile");
        Assert.Null(world.Reload(Options(Small)));
        world.Administer("RECONNECT");
        world.AdvanceSeconds(1.5);

        Assert.Equal("still", client.Execute("echo still").Row);
        world.AssertClean();
    }

    [Theory]
    [InlineData(Small, Large, "888")]
    [InlineData("", Large, "888")]
    [InlineData(Small, "", "0")]
    public async Task With_PgBouncers_defaults_a_client_stays_and_gets_the_new_settings(
        string before,
        string after,
        string expected
    )
    {
        await using var world = World.Start(Options($"{before} defaults=pgbouncer"));
        var client = world.Login();
        client.Execute("echo before");

        Assert.Null(world.Reload(Options($"{after} defaults=pgbouncer")));
        Assert.Empty(world.Administer("RELOAD").Notices);
        world.Administer("RECONNECT");
        world.AdvanceSeconds(1.5);

        Assert.Equal(expected, client.Execute("show statement_timeout").Row);
        world.AssertClean();
    }

    private static WorldOptions Options(string keys) =>
        new() { Settings = "admin_users = alice", Databases = $"app = host=10.0.0.1 {keys}\nother = host=10.0.0.1" };
}
