namespace Dcp.Server.Pools;

/// <summary>Ends a client's wait in a pool's queue without a server.</summary>
internal static class WaitEnd
{
    /// <summary>
    /// Ends the wait of a client that will never want a server again, because of a timeout or its disconnection. A
    /// server that is on its way is given back when it arrives. On the waiter's reactor.
    /// </summary>
    internal static void Abandon(this Pool pool, Waiter waiter)
    {
        if (!pool.Withdraw(waiter))
            waiter.Abandoned = true;
    }

    /// <summary>
    /// Ends the wait of a client that may want a server later. False if one is on its way, and will arrive. On the
    /// waiter's reactor.
    /// </summary>
    internal static bool Withdraw(this Pool pool, Waiter waiter)
    {
        // The claim of other clients lapses later, so that those that give up and retry keep their pool's turn.
        if (waiter.Kind != ServerKind.Shared)
            pool.Set.Turns.End(pool, waiter.Kind);
        // Another reactor may assign a server at any moment, so only the lock can tell whether that has happened.
        if (pool.UnderLock(state => state.Abandon(waiter)))
            return true;
        if (waiter.Assigned)
            return false;
        if (waiter.Server is not { } server)
            return true;
        waiter.Server = null;
        if (server.Startup is null)
            pool.Return(server);
        else
            pool.Discard(server, PoolReason.ClientLeft);
        return true;
    }

    /// <summary>
    /// Ends the wait of all clients with <paramref name="error"/>, or only of those in login. Any thread.
    /// </summary>
    internal static void FailWaiters(this Pool pool, PoolError error, bool onlyInLogin)
    {
        var dismissed = pool.UnderLock(state =>
            state.Dismiss(onlyInLogin).Select(client => (Client: client, Wait: client.Number)).ToArray()
        );
        foreach (var (client, wait) in dismissed)
        {
            client.Reactor.Post(() =>
            {
                // The client may have ended this wait meanwhile, and begun another one.
                if (client.Number != wait)
                    return;
                client.Failure = error;
                client.Signal.Set();
            });
        }
    }
}
