using System.Collections.Concurrent;
using Dcp.Server.Config;
using Dcp.Server.Targets;

namespace Dcp.Server.Pools;

/// <summary>
/// The standbys of a database that serve its reads. Each has its own database, with the name <c>app@10.0.0.12</c>, and
/// its own pools: a client reads from one host, so that it never sees older data than before. Limits and information
/// about hosts and catalog are those of the database itself. Any thread.
/// </summary>
internal sealed class StandbyReads(PoolSet pools, Database main)
{
    private readonly ConcurrentDictionary<Member, Database> _standbys = new();
    private readonly ConcurrentDictionary<Pool, PoolReads> _pools = new();

    /// <summary>In ticks, or negative. Not nullable, because another reactor could see half of a change.</summary>
    private long _followerAge = -1;

    /// <summary>Statements that standbys have refused.</summary>
    internal RefusedReads Refused { get; } = new();

    /// <summary>
    /// The age of what follower reads see. Null if it is unknown, or if the database has standbys.
    /// </summary>
    internal TimeSpan? FollowerAge =>
        Volatile.Read(ref _followerAge) is >= 0 and var ticks ? new TimeSpan(ticks) : null;

    /// <summary>
    /// Asks CockroachDB for the age of its follower reads, on a server that is in sync and the caller's.
    /// </summary>
    internal async Task LearnAsync(ServerConnection server)
    {
        var age = await FollowerReads.AskAgeAsync(server);

        // A server that is lost has not said that there are no follower reads.
        if (server.IsUsable)
            Volatile.Write(ref _followerAge, age?.Ticks ?? -1);
    }

    /// <summary>The statistics of all pools whose clients use standbys, in no order.</summary>
    internal IEnumerable<PoolReads> Pools => _pools.Values;

    /// <summary>The databases of the standbys.</summary>
    internal IEnumerable<Database> Standbys => _standbys.Values;

    /// <summary>Returns a database's standbys; created at the first use.</summary>
    internal static StandbyReads Of(Database database, PoolSet pools)
    {
        if (database.Reads is { } known)
            return known;
        lock (database.Pools)
            return database.Reads ??= new StandbyReads(pools, database);
    }

    internal PoolReads Of(Pool pool)
    {
        if (_pools.TryGetValue(pool, out var known))
            return known;
        foreach (var (other, _) in _pools)
        {
            if (other.IsGone)
                _pools.TryRemove(other, out _);
        }

        return _pools.GetOrAdd(pool, key => new PoolReads(key));
    }

    /// <summary>
    /// Returns a standby's pool for the clients of one of the database's pools. The client is counted there until
    /// <see cref="Pool.ClientLeft"/>.
    /// </summary>
    internal Pool Join(Pool pool, Member member)
    {
        var standby = At(member);
        var user = pool.User.Name;
        if (main.Learned(user) is { } secret)
            standby.Learn(user, secret);
        var joined = pools.Join(standby, pool.User);
        joined.TakeCredentials(pool.Credentials.Keys);
        return joined;
    }

    /// <summary>Applies the database's entry to its standbys, after a reload.</summary>
    internal void Configure()
    {
        foreach (var (member, standby) in _standbys)
        {
            var before = standby.Config;
            standby.Config = ConfigOf(member);
            HostShare.Place(standby, main.Host);
            if (standby.Config.KeepsServersOf(before))
                continue;
            foreach (var pool in standby.Pools.All)
                pool.Reconnect();
        }
    }

    private Database At(Member member)
    {
        if (_standbys.TryGetValue(member, out var known))
            return known;
        foreach (var (gone, standby) in _standbys)
        {
            if (main.Targets?.Members.Contains(gone) != true && _standbys.TryRemove(gone, out _))
                pools.RemovePools(standby);
        }

        var config = ConfigOf(member);
        return _standbys.GetOrAdd(member, at => new Database(config.Name, config, main.Budget)
        {
            Outage = new Outage(),
            Main = main,
            At = at,
            Targets = main.Targets,
            Effects = main.Effects,
            StateCosts = main.StateCosts,
            InUse = main.InUse,
            Connects = main.Connects,
            Host = main.Host,
        });
    }

    private DatabaseConfig ConfigOf(Member member)
    {
        var entry = main.Config;
        return entry with
        {
            Name = $"{entry.Name}@{member.Name}",
            // It has no guarantee under max_host_connections.
            IsAuto = true,
            DbNameAsWritten = entry.DbName,
            GivenSessionAttrs = entry.Dialect.HasStandbys ? SessionAttrs.Standby : SessionAttrs.Any,
            Reads = ReadsConfig.None,
            // Its transactions are counted with those of the primary, so its size cannot be adjusted automatically.
            Own = entry.Own.With("reads", s =>
                s with
                {
                    LimitScope = LimitScope.Node,
                    DefaultPoolSize = s.PoolSize,
                    MinPoolSize = 0,
                }
            ),
        };
    }
}
