using Dcp.Server.Telemetry;

namespace Dcp.Server.Pools;

/// <summary>Brings a server to the client that it was assigned to, which may be on another reactor.</summary>
internal static class ServerHandoff
{
    /// <summary>Any thread.</summary>
    internal static void Begin(ServerConnection server, Waiter waiter)
    {
        if (ReferenceEquals(server.Reactor, waiter.Reactor) && waiter.Reactor.IsCurrent)
            Complete(server, waiter);
        else
            MoveToReactor(server, waiter);
    }

    /// <summary>
    /// Kept apart from <see cref="Begin"/>, so that only a server that changes its reactor needs an allocation.
    /// </summary>
    private static void MoveToReactor(ServerConnection server, Waiter waiter)
    {
        if (ReferenceEquals(server.Reactor, waiter.Reactor))
            waiter.Reactor.Post(() => Complete(server, waiter));
        else if (server.Reactor.IsCurrent)
            server.Connection!.MoveTo(waiter.Reactor, _ => Complete(server, waiter));
        else
            server.Reactor.Post(() => Begin(server, waiter));
    }

    private static void Complete(ServerConnection server, Waiter waiter)
    {
        waiter.IsAssigned = false;
        server.DropNotifications();
        if (!server.IsUsable)
        {
            Requeue(server, waiter);
        }
        else if (waiter.IsAbandoned)
        {
            server.Pool.Return(server);
        }
        else
        {
            waiter.Server = server;
            waiter.Signal.Set();
        }
    }

    private static void Requeue(ServerConnection server, Waiter waiter)
    {
        var pool = server.Pool;
        if (!waiter.IsAbandoned)
            pool.Requeue(waiter);
        if (waiter.RecordLostServer())
            ServerActivator.OnNewServerLost(server);
        else
            pool.Discard(server, CloseReason.ServerClosed);
        pool.Grow();
    }
}
