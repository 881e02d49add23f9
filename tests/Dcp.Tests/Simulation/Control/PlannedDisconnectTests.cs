using Dcp.Server.Pools;
using Dcp.Wire;

namespace Dcp.Tests.Simulation;

/// <summary>The moment at which dcp disconnects a client that has done nothing wrong.</summary>
public sealed class PlannedDisconnectTests
{
    internal const string Drain = "DRAIN \"10.0.0.9\"";
    internal const string LongDrain = "DRAIN \"10.0.0.9 100000\"";
    internal const string Accept = "ACCEPT \"10.0.0.9\"";
    internal const string SessionPooling = "pool_mode = session";
    private const string PoolReset = "CLOSE ALL;\nUNLISTEN *;\nRESET ALL;";
    private const string Pinned = "transaction_state = pin";

    /// <summary>A reset needs a server with these settings, as it does in PgBouncer.</summary>
    private const string Untracked = "transaction_state = ignore";

    /// <summary>The settings, a command that takes effect within 70 s, and its silence in seconds.</summary>
    public static TheoryData<string, string, double> Events =>
        new()
        {
            { "", LongDrain, 0.1 },
            { SessionPooling, LongDrain, 0.1 },
            { Pinned, LongDrain, 0.1 },
            { Untracked, LongDrain, 0.1 },
            { "", "SHUTDOWN WAIT_FOR_SERVERS", 1 },
            { Pinned, "SHUTDOWN WAIT_FOR_SERVERS", 1 },
            { Untracked, "SHUTDOWN WAIT_FOR_SERVERS", 1 },
            { "shutdown_timeout = 72.8", "SHUTDOWN WAIT_FOR_CLIENTS", 1 },
            { $"{SessionPooling}\nshutdown_timeout = 72.8", "SHUTDOWN WAIT_FOR_SERVERS", 1 },
            { "", "RECONNECT_CLIENTS app 1", 1 },
            { SessionPooling, "RECONNECT_CLIENTS app 1", 1 },
            { Untracked, "SET client_lifetime = 1", 1 },
        };

    [Theory]
    [MemberData(nameof(Events))]
    public async Task A_call_ends_with_its_reset_and_the_next_one_does_not_run(
        string settings,
        string command,
        double _
    )
    {
        await using var world = Start(settings);
        var client = RunCallDuring(world, command);

        world.AdvanceSeconds(0.09);
        Assert.Null(client.Execute(PoolReset).Error);
        Assert.Null(client.FatalError);
        client.SendQuery("echo next");
        world.Run();

        Assert.Equal("57P01", client.FatalError?.SqlState);
        Assert.DoesNotContain("next", world.Database.GetExecuted("echo"));
    }

    [Theory]
    [MemberData(nameof(Events))]
    public async Task A_silent_client_is_disconnected_some_time_after_its_response(
        string settings,
        string command,
        double silence
    )
    {
        await using var world = Start(settings);
        var client = RunCallDuring(world, command);

        world.AdvanceSeconds(0.95 * silence);
        Assert.False(client.IsClosed);
        // One heartbeat notices that the response has left, and another that the silence is over.
        world.AdvanceSeconds((0.05 * silence) + (silence < 1 ? 0.1 : 0.4));

        Assert.Equal("57P01", client.FatalError?.SqlState);
    }

    [Theory]
    [MemberData(nameof(Events))]
    public async Task A_client_that_sends_only_resets_is_disconnected_too(
        string settings,
        string command,
        double silence
    )
    {
        await using var world = Start(settings);
        var client = RunCallDuring(world, command);

        for (var i = 0; i < 12 && !client.IsClosed; i++)
        {
            client.SendQuery("reset all");
            world.AdvanceSeconds(silence / 10);
        }

        Assert.Equal("57P01", client.FatalError?.SqlState);
        Assert.InRange(client.ResponseCount, 9, 11);
    }

