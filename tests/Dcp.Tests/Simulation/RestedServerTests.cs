using Dcp.Server.Metrics;
using Dcp.Wire;

namespace Dcp.Tests.Simulation;

/// <summary>
/// A server that closes between two clients (idle_session_timeout, a restart), while a request is already being sent to
/// it: a request that it has not begun runs on another server.
/// </summary>
public sealed class RestedServerTests
{
    private static readonly ErrorFields s_timeout = ErrorFields.Fatal(
        "57P05",
        "terminating connection due to idle-session timeout"
    );

    private static readonly ErrorFields s_restart = ErrorFields.Fatal(
        SqlState.AdminShutdown,
        "terminating connection due to administrator command"
    );

    private enum End
    {
        Timeout,
        Restart,
        Wordless,
    }

    public static TheoryData<string, string> Cases =>
        new MatrixTheoryData<string, string>(
            [nameof(End.Timeout), nameof(End.Restart), nameof(End.Wordless)],
            ["pool_mode = transaction", "pool_mode = session", "pool_mode = statement", "max_prepared_statements = 0"]
        );

    [Theory]
    [MemberData(nameof(Cases))]
    public async Task A_request_that_meets_the_end_of_a_server_runs_on_another(string end, string settings)
    {
        await using var world = World.Start($"{settings}\ndefault_pool_size = 1");
        var client = Rested(world);
        Meet(world, end, () => client.Query("echo simple"));
        Assert.Equal("simple", client.Take().Row);
        Assert.Equal(["echo simple"], world.Database.ExecutedOf("echo simple"));
        client.Leave();
        world.Run();

        client = Rested(world);
        Meet(world, end, () => client.Extended("echo $1", "extended"));
        Assert.Equal("extended", client.Take().Row);
        Assert.Equal(2, Reruns(world));
        world.AssertClean();
    }

    /// <summary>A backend that stands still after its answer to dcp's Sync, and has not read the request.</summary>
    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    public async Task After_a_sign_of_life_only_the_idle_timeout_moves_a_request(bool isTimeout, bool comesAtOnce)
    {
        await using var world = World.Start("default_pool_size = 1");
        var client = Rested(world);
        var backend = Assert.Single(world.Database.Backends);
        backend.IsDeaf = true;
        client.Query("echo late");
        world.Run();

        backend.Say(connection => BackendMessages.WriteReadyForQuery(connection, TransactionStatus.Idle));
        if (!comesAtOnce)
            world.Run();
        backend.Kill(isTimeout ? s_timeout : s_restart);
        world.AdvanceSeconds(1);

        Assert.Equal(isTimeout ? null : SqlState.AdminShutdown, client.Fatal?.SqlState);
        Assert.Equal(isTimeout ? ["echo late"] : [], world.Database.ExecutedOf("echo late"));
        if (isTimeout)
            Assert.Equal("late", client.Take().Row);
        world.AssertClean();
    }

    [Fact]
    public async Task Requests_behind_a_moved_one_follow_it_in_order()
    {
        await using var world = World.Start("default_pool_size = 1");
        var client = Rested(world);
        Meet(world, nameof(End.Timeout), () =>
        {
            client.Query("begin");
            client.Query("echo one");
            client.Extended("echo $1", "two");
            client.Query("commit");
        });

        Assert.Null(client.Take().Error);
        Assert.Equal("one", client.Take().Row);
        Assert.Equal("two", client.Take().Row);
        Assert.Null(client.Take().Error);
        Assert.Equal(0, client.Answers);
        world.AssertClean();
    }

    [Fact]
    public async Task A_statement_with_a_name_is_where_its_request_runs()
    {
        await using var world = World.Start("default_pool_size = 1");
        var client = Rested(world);
        Prepared(client, parses: true, "first");
        world.Run();
        Assert.Equal("first", client.Take().Row);
        client.Leave();
        client = Rested(world);
        Meet(world, nameof(End.Restart), () => Prepared(client, parses: true, "again"));
        Assert.Equal("again", client.Take().Row);

        world.AdvanceSeconds(1);
        Meet(world, nameof(End.Restart), () => Prepared(client, parses: false, "at last"));
        Assert.Equal("at last", client.Take().Row);
        world.AssertClean();
    }

    /// <summary>The request has begun: the same words may mean that half of it was done.</summary>
    [Theory]
    [InlineData("die", "57P01")]
    [InlineData("crash", "08006")]
    public async Task A_request_that_a_server_has_begun_is_not_run_again(string sql, string state)
    {
        await using var world = World.Start("default_pool_size = 1");
        var client = Rested(world);
        client.Query(sql);
        world.Run();

        Assert.Equal(state, client.Fatal?.SqlState);
        Assert.Single(world.Database.ExecutedOf(sql));
        Assert.Equal(0, Reruns(world));
        world.AssertClean();
    }

