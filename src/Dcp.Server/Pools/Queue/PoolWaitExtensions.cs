using Dcp.Net;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Pools;

/// <summary>Waits in a pool's queue that may end without a server.</summary>
internal static class PoolWaitExtensions
{
    /// <summary>Takes a server for dcp's own use; null if none is free in time. On that reactor.</summary>
    /// <param name="mayQueue">Asked if no server is free or being opened, so that a client has to release one.</param>
    internal static async Task<ServerConnection?> BorrowAsync(
        this Pool pool,
        Reactor reactor,
        TimeSpan timeout,
        Func<bool>? mayQueue = null
    )
    {
        Signal signal = new(reactor);
        Waiter waiter = new(signal);
        using Deadline deadline = new(signal, timeout);
        var server = pool.Rent(waiter);
        if (
            server is null
            && mayQueue is not null
            && pool.WithLock(NeedsRelease)
            && !mayQueue()
            && pool.TryCancelWait(waiter)
        )
            return null;
        while (server is null && waiter.Failure is null && !deadline.IsExpired)
        {
            await signal.WaitAsync();
            server = waiter.Server;
            waiter.Server = null;
        }

        if (server is null)
            pool.AbandonWait(waiter);
        return server;

        static bool NeedsRelease(PoolScheduler scheduler) =>
            scheduler.WaitingCount
            > scheduler.CountInState(ServerState.New) + scheduler.CountInState(ServerState.Tested);
    }

    /// <summary>A client that arrives now gets an idle server. Any thread.</summary>
    internal static bool HasFreeServer(this Pool pool) =>
        pool.WithLock(scheduler =>
            scheduler is { OldestIdle: not null, HasWaiters: false }
            && (pool.AutoSizer is null || scheduler.InUseCount < pool.Size)
        );

    /// <summary>
    /// Ends the wait of a client that will never want a server again, because of a timeout or its disconnection. A
    /// server that is on its way is released when it arrives. On the waiter's reactor.
    /// </summary>
    internal static void AbandonWait(this Pool pool, Waiter waiter)
    {
        if (!pool.TryCancelWait(waiter))
            waiter.IsAbandoned = true;
    }

    /// <summary>
    /// Ends the wait of a client that may want a server later. False if one is on its way, and will arrive. On the
    /// waiter's reactor.
    /// </summary>
    internal static bool TryCancelWait(this Pool pool, Waiter waiter)
    {
        // Another reactor may assign a server at any moment, so only the lock can tell whether that has happened.
        if (pool.WithLock(scheduler => scheduler.RemoveWaiter(waiter)))
            return true;
        if (waiter.IsAssigned)
            return false;
        if (waiter.Server is not { } server)
            return true;
        waiter.Server = null;
        if (server.DedicatedStartupParameters is null)
            pool.Return(server);
        else
            pool.Discard(server, CloseReason.ClientLeft);
        return true;
    }

    /// <summary>
    /// Ends the wait of all clients with <paramref name="error"/>, or only of those in login. Any thread.
    /// </summary>
    internal static void FailWaiters(this Pool pool, PoolError error, bool onlyInLogin)
    {
        var removed = pool.WithLock(scheduler =>
            scheduler.RemoveWaiters(onlyInLogin).Select(client => (Client: client, Sequence: client.Sequence)).ToArray()
        );
        foreach (var (client, sequence) in removed)
        {
            client.Reactor.Post(() =>
            {
                // The client may have ended this wait meanwhile, and begun another one.
                if (client.Sequence != sequence)
                    return;
                client.Failure = error;
                client.Signal.Set();
            });
        }
    }
}
