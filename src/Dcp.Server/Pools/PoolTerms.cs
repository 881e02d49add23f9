namespace Dcp.Server.Pools;

/// <summary>The conditions that a pool does not set itself: shared limits, pauses, and its minimum.</summary>
internal interface IPoolTerms
{
    /// <summary>Clients get no server.</summary>
    bool IsPaused { get; }

    /// <summary>The number of servers that stay open when idle.</summary>
    int Minimum { get; }

    /// <summary>More servers are open than a limit shared by all nodes or databases allows.</summary>
    bool IsOver { get; }

    /// <summary>Takes a place for one more server. Null if there was one.</summary>
    PlaceRefusal? TryTake(ServerKind kind, PlaceNeed need);

    /// <summary>
    /// Decides whether a server that came back has to make room for another pool. Returns the limit that they share;
    /// null if the server may stay. The caller closes it.
    /// </summary>
    /// <param name="isOnly">The pool has no other server.</param>
    Budget? Yield(PooledServer server, bool isOnly, bool hasWaiters, long now);

    /// <summary>Creates a server that is to be opened.</summary>
    /// <param name="home">Index of its reactor.</param>
    /// <param name="client">The client that has the server alone, or null.</param>
    PooledServer Create(int home, Waiter? client);
}

/// <summary>The urgency of a new server, which decides between pools at a shared limit.</summary>
internal enum PlaceNeed : byte
{
    /// <summary>No client waits for it.</summary>
    Spare,

    /// <summary>As <see cref="More"/>, for a pool in the background. It gets places that no other pool wants.</summary>
    Background,

    /// <summary>Clients wait, and the pool has other servers for them.</summary>
    More,

    /// <summary>Clients wait, and the pool has no server for them. It makes a claim: see <see cref="Turns"/>.</summary>
    First,
}

/// <summary>The reason why no further server may be opened now.</summary>
/// <param name="Limit">The limit that is reached; null if servers are opened too fast.</param>
/// <param name="Pause">Time until the next one may be opened.</param>
internal readonly record struct PlaceRefusal(Budget? Limit, TimeSpan Pause);

/// <summary>The terms of a running pool. Any thread.</summary>
internal sealed class PoolTerms(Pool pool) : IPoolTerms
{
    /// <summary>The pool's record at shared limits.</summary>
    internal PlaceHistory History { get; } = new(pool.Set.Turns);

    /// <summary>The number of servers allowed beyond the pool's size (pinned_overflow). On the first reactor.</summary>
    internal int Overflow
    {
        get => pool.Settings.PoolSize > 0 ? field : 0;
        set;
    }

    public bool IsPaused => pool.Database.IsPaused || pool.Set.AllPaused;

    public int Minimum =>
        pool.Set.IsDeparting ? 0
        : pool.HasForcedUser || pool.Clients > 0 ? pool.Settings.KeptServers
        : 0;

    public bool IsOver =>
        (pool.SharesLimits && (pool.Share.IsOver || pool.Database.Budget.IsOver))
        || pool.Database.Host is { Budget.IsOver: true };

    public PlaceRefusal? TryTake(ServerKind kind, PlaceNeed need)
    {
        Enter();
        if (need == PlaceNeed.More && pool.IsBackground)
            need = PlaceNeed.Background;
        var (turns, now) = (pool.Set.Turns, pool.Reactors[0].Clock.GetTimestamp());
        var refusal = TryTakeOwn(kind, need, now);
        if (refusal is null && HostShare.TryTake(pool, kind, need, now) is { } host)
        {
            GiveOwn(kind);
            refusal = new PlaceRefusal(host, TimeSpan.Zero);
        }

        var shared = refusal?.Limit == pool.Share ? null : refusal?.Limit;
        if (need >= PlaceNeed.More && shared is not null)
        {
            shared.Want(until: now + turns.Length);
            History.Refused(now);
        }

        if (need != PlaceNeed.First)
            return refusal;
        History.NeedsFirst(now);
        if (refusal is null)
            turns.End(pool, kind);
        else
            turns.Refused(pool, kind, shared, now);
        return refusal;
    }

    public Budget? Yield(PooledServer server, bool isOnly, bool hasWaiters, long now) =>
        (pool.Set.Turns.HasClaims ? YieldToClaim(server, isOnly, hasWaiters, now) : null)
        ?? (pool.IsBackground && !isOnly ? YieldToForeground(now) : null);

