using Dcp.Net;
using Dcp.Server.Pools;
using Dcp.Server.Session;
using Dcp.Server.Sql;
using Dcp.Server.Telemetry;
using Dcp.Simulation;
using Dcp.Wire;

namespace Dcp.Tests.Simulation.Threads;

/// <summary>
/// Two event loops meet over one client or server, in an order that threads bring about once in thousands of times.
/// </summary>
public sealed class ReactorRaceTests
{
    [Fact]
    public async Task A_client_that_cancels_while_a_server_is_in_transit_gets_its_responses()
    {
        await using var world = StartWithOneServer();
        var client = world.Login();
        var (session, other, server) = AcquireServer(world, client);
        client.SendQuery("echo never");
        client.SendQuery("echo afterwards");
        world.Run();
        MemoryTransport.RunInContext(other, () => server.Pool.Return(server));
        MemoryTransport.RunInContext(session.Reactor, () => Assert.False(session.Pool!.TryCancelWait(session.Waiter)));
        _ = CancelRequest.CancelAsync(session.Host, session);
        Turn(session.Reactor);
        world.Run();

        Assert.Equal("57014", client.ReadResponse().SqlState);
        Assert.Equal("afterwards", client.ReadResponse().Row);
        Assert.Equal("more", client.Execute("echo more").Row);
        world.AssertClean();
    }

    /// <param name="isNextSent">The client sends its next query with the one that it cancels.</param>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_failure_of_a_wait_that_was_given_up_does_not_reach_the_next_one(bool isNextSent)
    {
        await using var world = StartWithOneServer();
        var client = world.Login();
        var (session, other, server) = AcquireServer(world, client);
        client.SendQuery("echo never");
        if (isNextSent)
            client.SendQuery("echo afterwards");
        world.Run();
        server.Pool.FailWaiters(new PoolError(SqlState.ConnectionFailure, "gone"), onlyInLogin: false);
        MemoryTransport.RunInContext(session.Reactor, () =>
        {
            session.Waiter.IsCancelRequested = true;
            session.Signal.Set();
        });
        world.Run();
        Assert.Equal("57014", client.ReadResponse().SqlState);
        if (!isNextSent)
            client.SendQuery("echo afterwards");
        world.Run();
        Assert.False(client.IsClosed);

        MemoryTransport.RunInContext(other, () => server.Pool.Return(server));
        world.Run();
        Assert.Equal("afterwards", client.ReadResponse().Row);
        world.AssertClean();
    }

    /// <summary>
    /// A host is given up, and its connections are cut, while one of them is between two event loops. It is cut once,
    /// on its arrival.
    /// </summary>
    [Fact]
    public async Task A_server_that_is_closed_during_its_handoff_frees_its_slot()
    {
        await using var world = StartWithOneServer();
        var client = world.Login();
        var (_, other, server) = AcquireServer(world, client);
        client.SendQuery("echo answer");
        world.Run();
        MemoryTransport.RunInContext(other, () => server.Pool.Return(server));
        for (var turn = 0; IsOnReactor(other, server); turn++)
        {
            Assert.InRange(turn, 0, 10);
            Turn(other);
        }

        server.Pool.DrainTarget(server.TargetState!, CloseReason.HostDown, abort: true);
        Turn(other);
        world.Run();

        Assert.False(server.IsUsable);
        Assert.Equal("more", world.Login().Execute("echo more").Row);
        Assert.Equal(2, world.Database.LoginCount);
        world.AssertClean();
    }

    /// <summary>Clients that listened on this server get their notifications from another connection.</summary>
    [Fact]
    public async Task A_notification_that_comes_on_the_way_to_a_client_does_not_cost_the_server()
    {
        await using var world = StartWithOneServer();
        var client = world.Login();
        var (_, other, server) = AcquireServer(world, client);
        client.SendQuery("echo answer");
        world.Run();
        MemoryTransport.RunInContext(other, () =>
        {
            server.OnListening(ChannelSet.From(["news"]));
            server.Pool.Return(server);
            server.Connection!.PrependInput(
                MessageBytes.From(output => ServerMessages.WriteNotificationResponse(output, 1, "news", "one"))
            );
        });
        world.Run();

        Assert.Equal("answer", client.ReadResponse().Row);
        Assert.Equal(1, world.Database.LoginCount);
    }

    [Fact]
    public async Task A_server_that_dies_in_the_moment_in_which_a_client_gets_it_does_not_affect_the_client()
    {
        await using var world = StartWithOneServer();
        var client = world.Login();
        var session = GetSession(world, client);
        var server = Rent(world, session.Pool!, session.Reactor);
        client.SendQuery("echo answer");
        world.Run();
        MemoryTransport.RunInContext(session.Reactor, () =>
        {
            server.Pool.Return(server);
            server.Connection!.MarkBroken();
        });
        world.Run();

        Assert.Equal("answer", client.ReadResponse().Row);
        Assert.Equal(2, world.Database.LoginCount);
        world.AssertClean();
    }

    [Fact]
    public async Task An_exception_in_an_internal_query_leaks_no_pool_slot()
    {
        await using var world = StartWithOneServer();
        var client = world.Login();
        var (_, other, server) = AcquireServer(world, client);
        client.SendQuery("echo answer");
        Task<ErrorFields?>? pendingQuery = null;
        MemoryTransport.RunInContext(other, () =>
        {
            server.OnNotification = _ => throw new InvalidOperationException("a bug");
            server.Connection!.PrependInput(
                MessageBytes.From(output => ServerMessages.WriteNotificationResponse(output, 1, "news", "one"))
            );
            pendingQuery = ServerQuery.RunAsync(server, "echo x", TimeSpan.Zero);
        });
        world.Run();

        Assert.Equal("internal error", (await pendingQuery!)?.Message);
        Assert.False(server.IsUsable);
        Assert.Equal(1, world.Log.Count("a bug"));
        server.Pool.Discard(server, CloseReason.InternalError);
        world.Run();
        Assert.Equal("answer", client.ReadResponse().Row);
    }

    private static World StartWithOneServer() =>
        World.Start(new WorldOptions { Reactors = 2, Settings = "default_pool_size = 1" });

    /// <summary>Takes the pool's only server to the event loop on which the client does not live.</summary>
    private static (ClientSession Session, Reactor Other, ServerConnection Server) AcquireServer(
        World world,
        SimClient client
    )
    {
        var session = GetSession(world, client);
        var other = world.Network.Reactors.Single(reactor => reactor != session.Reactor);
        return (session, other, Rent(world, session.Pool!, other));
    }

    private static ClientSession GetSession(World world, SimClient client) =>
        world.Pooler.Host.CancelKeys.Find(client.ProcessId, client.CancelKey.Span)!;

    private static ServerConnection Rent(World world, Pool pool, Reactor reactor)
    {
        Waiter waiter = new(new Signal(reactor));
        ServerConnection? server = null;
        MemoryTransport.RunInContext(reactor, () => server = pool.Rent(waiter));
        world.Run();
        return server ?? waiter.Server!;
    }

    private static void Turn(Reactor reactor) => ((MemoryReactor)reactor).RunTurn();

    private static bool IsOnReactor(Reactor reactor, ServerConnection server)
    {
        var isOnReactor = false;
        MemoryTransport.RunInContext(reactor, () => isOnReactor = server.Connection!.IsOnCurrentReactor);
        return isOnReactor;
    }
}
