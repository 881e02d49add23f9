namespace Dcp.Server.Pools;

/// <content>
/// Figures for maintenance and reports. Any thread, so those of busy servers may be a moment old.
/// </content>
internal sealed partial class Pool
{
    /// <summary>Clients wait for a server.</summary>
    internal bool HasWaiters => WithLock(static scheduler => scheduler.HasWaiters);

    /// <summary>Clients waited a moment ago. It takes no lock.</summary>
    internal bool MayHaveWaiters => _scheduler.HasWaiters;

    /// <inheritdoc cref="PoolScheduler.LastResponseAt"/>
    internal long LastResponseAt => _scheduler.LastResponseAt;

    /// <inheritdoc cref="PoolScheduler.LoginFailure"/>
    internal PoolError? LoginFailure => WithLock(static scheduler => scheduler.LoginFailure);

    /// <summary>The time since which the longest-idle server is idle; null if none is.</summary>
    internal long? OldestIdleSince => WithLock(static scheduler => scheduler.OldestIdle?.IdleSince);

    /// <summary>The time since which <see cref="OnHeartbeat"/> has seen neither client nor server, or null.</summary>
    internal long? UnusedSince => WithLock(static scheduler => scheduler.UnusedSince);

    /// <summary>The number of servers that clients use, or would use if there were more.</summary>
    internal int ServerDemand => WithLock(static scheduler => scheduler.ServerDemand);

    /// <inheritdoc cref="PoolScheduler.WaitingCount"/>
    internal int WaitingCount => WithLock(static scheduler => scheduler.WaitingCount);

    internal long? OldestWaitSince => WithLock(static scheduler => scheduler.OldestWaitSince);

    internal bool IsShedding => WithLock(static scheduler => scheduler.Overload.IsShedding);

    internal bool IsUsed => ClientCount > 0 || !WithLock(static scheduler => scheduler.IsUnused);

    /// <summary>Clients wait for a server or hold one, or the pool's size may change.</summary>
    internal bool IsBusy =>
        AutoSizer is not null
        || Constraints.OverflowCount > 0
        || WithLock(static scheduler => scheduler.HasWaiters || scheduler.CountInState(ServerState.Active) > 0);

    /// <summary>The shared LISTEN connections that are open or wanted.</summary>
    internal int ListenerDemand =>
        WithLock(static scheduler =>
            scheduler.ListeningServers.Count + (scheduler.NeedsServer(ServerKind.Listening) ? 1 : 0)
        );

    /// <summary>The queue, and the servers that clients hold, at one moment. Cheaper than a snapshot.</summary>
    internal PoolActivity GetActivity() =>
        WithLock(scheduler => new PoolActivity(
            scheduler.WaitingCount + this.CountFollowers(),
            scheduler.OldestWaitSince,
            scheduler.Overload.AbandonedRequests,
            scheduler.CountInState(ServerState.Active) == 0
                ? []
                : [.. scheduler.Servers.Where(server => server.State == ServerState.Active).Cast<ServerConnection>()]
        ));

    internal int CountServers(Func<PooledServer, bool> matches)
    {
        lock (_lock)
            return _scheduler.Servers.Count(matches);
    }

    /// <summary><c>database/user</c>, the subject of the pool's problems.</summary>
    internal string GetName() => $"{Database.Name}/{User.Name}";

    /// <summary>The number of waiting clients if there is a <see cref="PoolStall"/>; otherwise 0.</summary>
    internal int CountStalledClients() =>
        WithLock(scheduler =>
        {
            if (scheduler.OldestWaitSince is not { } waitingSince || Constraints.IsPaused)
                return 0;
            var now = Reactors[0].Clock.GetTimestamp();
            HeldServer[] servers =
            [
                .. from ServerConnection server in scheduler.Servers
                where server.Kind == ServerKind.Shared
                select new HeldServer(server.IsPinned, Reactors[0].Elapsed(PoolStall.GetUnusedSince(server, now), now)),
            ];
            return PoolStall.Exists(Reactors[0].Elapsed(waitingSince, now), servers) ? scheduler.WaitingCount : 0;
        });
}