    /// <summary>A connection that breaks may have taken the answer with it.</summary>
    [Fact]
    public async Task A_connection_that_breaks_proves_nothing()
    {
        await using var world = World.Start("default_pool_size = 1");
        var client = Rested(world);
        world.Database.Stall(true);
        client.Query("echo lost");
        world.Run();
        foreach (var backend in world.Database.Backends.ToArray())
            backend.Kill(null);
        world.Database.Stall(false);
        world.Run();

        Assert.Equal("08006", client.Fatal?.SqlState);
        Assert.Equal(0, Reruns(world));
        world.AssertClean();
    }

    [Fact]
    public async Task Data_of_a_COPY_may_follow_before_the_server_is_known_to_be_alive()
    {
        await using var world = World.Start("default_pool_size = 1");
        var client = Rested(world);
        client.Send(output =>
        {
            FrontendMessages.WriteQuery(output, "copy in");
            FrontendMessages.WriteCopyData(output, new byte[1000]);
            FrontendMessages.WriteCopyDone(output);
        });
        world.Run();

        Assert.Equal("COPY 1000", client.Take().Tag);
        Assert.Equal("fine", client.Ask("echo fine").Row);
        world.AssertClean();
    }

    /// <summary>The next request has conditions of its own: this one may have done something before it fails.</summary>
    [Fact]
    public async Task A_cancelled_request_that_waits_for_another_server_says_nothing_about_the_next_one()
    {
        await using var world = World.Start("retry_serialization = 3\ndefault_pool_size = 1");
        var client = Rested(world);
        world.Database.LoginDelay = TimeSpan.FromSeconds(1);
        world.Database.Stall(true);
        client.Query("update one 1");
        world.Run();
        foreach (var backend in world.Database.Backends.ToArray())
        {
            backend.IsDeaf = true;
            backend.Say(connection => connection.ShutdownOutput());
        }

        world.Database.Stall(false);
        world.Run();
        Assert.Equal(1, Reruns(world));
        world.Cancel(client);
        world.Run();
        Assert.Equal(SqlState.QueryCanceled, client.Take().SqlState);

        client.Query("echo more; update one 1");
        world.AdvanceSeconds(2);
        Assert.Equal(SqlState.SerializationFailure, client.Take().SqlState);
        Assert.Equal(1, world.Database.Conflicts["one"]);
        world.AssertClean();
    }

    /// <summary>The check keeps dcp's question from sharing the request's round trip.</summary>
    [Theory]
    [InlineData(30, false)]
    [InlineData(300, true)]
    public async Task A_server_that_comes_straight_from_a_short_request_is_not_checked(int milliseconds, bool isChecked)
    {
        await using var world = World.Start("default_pool_size = 1");
        var (first, second) = (world.Login(), world.Login());
        world.AdvanceSeconds(1);
        first.Query($"sleep {milliseconds}");
        world.Run();
        second.Query("sleep 1000");
        world.Advance(TimeSpan.FromMilliseconds(milliseconds + 1));

        var exchanges = world.Pooler.Host.CollectAsync(session => session.Lease.IsInExchange);
        world.Run();
        Assert.Equal(isChecked, (await exchanges).Contains(true));
        world.AdvanceSeconds(1);
        world.AssertClean();
    }

    [Fact]
    public async Task It_can_be_switched_off()
    {
        await using var world = World.Start(
            new WorldOptions { Databases = "app = host=10.0.0.1 retry_drained=0", Settings = "default_pool_size = 1" }
        );
        var client = Rested(world);
        Meet(world, nameof(End.Timeout), () => client.Query("echo lost"));

        Assert.Equal("57P05", client.Fatal?.SqlState);
        world.AssertClean();
    }

    /// <summary>A client whose pool has one server, that has been idle for a while.</summary>
    private static SimClient Rested(World world)
    {
        var before = world.Login();
        before.Ask("echo before");
        before.Leave();
        world.Run();
        var client = world.Login();
        world.AdvanceSeconds(1);
        Assert.Single(world.Database.Backends);
        return client;
    }

    /// <summary>The servers end when the request is on its way, and before they have read it.</summary>
    private static void Meet(World world, string end, Action send)
    {
        world.Database.Stall(end == nameof(End.Wordless));
        send();
        if (end == nameof(End.Wordless))
            world.Run();
        foreach (var backend in world.Database.Backends.ToArray())
        {
            backend.IsDeaf = true;
            if (end == nameof(End.Wordless))
                backend.Say(connection => connection.ShutdownOutput());
            else
                backend.Kill(end == nameof(End.Timeout) ? s_timeout : s_restart);
        }

        world.Database.Stall(false);
        world.AdvanceSeconds(1);
    }

    private static void Prepared(SimClient client, bool parses, string value) =>
        client.Send(output =>
        {
            if (parses)
                FrontendMessages.WriteParse(output, "mine", "echo $1");
            FrontendMessages.WriteBind(output, "", "mine", [], [System.Text.Encoding.UTF8.GetBytes(value)], []);
            FrontendMessages.WriteExecute(output, ""u8);
            FrontendMessages.WriteSync(output);
        });

    private static long Reruns(World world)
    {
        Counters sum = new();
        foreach (var counters in world.Pools.All.SelectMany(pool => pool.CountersByReactor))
            counters.AddTo(sum);
        return sum.Reruns;
    }
}
