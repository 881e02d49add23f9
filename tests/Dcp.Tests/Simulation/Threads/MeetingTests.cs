using Dcp.Net;
using Dcp.Server.Pools;
using Dcp.Server.Session;
using Dcp.Server.Sql;
using Dcp.Simulation;
using Dcp.Wire;

namespace Dcp.Tests.Simulation.Threads;

/// <summary>
/// Two event loops meet over one client or server, in an order that threads bring about once in thousands of times.
/// </summary>
public sealed class MeetingTests
{
    [Fact]
    public async Task A_client_that_cancels_while_a_server_is_on_its_way_gets_its_answers()
    {
        await using var world = StartWithOneServer();
        var client = world.Login();
        var (session, other, server) = TakeServer(world, client);
        client.Query("echo never");
        client.Query("echo afterwards");
        world.Run();
        MemoryTransport.Within(other, () => server.Pool.Return(server));
        MemoryTransport.Within(session.Reactor, () => Assert.False(session.Pool!.Withdraw(session.Waiter)));
        _ = CancelRequest.CancelAsync(session.Host, session);
        Turn(session.Reactor);
        world.Run();

        Assert.Equal("57014", client.Take().SqlState);
        Assert.Equal("afterwards", client.Take().Row);
        Assert.Equal("more", client.Ask("echo more").Row);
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
        var (session, other, server) = TakeServer(world, client);
        client.Query("echo never");
        if (isNextSent)
            client.Query("echo afterwards");
        world.Run();
        server.Pool.FailWaiters(new PoolError(SqlState.ConnectionFailure, "gone"), onlyInLogin: false);
        MemoryTransport.Within(session.Reactor, () =>
        {
            session.Waiter.IsCancelAsked = true;
            session.Signal.Set();
        });
        world.Run();
        Assert.Equal("57014", client.Take().SqlState);
        if (!isNextSent)
            client.Query("echo afterwards");
        world.Run();
        Assert.False(client.IsClosed);

        MemoryTransport.Within(other, () => server.Pool.Return(server));
        world.Run();
        Assert.Equal("afterwards", client.Take().Row);
        world.AssertClean();
    }

    /// <summary>
    /// A host is given up, and its connections are cut, while one of them is between two event loops. It is cut once,
    /// on its arrival.
    /// </summary>
    [Fact]
    public async Task A_server_that_is_cut_on_its_way_to_a_client_leaves_its_place_to_another()
    {
        await using var world = StartWithOneServer();
        var client = world.Login();
        var (_, other, server) = TakeServer(world, client);
        client.Query("echo answer");
        world.Run();
        MemoryTransport.Within(other, () => server.Pool.Return(server));
        for (var turn = 0; IsHere(other, server); turn++)
        {
            Assert.InRange(turn, 0, 10);
            Turn(other);
        }

        server.Pool.Leave(server.Member!, "the host is down", cut: true);
        Turn(other);
        world.Run();

        Assert.False(server.IsUsable);
        Assert.Equal("more", world.Login().Ask("echo more").Row);
        Assert.Equal(2, world.Database.LoginCount);
        world.AssertClean();
    }

    /// <summary>Clients that listened on this server get their notifications from another connection.</summary>
    [Fact]
    public async Task A_notification_that_comes_on_the_way_to_a_client_does_not_cost_the_server()
    {
        await using var world = StartWithOneServer();
        var client = world.Login();
        var (_, other, server) = TakeServer(world, client);
        client.Query("echo answer");
        world.Run();
        MemoryTransport.Within(other, () =>
        {
            server.Channels = ChannelSet.Of(["news"]);
            server.Pool.Return(server);
            server.Connection!.PutBack(
                Written.Bytes(output => ServerMessages.WriteNotificationResponse(output, 1, "news", "one"))
            );
        });
        world.Run();

        Assert.Equal("answer", client.Take().Row);
        Assert.Equal(1, world.Database.LoginCount);
    }

    [Fact]
    public async Task A_server_that_dies_in_the_moment_in_which_a_client_gets_it_costs_the_client_nothing()
    {
        await using var world = StartWithOneServer();
        var client = world.Login();
        var session = SessionOf(world, client);
        var server = Rent(world, session.Pool!, session.Reactor);
        client.Query("echo answer");
        world.Run();
        MemoryTransport.Within(session.Reactor, () =>
        {
            server.Pool.Return(server);
            server.Connection!.Break();
        });
        world.Run();

        Assert.Equal("answer", client.Take().Row);
        Assert.Equal(2, world.Database.LoginCount);
        world.AssertClean();
    }

    [Fact]
    public async Task An_exception_in_a_question_of_dcps_own_costs_the_pool_no_place()
    {
        await using var world = StartWithOneServer();
        var client = world.Login();
        var (_, other, server) = TakeServer(world, client);
        client.Query("echo answer");
        Task<ErrorFields?>? asked = null;
        MemoryTransport.Within(other, () =>
        {
            server.Notified = _ => throw new InvalidOperationException("a bug");
            server.Connection!.PutBack(
                Written.Bytes(output => ServerMessages.WriteNotificationResponse(output, 1, "news", "one"))
            );
            asked = ServerQuery.RunAsync(server, "echo x", TimeSpan.Zero);
        });
        world.Run();

        Assert.Equal("internal error", (await asked!)?.Message);
        Assert.False(server.IsUsable);
        Assert.Equal(1, world.Log.Count("a bug"));
        server.Pool.Discard(server, "internal error");
        world.Run();
        Assert.Equal("answer", client.Take().Row);
    }

    private static World StartWithOneServer() =>
        World.Start(new WorldOptions { Reactors = 2, Settings = "default_pool_size = 1" });

    /// <summary>Takes the pool's only server to the event loop on which the client does not live.</summary>
    private static (ClientSession Session, Reactor Other, ServerConnection Server) TakeServer(
        World world,
        SimClient client
    )
    {
        var session = SessionOf(world, client);
        var other = world.Network.Reactors.Single(reactor => reactor != session.Reactor);
        return (session, other, Rent(world, session.Pool!, other));
    }

    private static ClientSession SessionOf(World world, SimClient client) =>
        world.Pooler.Host.CancelKeys.Find(client.ProcessId, client.CancelKey.Span)!;

    private static ServerConnection Rent(World world, Pool pool, Reactor reactor)
    {
        Waiter waiter = new(new Signal(reactor));
        ServerConnection? server = null;
        MemoryTransport.Within(reactor, () => server = pool.Rent(waiter));
        world.Run();
        return server ?? waiter.Server!;
    }

    private static void Turn(Reactor reactor) => ((MemoryReactor)reactor).Turn();

    private static bool IsHere(Reactor reactor, ServerConnection server)
    {
        var isHere = false;
        MemoryTransport.Within(reactor, () => isHere = server.Connection!.IsHere);
        return isHere;
    }
}
