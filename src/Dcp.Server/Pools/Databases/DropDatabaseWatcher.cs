using Dcp.Net;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Pools;

/// <summary>
/// Closes idle servers that block DROP DATABASE, CREATE DATABASE ... TEMPLATE and ALTER DATABASE ... RENAME, which need
/// a database without other sessions. PostgreSQL waits five seconds for them to end, and holds a lock on the database
/// meanwhile. While a database has free servers and no client, dcp polls its host for such locks, so it does not matter
/// how the command was sent. It stops soon after clients have last used the host, so that a serverless database can
/// sleep. Only on the first reactor.
/// </summary>
internal sealed class DropDatabaseWatcher(PoolSet pools)
{
    /// <summary>Well below PostgreSQL's five seconds.</summary>
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromSeconds(2);

    /// <summary>The time after its last use during which a host is still polled.</summary>
    private static readonly TimeSpan s_activePeriod = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan s_queryTimeout = TimeSpan.FromSeconds(1);

    /// <summary>
    /// 1262 is pg_database. The names are qualified, because the previous client may have left a search_path.
    /// </summary>
    internal const string LocksSql = """
        SELECT d.datname FROM pg_catalog.pg_locks l, pg_catalog.pg_database d
        WHERE l.classid OPERATOR(pg_catalog.=) 1262::pg_catalog.oid AND l.objid OPERATOR(pg_catalog.=) d.oid
        AND l.granted AND (l.mode OPERATOR(pg_catalog.=) 'AccessExclusiveLock'::pg_catalog.text
        OR l.mode OPERATOR(pg_catalog.=) 'ShareLock'::pg_catalog.text)
        """;

    private readonly Reactor _reactor = pools.Reactors[0];
    private Dictionary<string, HostActivity> _activityByHost = [];
    private long _queriedAt;
    private bool _isQuerying;

    /// <summary>Checks for such locks when the interval has elapsed. Called a few times a second.</summary>
    internal void OnHeartbeat()
    {
        var now = _reactor.Now;
        if (_isQuerying || _reactor.Elapsed(_queriedAt, now) < s_pollInterval)
            return;
        _queriedAt = now;
        var poolsByHost = pools.All.ToLookup(pool => pool.Database.HostList);
        _activityByHost = poolsByHost.ToDictionary(host => host.Key, host => GetActivity(host, now));
        var idlePoolsByHost = poolsByHost
            .Where(host => _reactor.Elapsed(_activityByHost[host.Key].ChangedAt, now) < s_activePeriod)
            .Select(host =>
                host.Where(HasOnlyIdleServers)
                    .GroupBy(pool => pool.Database)
                    .Where(database => HasNoClient(database.Key))
                    .SelectMany(database => database)
                    .ToArray()
            )
            .Where(idlePools => idlePools.Length > 0)
            .ToArray();
        if (idlePoolsByHost.Length > 0)
            _ = pools.Log.WatchAsync(CheckLocksAsync(idlePoolsByHost), "databases to be dropped");
    }

    private HostActivity GetActivity(IGrouping<string, Pool> hostPools, long now)
    {
        HostActivity activity = new(
            hostPools.Sum(pool => pool.CountersByReactor.Sum(counters => counters.ClientLogins + counters.Queries)),
            hostPools.Sum(pool => pool.ClientCount),
            now
        );
        return
            _activityByHost.TryGetValue(hostPools.Key, out var previousActivity)
            && previousActivity with { ChangedAt = now } == activity
            ? previousActivity
            : activity;
    }

    private bool HasOnlyIdleServers(Pool pool) =>
        pool is { ClientCount: 0, OldestIdleSince: not null, Settings.EvictsForDropDatabase: true }
        && pool.Database
            is { IsPaused: false, DetectedDialect.HasActivityViews: true, Config.Dialect.HasActivityViews: true }
        && !pools.IsAllPaused;

    private static bool HasNoClient(Database database) => database.Pools.All.All(pool => pool.ClientCount == 0);

    private async Task CheckLocksAsync(Pool[][] idlePoolsByHost)
    {
        _isQuerying = true;
        try
        {
            foreach (var hostPools in idlePoolsByHost)
            {
                var lockedDatabases = await CheckLocksAsync(hostPools[0]);
                foreach (
                    var pool in hostPools.Where(pool =>
                        lockedDatabases.Contains(pool.Database.Config.DbName)
                        && HasOnlyIdleServers(pool)
                        && HasNoClient(pool.Database)
                    )
                )
                    pool.CloseAll(CloseReason.ExclusiveCommandWaiting);
            }
        }
        finally
        {
            _isQuerying = false;
        }
    }

    /// <summary>The names of the databases with such a lock; empty if no server was free after all.</summary>
    private async Task<HashSet<string>> CheckLocksAsync(Pool pool)
    {
        if (await pool.BorrowAsync(_reactor, s_queryTimeout) is not { } server)
            return [];

        // An internal query does not count as use of the server, so server_idle_timeout continues.
        var idleSince = server.IdleSince;
        var result = server.Dialect.HasActivityViews
            ? await ServerQuery.QueryAsync(server, LocksSql, s_queryTimeout)
            : new ServerQueryResult();
        if (!server.IsUsable)
        {
            pool.Discard(server, CloseReason.NotReadyAfterQuery);
            return [];
        }

        pool.ReturnUnused(server, idleSince);
        return [.. result.Rows.SelectMany(row => row).OfType<string>()];
    }

    /// <summary>Statistics that change when clients come, query or leave, and the time of their last change.</summary>
    private readonly record struct HostActivity(long RequestCount, int ClientCount, long ChangedAt);
}
