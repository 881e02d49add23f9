using Dcp.Server.Session;
using Dcp.Wire;

namespace Dcp.Tests.Simulation;

public sealed class CancelTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task A_cancel_request_cancels_only_the_query_of_the_matching_client(int reactors)
    {
        await using var world = World.Start(new WorldOptions { ReactorCount = reactors });
        var (one, two) = (world.Login(), world.Login());
        one.SendQuery("sleep 60000");
        two.SendQuery("sleep 60000");
        world.Run();
        var canceller = world.Cancel(one);
        world.Run();

        Assert.Equal("57014", one.ReadResponse().SqlState);
        Assert.Equal(0, two.ResponseCount);
        Assert.True(canceller.IsClosed);
        Assert.Equal("well", one.Execute("echo well").Row);
        Assert.Equal(2, world.Database.LoginCount);
        world.AssertClean();
    }

    /// <summary>The query and its cancel request use different connections, so the cancel may be read first.</summary>
    [Fact]
    [WholeRequests("The whole query must arrive before the cancel request is handled.")]
    public async Task A_cancel_request_that_overtakes_its_query_still_cancels_it()
    {
        await using var world = World.Start();
        var host = world.Pooler.Host;
        var client = world.Login();
        var session = host.CancelKeys.Find(client.ProcessId)!;
        var loopIterations = 0;
        client.SendQuery("echo x");
        session.Reactor.Post(CountIterations);
        world.Run();
        client.ReadResponse();

        client.SendQuery("sleep 60000");
        session.Reactor.Post(CancelInLastIteration);
        world.Run();
        Assert.Equal("57014", client.ReadResponse().SqlState);
        world.AssertClean();

        // Counts the reactor's loop iterations until the session has read a query.
        void CountIterations()
        {
            if (session.State != ClientState.Idle)
                return;
            loopIterations++;
            session.Reactor.Post(CountIterations);
        }

        // Cancels in the last iteration, when the query has arrived but is still unread.
        void CancelInLastIteration()
        {
            if (--loopIterations > 1)
                session.Reactor.Post(CancelInLastIteration);
            else
                _ = CancelRequest.CancelAsync(host, session);
        }
    }

    /// <summary>Another dcp sends such a leading Sync to check that its connection is alive.</summary>
    [Fact]
    public async Task A_query_behind_a_Sync_can_be_cancelled_while_it_waits_for_a_server()
    {
        await using var world = World.Start("default_pool_size = 1");
        var (one, two) = (world.Login(), world.Login());
        one.SendQuery("sleep 60000");
        world.Run();
        two.Send(output =>
        {
            FrontendMessages.WriteSync(output);
            FrontendMessages.WriteQuery(output, "echo x");
        });
        world.Run();
        Assert.Null(two.ReadResponse().SqlState);
        Assert.Equal(0, two.ResponseCount);

        world.Cancel(two);
        world.Run();
        Assert.Equal("57014", two.ReadResponse().SqlState);
        world.AssertClean();
    }

    /// <summary>
    /// A server of protocol 3.2 may have keys of up to 256 bytes. Clients get dcp's own keys, and never see the
    /// server's.
    /// </summary>
    [Theory]
    [InlineData(5)]
    [InlineData(256)]
    public async Task A_long_server_cancel_key_is_sent_back_unchanged(int length)
    {
        await using var world = World.Start();
        world.Database.CancelKeyLength = length;
        var client = world.Login();
        Assert.Equal(4, client.CancelKey.Length);
        client.SendQuery("sleep 60000");
        world.Run();
        world.Cancel(client);
        world.Run();

        Assert.Equal("57014", client.ReadResponse().SqlState);
        world.AssertClean();
    }

    [Fact]
    public async Task A_wrong_key_cancels_nothing()
    {
        await using var world = World.Start();
        var client = world.Login();
        client.SendQuery("sleep 60000");
        world.Run();
        var canceller = world.Connect();
        canceller.Send(output => FrontendMessages.WriteCancelRequest(output, client.ProcessId, [1, 2, 3, 4]));
        world.Run();

        Assert.True(canceller.IsClosed);
        Assert.Equal(0, client.ResponseCount);
        Assert.Equal(0, world.Database.CancelCount);
        world.AssertClean();
    }

    [Fact]
    public async Task A_cancel_request_for_an_idle_client_is_not_forwarded()
    {
        await using var world = World.Start();
        var client = world.Login();
        client.Execute("begin");
        var canceller = world.Cancel(client);
        world.Run();

        Assert.True(canceller.IsClosed);
        Assert.Equal(0, world.Database.CancelCount);
        Assert.Equal("COMMIT", client.Execute("commit").Tag);
        world.AssertClean();
    }

    [Fact]
    public async Task The_cancel_connection_stays_open_until_the_database_confirms()
    {
        await using var world = World.Start();
        world.Database.CancelDelay = TimeSpan.FromSeconds(1);
        var client = world.Login();
        client.SendQuery("sleep 60000");
        world.Run();
        var canceller = world.Cancel(client);
        world.AdvanceSeconds(0.9);
        Assert.False(canceller.IsClosed);
        world.AdvanceSeconds(0.2);

        Assert.True(canceller.IsClosed);
        Assert.Equal("57014", client.ReadResponse().SqlState);
        world.AssertClean();
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task A_late_cancel_never_hits_the_next_client(int reactors)
    {
        await using var world = World.Start(
            new WorldOptions { ReactorCount = reactors, Settings = "default_pool_size = 1" }
        );
        world.Database.CancelDelay = TimeSpan.FromSeconds(2);
        var (one, two) = (world.Login(), world.Login());
        one.SendQuery("sleep 1000");
        world.Run();
        world.Cancel(one);
        two.SendQuery("sleep 5000");
        world.AdvanceSeconds(1.5);

        // The first query has its response, but no other client may use the server until the database has closed the
        // cancel connection.
        Assert.Equal("slept", one.ReadResponse().Row);
        Assert.Equal(1, world.PoolStats().BeingCanceledCount);
        Assert.Single(world.Database.GetExecuted("sleep"));
        world.AdvanceSeconds(10);

        Assert.Equal("slept", two.ReadResponse().Row);
        Assert.Equal(1, world.Database.LoginCount);
        world.AssertClean();
    }

    [Fact]
    public async Task A_server_whose_cancel_is_never_confirmed_is_closed_and_not_used_again()
    {
        await using var world = World.Start("default_pool_size = 1\ncancel_wait_timeout = 3");
        world.Database.CancelDelay = TimeSpan.FromSeconds(5);
        var (one, two) = (world.Login(), world.Login());
        one.SendQuery("sleep 1000");
        world.Run();
        var canceller = world.Cancel(one);
        two.SendQuery("sleep 30000");
        world.AdvanceSeconds(4);
        Assert.True(canceller.IsClosed);
        world.AdvanceSeconds(40);

        Assert.Equal("slept", two.ReadResponse().Row);
        Assert.Equal(2, world.Database.LoginCount);
        world.AssertClean();
    }

    [Fact]
    public async Task A_cancel_wait_timeout_of_0_waits_for_as_long_as_it_takes()
    {
        await using var world = World.Start("cancel_wait_timeout = 0");
        world.Database.CancelDelay = TimeSpan.FromSeconds(60);
        var client = world.Login();
        client.SendQuery("sleep 120000");
        world.Run();
        world.Cancel(client);
        world.AdvanceSeconds(61);

        Assert.Equal("57014", client.ReadResponse().SqlState);
        Assert.Equal("well", client.Execute("echo well").Row);
        Assert.Equal(1, world.Database.LoginCount);
        world.AssertClean();
    }

    [Fact]
    public async Task A_cancel_that_cannot_reach_the_database_is_harmless()
    {
        await using var world = World.Start("default_pool_size = 1");
        var client = world.Login();
        client.SendQuery("sleep 1000");
        world.Run();
        world.Database.StopListening();
        var canceller = world.Cancel(client);
        world.AdvanceSeconds(2);

        Assert.True(canceller.IsClosed);
        Assert.Equal("slept", client.ReadResponse().Row);
        Assert.Equal(1, world.PoolStats().IdleCount);
        world.AssertClean();
    }

    [Fact]
    public async Task A_storm_of_cancels_opens_few_connections_to_the_database()
    {
        await using var world = World.Start();
        world.Database.CancelDelay = TimeSpan.FromSeconds(1);
        var client = world.Login();
        client.SendQuery("sleep 60000");
        world.Run();
        for (var i = 0; i < 50; i++)
            world.Cancel(client);
        world.Run();

        Assert.InRange(world.Database.CancelCount, 1, 2);
        world.AdvanceSeconds(3);
        Assert.Equal("57014", client.ReadResponse().SqlState);
        Assert.Equal(1, world.Pooler.Host.ClientCount);
        world.AssertClean();
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task A_queued_query_is_cancelled_and_its_client_stays_connected(int reactors)
    {
        await using var world = World.Start(
            new WorldOptions { ReactorCount = reactors, Settings = "default_pool_size = 1" }
        );
        var (busy, waiting, next) = (world.Login(), world.Login(), world.Login());
        busy.SendQuery("sleep 1000");
        world.Run();
        waiting.SendQuery("echo never");
        next.SendQuery("echo next");
        world.Run();
        var canceller = world.Cancel(waiting);
        world.Run();

        Assert.True(canceller.IsClosed);
        Assert.Equal("57014", waiting.ReadResponse().SqlState);
        Assert.Equal(0, world.Database.CancelCount);
        waiting.SendQuery("echo afterwards");
        world.AdvanceSeconds(2);
        Assert.Equal("slept", busy.ReadResponse().Row);
        Assert.Equal("next", next.ReadResponse().Row);
        Assert.Equal("afterwards", waiting.ReadResponse().Row);
        Assert.DoesNotContain("echo never", world.Database.GetExecuted("echo"));
        world.AssertClean();
    }

    [Fact]
    public async Task Cancelling_a_waiting_pipeline_discards_messages_up_to_its_Sync()
    {
        await using var world = World.Start("default_pool_size = 1");
        var (busy, waiting) = (world.Login(), world.Login());
        busy.SendQuery("sleep 1000");
        world.Run();
        waiting.Transcript = [];
        waiting.Send(output =>
        {
            FrontendMessages.WriteParse(output, "a", "echo never");
            FrontendMessages.WriteBind(output, "", "a", [], [], []);
            FrontendMessages.WriteExecute(output, ""u8);
        });
        world.Run();
        world.Cancel(waiting);
        world.Run();
        Assert.Single(waiting.Transcript);
        Assert.Contains("57014", waiting.Transcript[0], StringComparison.Ordinal);
        waiting.Send(output =>
        {
            FrontendMessages.WriteDescribe(output, ObjectKind.Portal, ""u8);
            FrontendMessages.WriteSync(output);
            FrontendMessages.WriteParse(output, "a", "echo later");
            FrontendMessages.WriteBind(output, "", "a", [], [], []);
            FrontendMessages.WriteExecute(output, ""u8);
            FrontendMessages.WriteSync(output);
        });
        world.AdvanceSeconds(2);

        Assert.Equal("57014", waiting.ReadResponse().SqlState);
        Assert.Equal("later", waiting.ReadResponse().Row);
        Assert.DoesNotContain("echo never", world.Database.GetExecuted("echo"));
        world.AssertClean();
    }

    [Theory]
    [InlineData(3)]
    [InlineData(9)]
    public async Task The_remainder_of_a_long_statement_cancelled_in_the_queue_is_dropped(int firstChunkLength)
    {
        await using var world = World.Start("default_pool_size = 1");
        var (busy, waiting) = (world.Login(), world.Login());
        busy.SendQuery("sleep 1000");
        world.Run();
        System.Buffers.ArrayBufferWriter<byte> query = new();
        FrontendMessages.WriteParse(query, "", "echo " + new string('x', 100_000));
        FrontendMessages.WriteSync(query);
        FrontendMessages.WriteQuery(query, "echo last");
        waiting.SendBytes(query.WrittenSpan[..firstChunkLength]);
        world.Run();
        waiting.SendBytes(query.WrittenSpan[firstChunkLength..60_000]);
        world.Run();
        world.Cancel(waiting);
        world.Run();
        waiting.SendBytes(query.WrittenSpan[60_000..]);
        world.AdvanceSeconds(2);

        Assert.Equal("57014", waiting.ReadResponse().SqlState);
        Assert.Equal("last", waiting.ReadResponse().Row);
        world.AssertClean();
    }

    [Fact]
    public async Task A_disconnected_client_cannot_be_cancelled()
    {
        await using var world = World.Start("default_pool_size = 1");
        var (one, two) = (world.Login(), world.Login());
        one.Execute("echo one");
        one.Terminate();
        two.SendQuery("sleep 1000");
        world.Run();
        var canceller = world.Connect();
        canceller.Send(output => FrontendMessages.WriteCancelRequest(output, one.ProcessId, one.CancelKey.Span));
        world.AdvanceSeconds(2);

        Assert.Equal("slept", two.ReadResponse().Row);
        Assert.Equal(0, world.Database.CancelCount);
        world.AssertClean();
    }

    [Fact]
    public async Task A_truncated_cancel_request_and_an_overlong_key_are_harmless()
    {
        await using var world = World.Start();
        var client = world.Login();
        var truncatedRequest = world.Connect();
        truncatedRequest.SendBytes([0, 0, 0, 16, 4, 210, 22, 46, 0, 0]);
        var overlongRequest = world.Connect();
        overlongRequest.Send(output => FrontendMessages.WriteCancelRequest(output, client.ProcessId, new byte[200]));
        world.Run();
        truncatedRequest.Abort();
        world.Run();

        Assert.True(overlongRequest.IsClosed);
        Assert.Equal(1, world.Pooler.Host.ClientCount);
        world.AssertClean();
    }
}
