using Dcp.Net;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Pools;

/// <content>
/// Waits that may end without a server, and the signs of overload that they give.
/// </content>
internal sealed partial class Pool
{
    /// <summary>Takes a server for dcp's own use; null if none is free in time. On that reactor.</summary>
    /// <param name="mayQueue">Asked if no server is free or being opened, so that a client has to release one.</param>
    internal async Task<ServerConnection?> BorrowAsync(Reactor reactor, TimeSpan timeout, Func<bool>? mayQueue = null)
    {
        Signal signal = new(reactor);
        Waiter waiter = new(signal) { IsInternal = true };
        using Deadline deadline = new(signal, timeout);
        var server = Rent(waiter);
        if (server is null && mayQueue is not null && WithLock(NeedsRelease) && !mayQueue() && TryCancelWait(waiter))
            return null;
        while (server is null && waiter.Failure is null && !deadline.IsExpired)
        {
            await signal.WaitAsync();
            server = waiter.Server;
            waiter.Server = null;
        }

        if (server is null)
            AbandonWait(waiter);
        return server;

        static bool NeedsRelease(PoolScheduler scheduler) =>
            scheduler.WaitingCount
            > scheduler.CountInState(ServerState.New) + scheduler.CountInState(ServerState.Tested);
    }

    /// <summary>A client that arrives now gets an idle server. Any thread.</summary>
    internal bool HasFreeServer() =>
        WithLock(scheduler =>
            scheduler is { OldestIdle: not null, HasWaiters: false }
            && (AutoSizer is null || scheduler.InUseCount < Size)
        );

    /// <summary>
    /// Ends the wait of a client that will never want a server again, because of a timeout or its disconnection. A
    /// server that is on its way is released when it arrives. On the waiter's reactor.
    /// </summary>
    internal void AbandonWait(Waiter waiter)
    {
        if (!TryCancelWait(waiter))
            waiter.IsAbandoned = true;
    }

    /// <summary>
    /// Ends the wait of a client that may want a server later. False if one is on its way, and will arrive. On the
    /// waiter's reactor.
    /// </summary>
    internal bool TryCancelWait(Waiter waiter)
    {
        waiter.Pipeline?.Withdraw(waiter);

        // Another reactor may assign a server at any moment, so only the lock can tell whether that has happened.
        if (WithLock(scheduler => scheduler.RemoveWaiter(waiter)))
            return true;
        if (waiter.IsAssigned)
            return false;
        if (waiter.Server is not { } server)
            return true;
        waiter.Server = null;
        if (server.DedicatedStartupParameters is null)
            Return(server);
        else
            Discard(server, CloseReason.ClientLeft);
        return true;
    }

    /// <summary>
    /// Ends the wait of all clients with <paramref name="error"/>, or only of those in login. Any thread.
    /// </summary>
    internal void FailWaiters(PoolError error, bool onlyInLogin)
    {
        var removed = WithLock(scheduler =>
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

    /// <inheritdoc cref="PoolScheduler.TakeFollowers"/>
    internal void TakeFollowers(IReadPipeline pipeline, Reactor reactor)
    {
        lock (_lock)
            _scheduler.TakeFollowers(pipeline, reactor.Index, reactor.Now);
    }

    /// <inheritdoc cref="PoolScheduler.Requeue"/>
    internal void Requeue(Waiter waiter) => WithLock(scheduler => scheduler.Requeue(waiter));

    /// <inheritdoc cref="OverloadController.SetApplication"/>
    internal void SetApplication(Waiter waiter, string name, bool isBackground) =>
        WithLock(scheduler => scheduler.Overload.SetApplication(waiter, name, isBackground));

    /// <inheritdoc cref="OverloadController.OnLeftQueue"/>
    internal void OnLeftQueue(Waiter waiter, long now) =>
        WithLock(scheduler => scheduler.Overload.OnLeftQueue(waiter, now));

    /// <inheritdoc cref="OverloadController.OnAbandoned"/>
    internal void OnAbandoned(Waiter waiter, ServerConnection server, long now) =>
        WithLock(scheduler => scheduler.Overload.OnAbandoned(waiter, server, scheduler.InUseCount, now));

    /// <inheritdoc cref="OverloadController.OnRejected"/>
    internal void OnRejected(Waiter waiter, long now) =>
        WithLock(scheduler => scheduler.Overload.OnRejected(waiter, scheduler.InUseCount, now));
}
