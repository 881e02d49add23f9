using Dcp.Server.Telemetry;
using Dcp.Wire;

namespace Dcp.Tests.Simulation;

/// <summary>
/// A server that closes between two clients (idle_session_timeout, a restart), while a request is already being sent to
/// it: a request that it has not begun runs on another server.
/// </summary>
[WholeRequests("The request must be sent to the server before dcp sees its close, or no retry is needed.")]
public sealed class IdleServerCloseTests
{
    private static readonly ErrorFields s_idleTimeoutError = ErrorFields.Fatal(
        "57P05",
        "terminating connection due to idle-session timeout"
    );

    private static readonly ErrorFields s_shutdownError = ErrorFields.Fatal(
        SqlState.AdminShutdown,
        "terminating connection due to administrator command"
    );

    private enum ServerCloseKind
    {
        Timeout,
        Restart,
        Silent,
    }

    public static TheoryData<string, string> Cases =>
        new MatrixTheoryData<string, string>(
            [nameof(ServerCloseKind.Timeout), nameof(ServerCloseKind.Restart), nameof(ServerCloseKind.Silent)],
            ["pool_mode = transaction", "pool_mode = session", "pool_mode = statement", "max_prepared_statements = 0"]
        );

    [Theory]
    [MemberData(nameof(Cases))]
    public async Task A_request_that_races_with_a_server_s_close_runs_on_another(string closeKind, string settings)
    {
        await using var world = World.Start($"{settings}\ndefault_pool_size = 1");
        var client = LoginWithIdleServer(world);
        CloseServersDuring(world, closeKind, () => client.SendQuery("echo simple"));
        Assert.Equal("simple", client.ReadResponse().Row);
        Assert.Equal(["echo simple"], world.Database.GetExecuted("echo simple"));
        client.Terminate();
        world.Run();

        client = LoginWithIdleServer(world);
        CloseServersDuring(world, closeKind, () => client.SendExtended("echo $1", "extended"));
        Assert.Equal("extended", client.ReadResponse().Row);
        Assert.Equal(2, CountRetries(world));
        world.AssertClean();
    }

    /// <summary>The backend responds to dcp's Sync and then stalls without reading the request.</summary>
    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    public async Task After_the_liveness_probe_s_response_only_an_idle_timeout_allows_a_retry(
        bool isTimeout,
        bool arrivesWithResponse
    )
    {
        await using var world = World.Start("default_pool_size = 1");
        var client = LoginWithIdleServer(world);
        var backend = Assert.Single(world.Database.Backends);
        backend.HasStoppedReading = true;
        client.SendQuery("echo late");
        world.Run();

        backend.SendUnsolicited(connection => BackendMessages.WriteReadyForQuery(connection, TransactionStatus.Idle));
        if (!arrivesWithResponse)
            world.Run();
        backend.Kill(isTimeout ? s_idleTimeoutError : s_shutdownError);
        world.AdvanceSeconds(1);

        Assert.Equal(isTimeout ? null : SqlState.AdminShutdown, client.FatalError?.SqlState);
        Assert.Equal(isTimeout ? ["echo late"] : [], world.Database.GetExecuted("echo late"));
        if (isTimeout)
            Assert.Equal("late", client.ReadResponse().Row);
        world.AssertClean();
    }

    [Fact]
    public async Task Requests_pipelined_behind_a_retried_one_stay_in_order()
    {
        await using var world = World.Start("default_pool_size = 1");
        var client = LoginWithIdleServer(world);
        CloseServersDuring(world, nameof(ServerCloseKind.Timeout), () =>
        {
            client.SendQuery("begin");
            client.SendQuery("echo one");
            client.SendExtended("echo $1", "two");
            client.SendQuery("commit");
        });

        Assert.Null(client.ReadResponse().Error);
        Assert.Equal("one", client.ReadResponse().Row);
        Assert.Equal("two", client.ReadResponse().Row);
        Assert.Null(client.ReadResponse().Error);
        Assert.Equal(0, client.ResponseCount);
        world.AssertClean();
    }

    [Fact]
    public async Task A_named_statement_still_works_after_a_retry_on_another_server()
    {
        await using var world = World.Start("default_pool_size = 1");
        var client = LoginWithIdleServer(world);
        SendPrepared(client, withParse: true, "first");
        world.Run();
        Assert.Equal("first", client.ReadResponse().Row);
        client.Terminate();
        client = LoginWithIdleServer(world);
        CloseServersDuring(world, nameof(ServerCloseKind.Restart), () =>
            SendPrepared(client, withParse: true, "again")
        );
        Assert.Equal("again", client.ReadResponse().Row);

        world.AdvanceSeconds(1);
        CloseServersDuring(world, nameof(ServerCloseKind.Restart), () =>
            SendPrepared(client, withParse: false, "at last")
        );
        Assert.Equal("at last", client.ReadResponse().Row);
        world.AssertClean();
    }

    /// <summary>Once the request has begun, the same error may mean that it ran in part.</summary>
    [Theory]
    [InlineData("die", "57P01")]
    [InlineData("crash", "08007")]
    public async Task A_request_that_a_server_has_begun_is_not_retried(string sql, string sqlState)
    {
        await using var world = World.Start("default_pool_size = 1");
        var client = LoginWithIdleServer(world);
        client.SendQuery(sql);
        world.Run();

        Assert.Equal(sqlState, client.FatalError?.SqlState ?? client.ReadResponse().SqlState);
        Assert.Single(world.Database.GetExecuted(sql));
        Assert.Equal(0, CountRetries(world));
        world.AssertClean();
    }

