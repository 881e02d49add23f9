using System.Collections.Concurrent;
using Dcp.Net;
using Dcp.Server.Metrics;
using Dcp.Server.Sql;
using Dcp.Server.Targets;
using Dcp.Wire.Authentication;

namespace Dcp.Server.Pools;

/// <summary>All pools of the process, by database and user. Any thread.</summary>
internal sealed class PoolSet(IReadOnlyList<Reactor> reactors, PoolerLog log, Resolver resolver, Catalog catalog)
{
    private readonly ConcurrentDictionary<(Database Database, Account User), Pool> _pools = new();
    private readonly Lock _gate = new();
    private readonly PoolList _all = new();

    internal IReadOnlyList<Reactor> Reactors => reactors;

    internal PoolerLog Log => log;

    /// <summary>The built-in functions of each version of the database that was seen. Any thread.</summary>
    internal ConcurrentDictionary<string, BuiltIns> BuiltIns { get; } = new();

    internal Resolver Resolver => resolver;

    /// <summary>Keys for SCRAM logins to servers. They are kept because deriving them is slow.</summary>
    internal ScramKeyCache ScramKeys { get; } = new();

    /// <summary>Passwords for new server connections that commands have printed.</summary>
    internal KeptPasswords Passwords { get; } = new(reactors[0].Clock, log, PasswordCommand.RunAsync);

    internal Catalog Catalog => catalog;

    internal Turns Turns { get; } = new(new PoolTime(reactors[0].Clock.TimestampFrequency));

    internal SharedChecks Checks { get; } = new();

    internal LagWatches LagWatches { get; } = new();

    internal LoginNotices Notices { get; } = new();

    internal FailedLogins FailedLogins { get; } = new(log.Problems, reactors[0].Clock);

    internal ConnectionIds ConnectionIds { get; } = new();

    /// <summary>All pools in the order of their creation, so that equal runs handle them in an equal order.</summary>
    internal IReadOnlyList<Pool> All
    {
        get
        {
            Walks++;
            return _all.All;
        }
    }

    /// <summary>The approximate number of pools. Unlike <see cref="All"/>, it takes constant time.</summary>
    internal int Count => _pools.Count;

    /// <summary>
    /// The approximate number of requests for the list of all pools. Code that asks for it once per pool or database
    /// takes quadratic time. It should use the pools of a <see cref="Database"/>, or those in use.
    /// </summary>
    internal long Walks { get; private set; }

    /// <summary>The pool of a database and an account. Created when it is first used.</summary>
    internal Pool Get(Database database, Account user)
    {
        // The lock is needed for a known pool too, as an unused one may be removed at any moment.
        lock (_gate)
        {
            if (_pools.TryGetValue((database, user), out var known))
            {
                known.Touch();
                return known;
            }

            Pool pool = new(this, database, user, catalog.SettingsOf(database, user), reactors);
            _pools[(database, user)] = pool;
            _all.Add(pool);
            database.Pools.Add(pool);
            return pool;
        }
    }

    /// <summary>Like <see cref="Get"/>, and counts a client that belongs to the pool from now on.</summary>
    internal Pool Join(Database database, Account user)
    {
        lock (_gate)
        {
            var pool = Get(database, user);
            pool.ClientJoined();
            return pool;
        }
    }

    /// <summary>Removes a pool without clients and servers, unless a client has come meanwhile.</summary>
    internal void Retire(Pool pool)
    {
        lock (_gate)
        {
            if (pool.UnusedSince is null || IsUsed(pool))
                return;
            Forget(pool);
        }

        log.RetiringPool($"{pool.Database.Name}/{pool.User.Name}");
    }

    /// <summary>
    /// Removes a database that was made from the fallback entry for a failed login, if it has no client and no server.
    /// </summary>
    internal void ForgetVain(Database database)
    {
        if (!database.Config.IsAuto || database.IsPaused || database.IsDisabled || database.Pools.All.Any(IsUsed))
            return;
        catalog.Forget(database);
        Remove(database);
    }

    private static bool IsUsed(Pool pool) => pool.Clients > 0 || !pool.UnderLock(static state => state.IsUnused);

    /// <summary>The hosts of a database. Created when they are first used.</summary>
    internal TargetSet TargetsOf(Database database)
    {
        if (database.Targets is { } known)
            return known;
        lock (_gate)
        {
            if (database.Targets is not { } targets)
            {
                targets = DatabaseTargets.Create(this, database);
                database.Targets = targets;
                DatabaseTargets.FollowNodes(this, database);
            }

            return targets;
        }
    }

    /// <summary>Applies the configured hosts and checks of all databases, and starts the checks. Any thread.</summary>
    internal void ConfigureTargets()
    {
        foreach (var database in catalog.Databases)
        {
            var isNew = database.Targets is null;
            var targets = TargetsOf(database);
            if (isNew)
                continue;
            DatabaseTargets.FollowNodes(this, database);
            targets.PlaceAt(database.Config.Locality);
            targets.Want(database.Config.SessionAttrs);
            targets.Configure(database.Config.LoadBalanceHosts, DatabaseTargets.EntriesOf(database), allBackups: false);
            HostCare.Run(database);
        }
    }

    internal void Remove(Database database)
    {
        database.Targets?.Stop();
        database.Nodes?.Stop();
        database.Nodes = null;
        foreach (var standby in database.Reads?.Standbys ?? [])
            RemovePools(standby);
        RemovePools(database);
    }