    [Theory]
    [InlineData("", "discard all", true)]
    [InlineData(SessionPooling, "SELECT pg_advisory_unlock_all();\nCLOSE ALL;\nUNLISTEN *;\nRESET ALL;", true)]
    [InlineData("", "deallocate s1", true)]
    [InlineData("", null, true)]
    [InlineData("", "deallocate s1; echo work", false)]
    [InlineData("", "reset all; echo work", false)]
    [InlineData(SessionPooling, "discard all", true)]
    [InlineData(SessionPooling, "deallocate s1", true)]
    [InlineData(SessionPooling, null, true)]
    [InlineData(SessionPooling, "deallocate s1; echo work", false)]
    [InlineData(SessionPooling, "begin", false)]
    public async Task Only_a_request_that_does_nothing_else_is_a_reset(string settings, string? sql, bool isReset)
    {
        await using var world = Start(settings);
        var client = world.Login();
        client.Send(output =>
        {
            FrontendMessages.WriteParse(output, "s1", "echo $1");
            FrontendMessages.WriteSync(output);
        });
        world.Run();
        Assert.Null(client.ReadResponse().Error);
        Begin(world, Drain);

        client.Send(output =>
        {
            if (sql is not null)
            {
                FrontendMessages.WriteQuery(output, sql);
                return;
            }

            FrontendMessages.WriteClose(output, ObjectKind.Statement, "s1"u8);
            FrontendMessages.WriteSync(output);
        });
        world.Run();

        Assert.Equal((isReset ? 1 : 0, !isReset), (client.ResponseCount, client.IsClosed));
        Assert.Empty(world.Database.GetExecuted("echo"));
    }

    [Theory]
    [MemberData(nameof(Events))]
    [WholeRequests("A Flush that has arrived in part counts as a request.")]
    public async Task A_Sync_belongs_to_the_previous_call_and_restarts_the_silence(
        string settings,
        string command,
        double silence
    )
    {
        await using var world = Start(settings);
        var client = RunCallDuring(world, command);
        world.AdvanceSeconds(0.9 * silence);

        // psycopg ends its pipeline mode like this.
        client.Send(output =>
        {
            FrontendMessages.WriteSync(output);
            FrontendMessages.WriteFlush(output);
        });
        world.AdvanceSeconds(0.9 * silence);
        Assert.Equal((1, false), (client.ResponseCount, client.IsClosed));
        client.SendQuery("echo next");
        world.Run();

        Assert.Equal("57P01", client.FatalError?.SqlState);
        Assert.Empty(world.Database.GetExecuted("echo"));
    }

    [Theory]
    [InlineData("")]
    [InlineData(SessionPooling)]
    public async Task A_client_that_sends_only_Syncs_is_disconnected_too(string settings)
    {
        await using var world = Start(settings);
        var client = RunCallDuring(world, LongDrain);

        for (var i = 0; i < 12 && !client.IsClosed; i++)
        {
            client.Send(output => FrontendMessages.WriteSync(output));
            world.AdvanceSeconds(0.01);
        }

        Assert.Equal("57P01", client.FatalError?.SqlState);
    }

    [Theory]
    [InlineData("", Drain)]
    [InlineData(SessionPooling, Drain)]
    [InlineData("", "SHUTDOWN WAIT_FOR_SERVERS")]
    [InlineData($"{SessionPooling}\nserver_fast_close = 1", "RECONNECT")]
    public async Task A_pipeline_ends_with_the_requests_that_its_server_has(string settings, string command)
    {
        await using var world = Start(settings);
        var client = world.Login();
        client.Execute("echo warm");
        client.SendExtended("sleep 1000");
        client.SendExtended("echo sent");
        world.Run();
        Begin(world, command);
        world.AdvanceSeconds(0.5);

        client.SendExtended("echo held");
        world.AdvanceSeconds(1);

        Assert.Equal((2, "57P01"), (client.ResponseCount, client.FatalError?.SqlState));
        Assert.Equal(["echo warm", "echo sent"], world.Database.GetExecuted("echo"));
    }

