using Dcp.Net;
using Dcp.Server.Pools;
using Dcp.Server.Session;
using Dcp.Server.Sql;
using Dcp.Server.Telemetry;
using Dcp.Simulation;
using Dcp.Wire;

namespace Dcp.Tests.Simulation.Threads;

/// <summary>
/// Races between two reactors over one client or server, in orders that real threads produce only rarely.
/// </summary>
public sealed class ReactorRaceTests
{
    [Fact]
    public async Task A_client_that_cancels_while_a_server_is_in_transit_gets_its_responses()
    {
        await using var world = StartWithOneServer();
        var client = world.Login();
        var (session, otherReactor, server) = AcquireServer(world, client);
        client.SendQuery("echo never");
        world.Run();
        MemoryTransport.RunInContext(otherReactor, () => server.Pool.Return(server));
        MemoryTransport.RunInContext(session.Reactor, () => Assert.False(session.Pool!.TryCancelWait(session.Waiter)));
        _ = CancelRequest.CancelAsync(session.Host, session);
        RunTurn(session.Reactor);
        world.Run();

        Assert.Equal("57014", client.ReadResponse().SqlState);
        Assert.Equal("more", client.Execute("echo more").Row);
        world.AssertClean();
    }

    [Fact]
    public async Task The_error_of_a_cancelled_wait_does_not_fail_the_next_request()
    {
        await using var world = StartWithOneServer();
        var client = world.Login();
        var (session, otherReactor, server) = AcquireServer(world, client);
        client.SendQuery("echo never");

        world.Run();
        server.Pool.FailWaiters(new PoolError(SqlState.ConnectionFailure, "gone"), onlyInLogin: false);
        MemoryTransport.RunInContext(session.Reactor, () =>
        {
            session.Waiter.IsCancelRequested = true;
            session.Signal.Set();
        });
        world.Run();
        Assert.Equal("57014", client.ReadResponse().SqlState);

        client.SendQuery("echo afterwards");
        world.Run();
        Assert.False(client.IsClosed);

        MemoryTransport.RunInContext(otherReactor, () => server.Pool.Return(server));
        world.Run();
        Assert.Equal("afterwards", client.ReadResponse().Row);
        world.AssertClean();
    }

    /// <summary>
    /// A host's connections are aborted while one is moving between reactors. That connection is aborted once, on
    /// arrival.
    /// </summary>
    [Fact]
    public async Task A_server_that_is_closed_during_its_handoff_frees_its_slot()
    {
        await using var world = StartWithOneServer();
        var client = world.Login();
        var (_, otherReactor, server) = AcquireServer(world, client);
        client.SendQuery("echo answer");
        world.Run();
        MemoryTransport.RunInContext(otherReactor, () => server.Pool.Return(server));
        for (var turn = 0; IsOnReactor(otherReactor, server); turn++)
        {
            Assert.InRange(turn, 0, 10);
            RunTurn(otherReactor);
        }

        server.Pool.DrainTarget(server.TargetState!, CloseReason.HostDown, abortsBusy: true);
        RunTurn(otherReactor);
        world.Run();

        Assert.False(server.IsUsable);
        Assert.Equal("more", world.Login().Execute("echo more").Row);
        Assert.Equal(2, world.Database.LoginCount);
        world.AssertClean();
    }

    /// <summary>Clients that listened on this server get their notifications from another connection.</summary>
    [Fact]
    public async Task A_notification_during_a_handoff_does_not_close_the_server()
    {
        await using var world = StartWithOneServer();
        var client = world.Login();
        var (_, otherReactor, server) = AcquireServer(world, client);
        client.SendQuery("echo answer");
        world.Run();
        MemoryTransport.RunInContext(otherReactor, () =>
        {
            server.OnChannelsChanged(ChannelSet.From(["news"]));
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
    public async Task A_server_that_dies_just_as_it_is_assigned_causes_no_client_error()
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
        var (_, otherReactor, server) = AcquireServer(world, client);
        client.SendQuery("echo answer");
        Task<ErrorFields?>? pendingQuery = null;
        MemoryTransport.RunInContext(otherReactor, () =>
        {
            server.RouteNotifications(_ => throw new InvalidOperationException("a bug"));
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
        World.Start(new WorldOptions { ReactorCount = 2, Settings = "default_pool_size = 1" });

    /// <summary>Acquires the pool's only server on the reactor that does not own the client.</summary>
    private static (ClientSession Session, Reactor OtherReactor, ServerConnection Server) AcquireServer(
        World world,
        SimClient client
    )
    {
        var session = GetSession(world, client);
        var otherReactor = world.Network.Reactors.Single(reactor => reactor != session.Reactor);
        return (session, otherReactor, Rent(world, session.Pool!, otherReactor));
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

    private static void RunTurn(Reactor reactor) => ((MemoryReactor)reactor).RunTurn();

    private static bool IsOnReactor(Reactor reactor, ServerConnection server)
    {
        var isOnReactor = false;
        MemoryTransport.RunInContext(reactor, () => isOnReactor = server.Connection!.IsOnCurrentReactor);
        return isOnReactor;
    }
}