    /// <summary>Removes the pools of a database or of a standby, and its problems.</summary>
    internal void RemovePools(Database database)
    {
        foreach (var pool in database.Pools.All)
        {
            lock (_gate)
                Forget(pool);
            pool.CloseAll("database removed");
        }

        log.Problems.End(ProblemKind.Hosts, database.Name);
        // An outage outlives a database that the next client creates again from the fallback entry.
        if (database.Main is not null || catalog.Config.FindDatabase(database.Name) is null)
            log.Problems.End(ProblemKind.Database, database.Name);
    }

    /// <summary>Forgets a pool. Under the gate.</summary>
    private void Forget(Pool pool)
    {
        if (pool.IsGone)
            return;
        _pools.TryRemove((pool.Database, pool.User), out _);
        pool.IsGone = true;
        _all.RemoveGone();
        pool.Database.Pools.RemoveGone();
        pool.Database.InUse.Remove(pool);
        pool.User.InUse.Remove(pool);
        log.Problems.End(ProblemKind.Password, $"{pool.Database.Name}/{pool.User.Name}");
    }

    /// <summary>
    /// Pauses these databases: clients get no server. Idle servers are closed now, the others when they come back.
    /// </summary>
    internal static void Pause(IEnumerable<Database> databases)
    {
        foreach (var database in databases)
        {
            database.IsPaused = true;
            foreach (var pool in database.AllPools)
                pool.CloseAll("paused", listening: false);
        }
    }

    /// <summary>All databases are paused, including new ones.</summary>
    internal bool AllPaused { get; private set; }

    /// <summary>
    /// Pauses all databases. Those that were paused individually stay so after <see cref="ResumeAll"/>.
    /// </summary>
    internal void PauseAll()
    {
        AllPaused = true;
        foreach (var pool in All)
            pool.CloseAll("paused", listening: false);
    }

    /// <summary>
    /// Ends <see cref="PauseAll"/>. The database may have changed during the pause, so what new clients are told about
    /// it is read again.
    /// </summary>
    internal void ResumeAll()
    {
        foreach (var pool in All)
            pool.ForgetWelcome();
        AllPaused = false;
        foreach (var pool in All)
            pool.Grow();
    }

    /// <summary>Ends <see cref="Pause"/>.</summary>
    internal static void Resume(IEnumerable<Database> databases)
    {
        foreach (var database in databases)
        {
            foreach (var pool in database.AllPools)
                pool.ForgetWelcome();
            database.IsPaused = false;
            foreach (var pool in database.AllPools)
                pool.Grow();
        }
    }

    /// <summary>Another process is taking over, so no server is opened for min_pool_size any more.</summary>
    internal bool IsDeparting { get; set; }

    /// <summary>The other process can take over connections with TLS.</summary>
    internal bool DepartsWithTls { get; set; }

    /// <summary>The other process can take over this kind of connection.</summary>
    internal bool CanDepart(Dcp.Net.Connection connection) =>
        DepartsWithTls ? connection.CanResume : connection.CanGiveAway;

    /// <summary>Does the regular work for every pool. Called a few times a second.</summary>
    internal void Care()
    {
        Turns.Care(reactors[0].Clock.GetTimestamp());
        foreach (var pool in All)
            Care(pool);
        foreach (var database in catalog.Databases)
            database.Targets?.Care();
        Rebalance.Run(this);
        ShortageCare.Run(this);
        UnusedCare.Run(this);
    }

    /// <summary>Does the regular work for one pool. An error does not affect the others.</summary>
    private void Care(Pool pool)
    {
        try
        {
            pool.Care();
        }
        catch (Exception exception)
        {
            log.Error($"maintenance of pool {pool.Database.Name}/{pool.User.Name} failed: {exception}");
        }
    }

    /// <summary>
    /// Makes room under a limit that is reached and that <paramref name="needy"/> shares with other pools: closes the
    /// server that has been idle longest in one of them, if there is any.
    /// </summary>
    internal static void EvictIdle(Pool needy, Budget limit)
    {
        var sharing =
            needy.Database.Budget == limit ? needy.Database.InUse.Find()
            : needy.User.Budget == limit ? needy.User.InUse.Find()
            : [];
        IdleLenders lenders = new(sharing, needy);
        var isModest = needy.IsBackground && needy.UnderLock(static state => state.Lendable.Count > 0);
        (isModest ? lenders.Unused : lenders.Any)?.EvictOldestIdle(PoolReason.EvictedFor(limit));
    }

    /// <summary>
    /// Lets pools that share a limit open servers, because one was closed. Waiting clients come before any pool's
    /// minimum.
    /// </summary>
    internal static void ServerClosed(Pool pool)
    {
        pool.GrowForWaiters();
        foreach (var other in Sharing(pool))
        {
            if (!ReferenceEquals(other, pool))
                other.GrowForWaiters();
        }

        pool.Grow();
    }

    /// <summary>The pools that share a limit with this one, itself included, if there is such a limit.</summary>
    private static IEnumerable<Pool> Sharing(Pool pool) =>
        [
            .. pool.Database.Budget.Limit > 0 ? pool.Database.InUse.Find() : [],
            .. pool.User.Budget.Limit > 0 ? pool.User.InUse.Find() : [],
        ];
}