    /// <summary>If the connection breaks, the request may have run and only its response may be lost.</summary>
    [Fact]
    public async Task A_request_on_a_broken_connection_is_not_retried()
    {
        await using var world = World.Start("default_pool_size = 1");
        var client = LoginWithIdleServer(world);
        world.Database.SetStalled(true);
        client.SendQuery("echo lost");
        world.Run();
        foreach (var backend in world.Database.Backends.ToArray())
            backend.Kill(null);
        world.Database.SetStalled(false);
        world.Run();

        Assert.Equal("08007", client.ReadResponse().SqlState);
        Assert.Equal(0, CountRetries(world));
        world.AssertClean();
    }

    [Fact]
    public async Task COPY_data_may_arrive_before_the_liveness_probe_is_answered()
    {
        await using var world = World.Start("default_pool_size = 1");
        var client = LoginWithIdleServer(world);
        client.Send(output =>
        {
            FrontendMessages.WriteQuery(output, "copy in");
            FrontendMessages.WriteCopyData(output, new byte[1000]);
            FrontendMessages.WriteCopyDone(output);
        });
        world.Run();

        Assert.Equal("COPY 1000", client.ReadResponse().Tag);
        Assert.Equal("fine", client.Execute("echo fine").Row);
        world.AssertClean();
    }

    /// <summary>
    /// Retry eligibility is decided per request: the second one may have had effects before it fails.
    /// </summary>
    [Fact]
    public async Task A_cancelled_retry_does_not_make_the_next_request_retryable()
    {
        await using var world = World.Start("retry_serialization = 3\ndefault_pool_size = 1");
        var client = LoginWithIdleServer(world);
        world.Database.LoginDelay = TimeSpan.FromSeconds(1);
        world.Database.SetStalled(true);
        client.SendQuery("update one 1");
        world.Run();
        foreach (var backend in world.Database.Backends.ToArray())
        {
            backend.HasStoppedReading = true;
            backend.SendUnsolicited(connection => connection.ShutdownOutput());
        }

        world.Database.SetStalled(false);
        world.Run();
        Assert.Equal(1, CountRetries(world));
        world.Cancel(client);
        world.Run();
        Assert.Equal(SqlState.QueryCanceled, client.ReadResponse().SqlState);

        client.SendQuery("echo more; update one 1");
        world.AdvanceSeconds(2);
        Assert.Equal(SqlState.SerializationFailure, client.ReadResponse().SqlState);
        Assert.Equal(1, world.Database.AttemptCounts["one"]);
        world.AssertClean();
    }

    /// <summary>
    /// The liveness check is avoided where possible: it keeps dcp's probe from sharing the request's round trip.
    /// </summary>
    [Theory]
    [InlineData(30, false)]
    [InlineData(300, true)]
    public async Task A_server_that_comes_straight_from_a_short_request_is_not_checked(int milliseconds, bool isChecked)
    {
        await using var world = World.Start("default_pool_size = 1");
        var (first, second) = (world.Login(), world.Login());
        world.AdvanceSeconds(1);
        first.SendQuery($"sleep {milliseconds}");
        world.Run();
        second.SendQuery("sleep 1000");
        world.Advance(TimeSpan.FromMilliseconds(milliseconds + 1));

        var isInterceptingTask = world.Pooler.Host.CollectAsync(session => session.Lease.IsIntercepting);
        world.Run();
        Assert.Equal(isChecked, (await isInterceptingTask).Contains(true));
        world.AdvanceSeconds(1);
        world.AssertClean();
    }

    [Fact]
    public async Task The_retry_can_be_disabled()
    {
        await using var world = World.Start(
            new WorldOptions { Databases = "app = host=10.0.0.1 retry_drained=0", Settings = "default_pool_size = 1" }
        );
        var client = LoginWithIdleServer(world);
        CloseServersDuring(world, nameof(ServerCloseKind.Timeout), () => client.SendQuery("echo lost"));

        Assert.Equal("57P05", client.FatalError?.SqlState);
        world.AssertClean();
    }

    /// <summary>Logs in a client whose pool has one server, which has been idle for a while.</summary>
    private static SimClient LoginWithIdleServer(World world)
    {
        var warmupClient = world.Login();
        warmupClient.Execute("echo before");
        warmupClient.Terminate();
        world.Run();
        var client = world.Login();
        world.AdvanceSeconds(1);
        Assert.Single(world.Database.Backends);
        return client;
    }

    /// <summary>Closes the servers after the request is sent and before they read it.</summary>
    private static void CloseServersDuring(World world, string closeKind, Action send)
    {
        world.Database.SetStalled(closeKind == nameof(ServerCloseKind.Silent));
        send();
        if (closeKind == nameof(ServerCloseKind.Silent))
            world.Run();
        foreach (var backend in world.Database.Backends.ToArray())
        {
            backend.HasStoppedReading = true;
            if (closeKind == nameof(ServerCloseKind.Silent))
                backend.SendUnsolicited(connection => connection.ShutdownOutput());
            else
                backend.Kill(closeKind == nameof(ServerCloseKind.Timeout) ? s_idleTimeoutError : s_shutdownError);
        }

        world.Database.SetStalled(false);
        world.AdvanceSeconds(1);
    }

    private static void SendPrepared(SimClient client, bool withParse, string value) =>
        client.Send(output =>
        {
            if (withParse)
                FrontendMessages.WriteParse(output, "mine", "echo $1");
            FrontendMessages.WriteBind(output, "", "mine", [], [System.Text.Encoding.UTF8.GetBytes(value)], []);
            FrontendMessages.WriteExecute(output, ""u8);
            FrontendMessages.WriteSync(output);
        });

    private static long CountRetries(World world)
    {
        Counters sum = new();
        foreach (var counters in world.Pools.All.SelectMany(pool => pool.CountersByReactor))
            counters.AddTo(sum);
        return sum.RequestRetries;
    }
}