    [Fact]
    public async Task A_held_request_runs_if_the_drain_is_canceled()
    {
        await using var world = Start("");
        var client = world.Login();
        var admin = world.Login("alice", "pgbouncer");
        client.SendQuery("sleep 1000");
        world.Run();
        Begin(world, Drain);
        client.SendQuery("echo held");
        world.Run();

        admin.Execute(Accept);
        world.AdvanceSeconds(1.1);

        Assert.Null(client.ReadResponse().Error);
        Assert.Equal("held", client.ReadResponse().Row);
    }

    [Theory]
    [InlineData("")]
    [InlineData(SessionPooling)]
    public async Task A_transaction_keeps_its_pipeline_but_the_next_one_does_not_begin(string settings)
    {
        await using var world = Start(settings);
        var client = world.Login();
        client.Execute("begin");
        Begin(world, Drain);
        var bytesBefore = ReceivedBytes();

        client.SendQuery("sleep 1000");
        client.SendQuery("echo inside");
        client.SendQuery("commit");
        client.Send(output => FrontendMessages.WriteSync(output));
        client.SendQuery("begin");
        client.SendQuery("echo next");
        world.Run();

        // Three queries, each with a header and a terminator, and the Sync have gone to the server.
        Assert.Equal("sleep 1000echo insidecommit".Length + (3 * 6) + 5, ReceivedBytes() - bytesBefore);
        world.AdvanceSeconds(1.1);
        Assert.Equal((4, "57P01"), (client.ResponseCount, client.FatalError?.SqlState));
        Assert.Equal(["echo inside"], world.Database.GetExecuted("echo"));

        long ReceivedBytes() => world.Pools.All.Sum(pool => pool.CountersByReactor.Sum(each => each.BytesReceived));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_pipelined_request_waits_until_the_response_before_it_has_left(bool isCanceled)
    {
        await using var world = World.Start(new WorldOptions { Settings = "admin_users = alice", PipeCapacity = 512 });
        var client = world.Login();
        client.PauseReading();
        client.SendQuery("rows 100 1000");
        world.Run();
        var otherAdmin = world.Login("alice", "pgbouncer");
        var admin = Begin(world, Drain);

        client.SendQuery("echo next");
        world.AdvanceSeconds(2);
        Assert.Equal(0, admin.ResponseCount);
        Assert.Empty(world.Database.GetExecuted("echo"));
        if (isCanceled)
            otherAdmin.Execute(Accept);
        world.AdvanceSeconds(0.5);
        Assert.Equal(isCanceled, world.Database.GetExecuted("echo").Any());
        client.ResumeReading();
        world.AdvanceSeconds(0.1);

        Assert.Null(client.ReadResponse().Error);
        Assert.Equal(isCanceled ? null : "57P01", client.FatalError?.SqlState);
    }

    [Fact]
    public async Task A_reader_is_given_up_ten_seconds_after_its_last_progress()
    {
        await using var world = World.Start(new WorldOptions { Settings = "admin_users = alice", PipeCapacity = 512 });
        var client = world.Login();
        client.PauseReading();
        client.SendQuery("rows 110 1000");
        world.Run();
        Assert.Equal(0, world.PoolStats().ActiveCount);
        var admin = Begin(world, LongDrain);
        world.AdvanceSeconds(8);

        client.Connection.Post(() => client.Connection.ReadAhead(20_000));
        world.AdvanceSeconds(9.9);
        Assert.Equal(0, admin.ResponseCount);
        world.AdvanceSeconds(0.4);

        Assert.Equal("DRAIN", admin.ReadResponse().Tag);
    }

    [Fact]
    public async Task WAIT_CLOSE_ends_although_a_listener_does_not_read()
    {
        var settings = $"admin_users = alice\n{SessionPooling}\nserver_fast_close = 1";
        await using var world = World.Start(new WorldOptions { Settings = settings, PipeCapacity = 512 });
        var listener = world.Login();
        Assert.Null(listener.Execute("listen jobs").Error);
        listener.PauseReading();
        var sender = world.LoginDirectly();
        for (var i = 0; i < 40; i++)
            sender.Execute($"notify jobs, '{new string('x', 7000)}'");
        world.AdvanceSeconds(11);

        world.Administer("RECONNECT");
        var admin = Begin(world, "WAIT_CLOSE");
        world.AdvanceSeconds(0.5);

        Assert.Equal("WAIT_CLOSE", admin.ReadResponse().Tag);
    }

    [Fact]
    public async Task A_drain_ends_at_once_if_all_clients_have_long_been_silent()
    {
        await using var world = Start("");
        var client = world.Login();
        world.AdvanceSeconds(1);

        var admin = Begin(world, Drain);
        world.AdvanceSeconds(0.01);

        Assert.Equal(("DRAIN", "57P01"), (admin.ReadResponse().Tag, client.FatalError?.SqlState));
    }

    [Fact]
    public async Task A_reset_keeps_its_place_in_the_queue_but_other_requests_do_not()
    {
        await using var world = Start($"{Untracked}\ndefault_pool_size = 1");
        var (resetting, waiting, busy) = (world.Login(), world.Login(), world.Login());
        busy.SendQuery("sleep 3000");
        world.Run();
        waiting.SendQuery("echo waiting");
        resetting.SendQuery("reset all");
        world.Run();

        var admin = Begin(world, Drain);
        Assert.Equal("57P01", waiting.FatalError?.SqlState);
        world.AdvanceSeconds(3.2);

        Assert.Equal(("RESET", "DRAIN"), (resetting.ReadResponse().Tag, admin.ReadResponse().Tag));
    }

    [Theory]
    [InlineData(Drain)]
    [InlineData("SHUTDOWN WAIT_FOR_SERVERS")]
    public async Task A_reset_that_waits_for_a_paused_database_holds_up_nothing(string command)
    {
        await using var world = Start(Untracked);
        var client = world.Login();
        PoolSet.Pause(world.Pooler.Host.Registry.Databases);
        client.SendQuery("reset all");
        world.Run();

        Begin(world, command);

        Assert.Equal("57P01", client.FatalError?.SqlState);
    }

    [Fact]
    public async Task A_response_that_has_not_left_dcp_is_no_silence()
    {
        await using var world = World.Start(new WorldOptions { Settings = "admin_users = alice", PipeCapacity = 512 });
        var client = world.Login();
        client.PauseReading();
        client.SendQuery("rows 100 1000");
        world.Run();
        Assert.Equal(0, world.PoolStats().ActiveCount);

        var admin = Begin(world, Drain);
        world.AdvanceSeconds(2);
        client.ResumeReading();
        world.Run();

        Assert.Null(client.ReadResponse().Error);
        Assert.Null(client.Execute(PoolReset).Error);
        world.AdvanceSeconds(0.2);
        Assert.Equal("DRAIN", admin.ReadResponse().Tag);
    }

    [Fact]
    public async Task Notifications_do_not_keep_a_listener_from_being_drained()
    {
        await using var world = Start("");
        var listener = world.Login();
        Assert.Null(listener.Execute("listen jobs").Error);
        var sender = world.LoginDirectly();

        var admin = Begin(world, Drain);
        for (var i = 0; i < 20; i++)
        {
            sender.Execute("notify jobs");
            world.AdvanceSeconds(0.01);
        }

        Assert.NotEmpty(listener.Notifications);
        Assert.Equal(("DRAIN", "57P01"), (admin.ReadResponse().Tag, listener.FatalError?.SqlState));
    }

    [Theory]
    [InlineData(Drain, 0.01)]
    [InlineData("RECONNECT_CLIENTS app 1", 1.5)]
    public async Task A_listener_that_has_stopped_reading_is_disconnected_in_time(string command, double seconds)
    {
        await using var world = World.Start(new WorldOptions { Settings = "admin_users = alice", PipeCapacity = 512 });
        var listener = world.Login();
        Assert.Null(listener.Execute("listen jobs").Error);
        listener.PauseReading();
        var sender = world.LoginDirectly();
        for (var i = 0; i < 30; i++)
            sender.Execute($"notify jobs, '{new string('x', 7000)}'");
        world.AdvanceSeconds(11);
        Assert.Equal(1, world.Pooler.Host.ClientCount);

        Begin(world, command);
        world.AdvanceSeconds(seconds);

        // Only the console is left.
        Assert.Equal(1, world.Pooler.Host.ClientCount);
    }

    [Fact]
    public async Task A_client_stays_if_the_drain_is_canceled_and_gets_its_reset_in_the_next_one()
    {
        await using var world = Start("");
        var client = world.Login();
        var admin = world.Login("alice", "pgbouncer");
        for (var round = 0; round < 2; round++)
        {
            Assert.Equal("work", client.Execute("echo work").Row);
            Begin(world, Drain);
            Assert.Null(client.Execute(PoolReset).Error);
            Assert.Null(admin.Execute(Accept).Error);
            world.AdvanceSeconds(0.15);
        }

        world.AdvanceSeconds(10);
        Assert.Equal("work", client.Execute("echo work").Row);
    }

    [Theory]
    [InlineData($"{SessionPooling}\nserver_fast_close = 1")]
    [InlineData(Pinned)]
    public async Task A_client_whose_server_must_close_finishes_its_call(string settings)
    {
        await using var world = Start(settings);
        var client = world.Login();
        client.Execute("create temp table t");
        client.Execute("begin");
        world.Administer("RECONNECT");
        var admin = Begin(world, "WAIT_CLOSE");

        world.AdvanceSeconds(5.15);
        client.Execute("commit");
        world.AdvanceSeconds(0.09);
        Assert.Null(client.Execute(PoolReset).Error);
        world.AdvanceSeconds(0.5);

        Assert.Equal(("57P01", "WAIT_CLOSE"), (client.FatalError?.SqlState, admin.ReadResponse().Tag));
    }

    [Fact]
    public async Task shutdown_timeout_still_ends_a_transaction_on_time()
    {
        await using var world = Start("shutdown_timeout = 10");
        var client = world.Login();
        client.Execute("begin");
        Begin(world, "SHUTDOWN WAIT_FOR_CLIENTS");

        world.AdvanceSeconds(9.9);
        Assert.False(client.IsClosed);
        world.AdvanceSeconds(0.3);

        Assert.True(client.IsClosed && world.Pooler.ShutdownTask.IsCompleted);
    }

    [Fact]
    public async Task EVICT_is_only_for_an_old_process()
    {
        await using var world = Start("");
        var client = world.Login();

        var error = Begin(world, "EVICT app").ReadResponse().Error;
        world.AdvanceSeconds(2);

        Assert.Contains("use RECONNECT_CLIENTS", error?.Message, StringComparison.Ordinal);
        Assert.False(client.IsClosed);
    }

    internal static World Start(string settings) => World.Start($"admin_users = alice\n{settings}");

    /// <summary>Sends a command, and returns its console.</summary>
    internal static SimClient Begin(World world, string command)
    {
        var admin = world.Login("alice", "pgbouncer");
        admin.SendQuery(command);
        world.Run();
        return admin;
    }

    /// <summary>Returns a client whose transaction has just committed, 70 s after the command.</summary>
    internal static SimClient RunCallDuring(World world, string command, params (string, string)[] parameters)
    {
        var client = world.Login(parameters: parameters);
        if (world.Pooler.Host.Settings.SessionStateMode == Server.Config.SessionStateMode.Pin)
            client.Execute("create temp table t");
        client.Execute("begin");
        Begin(world, command);
        world.AdvanceSeconds(70);
        Assert.Equal("COMMIT", client.Execute("commit").Tag);
        return client;
    }
}
