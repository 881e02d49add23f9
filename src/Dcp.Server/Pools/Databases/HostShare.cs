using Dcp.Server.Config;

namespace Dcp.Server.Pools;

/// <summary>
/// The connections to one database server, shared by all databases that lead to it (max_host_connections): see
/// <see cref="SharedPlaces{T}"/>. If none is free, a database that needs one gets one that another database does not
/// use. If all are in use, it gets one from the database with the most, as soon as a transaction there has ended. Pools
/// without a server take <see cref="Turns"/>. One lock for all; it is held when a server is opened or closed, and for a
/// transaction only while such a pool waits. Any thread.
/// </summary>
internal sealed class HostShare
{
    /// <summary>
    /// Time for which a waiting database has priority over those with more connections. It asks again a few times a
    /// second.
    /// </summary>
    private static readonly TimeSpan s_memory = TimeSpan.FromSeconds(1);

    private const string Lent = "another database needs the connection";

    private static readonly Lock s_gate = new();

    private readonly SharedPlaces<Database> _places;

    internal HostShare(string name)
    {
        Name = name;
        _places = new SharedPlaces<Database>(Budget, s_memory.Ticks, database => !database.Config.IsAuto);
    }

    /// <summary>Name of one of the server's hosts.</summary>
    internal string Name { get; }

    /// <summary>Counts all connections to the server, and has their limit on this node.</summary>
    internal Budget Budget { get; } = new(0) { Setting = "max_host_connections" };

    /// <summary>The limit that all nodes share (limit_scope = cluster).</summary>
    internal SharedLimit OfCluster { get; private set; }

    /// <summary>Pools that may have a connection to the server, or want one.</summary>
    internal IEnumerable<Pool> Pools => Databases.SelectMany(database => database.InUse.Find());

    /// <summary>Each database with connections to the server, with their number and its guarantee.</summary>
    internal IReadOnlyList<(string Database, int Connections, int Guaranteed)> Parts
    {
        get
        {
            lock (s_gate)
                return [.. _places.Owners.Select(one => (one.Name, _places.CountOf(one), _places.GuaranteedOf(one)))];
        }
    }

    /// <summary>Each place is taken, or guaranteed to a database.</summary>
    internal bool IsFull
    {
        get
        {
            lock (s_gate)
                return _places.Free <= 0;
        }
    }

    private Database[] Databases
    {
        get
        {
            lock (s_gate)
                return [.. _places.Owners];
        }
    }

    /// <summary>Applies the configuration.</summary>
    /// <param name="limit">Above 0.</param>
    internal void Configure(DcpConfig config, HostGroup group, int limit)
    {
        var isClusters = config.Pooler.LimitScope == LimitScope.Cluster;
        var wasClusters = OfCluster.Total > 0;
        OfCluster = isClusters ? SharedLimit.Of(limit, config) : SharedLimit.None;
        // The cluster changes a limit that is already shared.
        if (!isClusters || !wasClusters)
            Budget.Limit = isClusters ? OfCluster.Guaranteed : limit;
        var certain = isClusters ? OfCluster.Guaranteed : limit;
        var owners = group.Entries.Count(entry => !SharedEntry.Is(entry.Name));
        lock (s_gate)
            _places.Configure(owners, SharedPlaces<Database>.PartOf(certain, config.Pooler.HostGuaranteed, owners));
    }

    /// <summary>
    /// Follows a changed limit: closes idle servers above it, or opens servers for waiting clients. A busy server above
    /// the limit is closed when it comes back.
    /// </summary>
    internal void Fit()
    {
        var excess = Budget.Taken - Budget.Limit;
        foreach (var pool in Pools)
        {
            if (excess < 0)
                pool.GrowForWaiters();
            for (var idle = excess > 0 ? pool.Snapshot().Idle : 0; idle > 0 && excess > 0; idle--, excess--)
                pool.EvictOldestIdle(PoolReason.AboveShare);
        }
    }

    /// <summary>Assigns a database's servers to a host, or to none with a limit.</summary>
    internal static void Place(Database database, HostShare? host)
    {
        lock (s_gate)
        {
            if (ReferenceEquals(database.Host, host))
                return;
            for (var i = 0; i < database.Places; i++)
                database.Host?._places.Give(database);
            host?._places.Add(database, database.Places);
            database.Host = host;
        }
    }

    /// <summary>
    /// Takes a place for one more server. Returns the limit if it is reached. The caller holds the pool's lock.
    /// </summary>
    /// <param name="now">A timestamp of the clock.</param>
    internal static Budget? TryTake(Pool pool, ServerKind kind, PlaceNeed need, long now)
    {
        var database = pool.Database;
        var ahead = database.Host is { } known ? pool.Set.Turns.Ahead(pool, kind, need, known.Budget, now) : default;
        HostShare host;
        lock (s_gate)
        {
            if (database.Host?._places.TryTake(database, Now(pool), ahead, need == PlaceNeed.First) != false)
            {
                database.Places++;
                return null;
            }

            host = database.Host;
        }

        // This needs the locks of other pools. No other server is closed just to reach min_pool_size.
        if (need != PlaceNeed.Spare)
            pool.Reactors[0].Post(() => host.MakeRoom(pool, kind, need));
        return host.Budget;
    }