    /// <summary>Takes a place under the limits of the pool, its database and its user. Null if there was one.</summary>
    private PlaceRefusal? TryTakeOwn(ServerKind kind, PlaceNeed need, long now)
    {
        // Connections that listen do not count towards the pool's size, and so not towards this node's share of it.
        if (kind != ServerKind.Listening && !pool.Share.TryTake())
            return new PlaceRefusal(pool.Share, TimeSpan.Zero);
        if (!TryTake(pool.Database.Budget, kind, need, now))
        {
            GiveShare(kind);
            return new PlaceRefusal(pool.Database.Budget, TimeSpan.Zero);
        }

        if (!TryTake(pool.User.Budget, kind, need, now))
        {
            pool.Database.Budget.Give();
            GiveShare(kind);
            return new PlaceRefusal(pool.User.Budget, TimeSpan.Zero);
        }

        if (pool.Database.Connects.TryTake(pool.Settings.ServerConnectRate, pool.Reactors[0]) is not { } pause)
            return null;
        GiveOwn(kind);
        return new PlaceRefusal(null, pause);
    }

    public PooledServer Create(int home, Waiter? client) =>
        client is not null
            ? new ServerConnection(pool, client.Reactor)
            {
                Home = home,
                Startup = client.Startup,
                IsListening = client.ListensAt is not null,
                OnlyAt = client.ListensAt,
            }
            : new ServerConnection(pool, pool.Reactors[home]) { Home = home };

    /// <summary>Takes a place even above the limits, because the server is already open.</summary>
    internal void Take()
    {
        Enter();
        HostShare.Take(pool.Database);
        _ = pool.Share.TryTake(0);
        _ = pool.Database.Budget.TryTake(0);
        _ = pool.User.Budget.TryTake(0);
    }

    /// <summary>Frees the place of a closed server.</summary>
    internal void Give(ServerKind kind)
    {
        History.Closed(pool.Reactors[0].Clock.GetTimestamp());
        GiveOwn(kind);
        HostShare.Give(pool);
    }

    /// <summary>Clients wait for a place under a limit that applies to this pool.</summary>
    internal bool IsLimitWanted(long now) =>
        pool.Database.Budget.IsWanted(now)
        || pool.User.Budget.IsWanted(now)
        || pool.Database.Host?.Budget.IsWanted(now) == true;

    /// <summary>Kept apart from <see cref="Yield"/>, which every transaction calls.</summary>
    private Budget? YieldToClaim(PooledServer server, bool isOnly, bool hasWaiters, long now)
    {
        var (turns, database) = (pool.Set.Turns, pool.Database);
        if (!IsLimitWanted(now))
            return null;
        var isNew = now - server.ConnectedAt < turns.Length;
        if (isNew && (!server.HasServed || (isOnly && (hasWaiters || History.IsBusy))))
            return null;
        return turns.Promise(pool, HostShare.MayLend(database), latest: isOnly ? now - turns.Grace : long.MaxValue);
    }

    /// <summary>A limit that is reached while clients of another pool wait for a place, or null.</summary>
    private Budget? YieldToForeground(long now)
    {
        var database = pool.Database;
        return IsShort(database.Budget) ? database.Budget
            : IsShort(pool.User.Budget) ? pool.User.Budget
            : database.Host is { } host && host.Budget.IsWanted(now) && host.IsFull && HostShare.MayLend(database)
                ? host.Budget
            : null;

        bool IsShort(Budget budget) => budget.IsWanted(now) && budget.Limit > 0 && budget.Taken >= budget.Limit;
    }

    /// <summary>Takes a place under a limit of the database or the user, unless it is reserved.</summary>
    private bool TryTake(Budget budget, ServerKind kind, PlaceNeed need, long now)
    {
        var limit = budget.Limit;
        var (ahead, _) = pool.Set.Turns.Ahead(pool, kind, need, budget, now);
        return ahead == 0 ? budget.TryTake() : ahead < limit && budget.TryTake(limit - ahead);
    }

    private void GiveOwn(ServerKind kind)
    {
        pool.User.Budget.Give();
        pool.Database.Budget.Give();
        GiveShare(kind);
    }

    private void Enter()
    {
        pool.Database.InUse.Enter(pool);
        pool.User.InUse.Enter(pool);
    }

    private void GiveShare(ServerKind kind)
    {
        if (kind != ServerKind.Listening)
            pool.Share.Give();
    }
}