    /// <summary>The database has more connections to its host than it is guaranteed.</summary>
    internal static bool MayLend(Database database)
    {
        lock (s_gate)
            return database.Host?._places is { } places && places.CountOf(database) > places.GuaranteedOf(database);
    }

    /// <summary>Takes a place regardless of the limit, because the server is already open.</summary>
    internal static void Take(Database database)
    {
        lock (s_gate)
        {
            database.Host?._places.Add(database, 1);
            database.Places++;
        }
    }

    /// <summary>
    /// Returns the place of a closed server to the databases that wait for one, those with the fewest first.
    /// </summary>
    internal static void Give(Pool pool)
    {
        IReadOnlyList<Database> wanting = [];
        lock (s_gate)
        {
            pool.Database.Places--;
            if (pool.Database.Host is { } host)
            {
                host._places.Give(pool.Database);
                wanting = host._places.FindWanting(Now(pool));
            }
        }

        if (wanting.Count > 0)
            pool.Reactors[0].Post(() => Grow(wanting));
    }

    /// <summary>
    /// The limits for a pool that adjusts its own size, reduced to the number of connections that the host can ever
    /// give it.
    /// </summary>
    internal static SizeBounds Within(Pool pool, SizeBounds bounds)
    {
        if (pool.Database.Host is not { } host)
            return bounds;
        int most;
        lock (s_gate)
            most = host._places.MostOf(pool.Database);
        return bounds with { Most = Math.Max(bounds.Least, Math.Min(bounds.Most, most)) };
    }

    /// <summary>
    /// Called if the limit is reached and a client of the pool waits. Makes another pool close an idle server, or makes
    /// the database with the most connections close one at the end of its transaction. A pool's only server is the last
    /// choice, because its next request would need a login again.
    /// </summary>
    private void MakeRoom(Pool needy, ServerKind kind, PlaceNeed need)
    {
        var turns = needy.Set.Turns;
        var claimedAt = turns.ClaimedAt(needy, kind);
        if ((kind == ServerKind.Shared && !needy.HasWaiters) || (need == PlaceNeed.First && claimedAt is null))
            return;
        if (need == PlaceNeed.Background)
        {
            FindIdle(needy).Unused?.EvictOldestIdle(PoolReason.EvictedFor(Budget));
            return;
        }

        var now = Now(needy);
        lock (s_gate)
            _places.Want(needy.Database, now);
        var lenders = FindIdle(needy);
        var takesAny =
            need == PlaceNeed.First
            && (!lenders.HasRichPool || needy.Reactors[0].Clock.GetTimestamp() - claimedAt >= turns.Grace);
        if ((lenders.Spare ?? (takesAny ? lenders.Any : null)) is { } idle)
        {
            idle.EvictOldestIdle(PoolReason.EvictedFor(Budget));
            return;
        }

        // A claim gets the next server that comes back, from whichever pool. A moment's wait is not worth a login.
        if (need == PlaceNeed.First || !needy.History.IsShort)
            return;
        Database? lender;
        lock (s_gate)
        {
            if (!_places.TryFindLender(needy.Database, now, out lender))
                return;
        }

        foreach (var pool in lender.InUse.Find().OrderByDescending(pool => pool.Demand))
        {
            if (pool.UnderLock(Mark))
                return;
        }
    }

    private static void Grow(IReadOnlyList<Database> wanting)
    {
        foreach (var pool in wanting.SelectMany(database => database.InUse.Find()))
            pool.GrowForWaiters();
    }

    /// <summary>Finds idle servers in the pool's own database, and in those with more than their guarantee.</summary>
    private IdleLenders FindIdle(Pool needy)
    {
        Database[] lenders;
        lock (s_gate)
            lenders =
            [
                .. _places.Owners.Where(database =>
                    database == needy.Database || _places.CountOf(database) > _places.GuaranteedOf(database)
                ),
            ];
        return new IdleLenders(lenders.SelectMany(database => database.InUse.Find()), needy);
    }

    /// <summary>
    /// Marks one of the servers in use, so that it is closed when its client returns it. A pool keeps its only one.
    /// </summary>
    private static bool Mark(PoolState state)
    {
        if (state.Lendable.Count < 2)
            return false;
        var server = state.Servers.FirstOrDefault(server =>
            server is { State: ServerState.Active, Kind: ServerKind.Shared, CloseNeeded: null }
        );
        if (server is not null)
            server.CloseNeeded = Lent;
        return server is not null;
    }

    /// <summary>The time in ticks of a TimeSpan, whatever unit the clock uses.</summary>
    private static long Now(Pool pool) => pool.Reactors[0].Clock.GetElapsedTime(0).Ticks;
}
