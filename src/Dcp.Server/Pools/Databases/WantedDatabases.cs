using Dcp.Net;

namespace Dcp.Server.Pools;

/// <summary>
/// Makes room for DROP DATABASE, CREATE DATABASE ... TEMPLATE and ALTER DATABASE ... RENAME, which need a database
/// without other sessions. PostgreSQL waits five seconds for them to end, and holds a lock on the database meanwhile.
/// While a database has free servers and no client, dcp asks its host for such locks, so it does not matter how the
/// command was sent. It stops soon after clients have last used the host, so that a serverless database can sleep. Only
/// on the first reactor.
/// </summary>
internal sealed class WantedDatabases(PoolSet pools)
{
    /// <summary>Well below PostgreSQL's five seconds.</summary>
    private static readonly TimeSpan s_between = TimeSpan.FromSeconds(2);

    /// <summary>Time after the last use of a host for which it is still asked.</summary>
    private static readonly TimeSpan s_awake = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan s_longestAnswer = TimeSpan.FromSeconds(1);

    /// <summary>
    /// 1262 is pg_database. The names are qualified, because the previous client may have left a search_path.
    /// </summary>
    private const string Question = """
        SELECT d.datname FROM pg_catalog.pg_locks l, pg_catalog.pg_database d
        WHERE l.classid OPERATOR(pg_catalog.=) 1262::pg_catalog.oid AND l.objid OPERATOR(pg_catalog.=) d.oid
        AND l.granted AND (l.mode OPERATOR(pg_catalog.=) 'AccessExclusiveLock'::pg_catalog.text
        OR l.mode OPERATOR(pg_catalog.=) 'ShareLock'::pg_catalog.text)
        """;

    private readonly Reactor _reactor = pools.Reactors[0];
    private Dictionary<string, HostUse> _uses = [];
    private long _askedAt;
    private bool _isAsking;

    /// <summary>Asks if it is time. Called a few times a second.</summary>
    internal void Care()
    {
        var now = _reactor.Now;
        if (_isAsking || _reactor.Elapsed(_askedAt, now) < s_between)
            return;
        _askedAt = now;
        var hosts = pools.All.ToLookup(pool => string.Join(',', pool.Database.Config.Targets));
        _uses = hosts.ToDictionary(host => host.Key, host => UseOf(host, now));
        var unused = hosts
            .Where(host => _reactor.Elapsed(_uses[host.Key].Since, now) < s_awake)
            .Select(host =>
                host.Where(IsFree)
                    .GroupBy(pool => pool.Database)
                    .Where(database => HasNoClient(database.Key))
                    .SelectMany(database => database)
                    .ToArray()
            )
            .Where(free => free.Length > 0)
            .ToArray();
        if (unused.Length > 0)
            _ = pools.Log.WatchAsync(AskAsync(unused), "databases to be dropped");
    }

    private HostUse UseOf(IGrouping<string, Pool> host, long now)
    {
        HostUse use = new(
            host.Sum(pool => pool.CountersByReactor.Sum(counters => counters.ClientLogins + counters.Queries)),
            host.Sum(pool => pool.Clients),
            now
        );
        return _uses.TryGetValue(host.Key, out var before) && before with { Since = now } == use ? before : use;
    }

    private bool IsFree(Pool pool) =>
        pool is { Clients: 0, OldestIdle: not null }
        && pool.Database
            is { IsPaused: false, DetectedDialect.HasActivityViews: true, Config.Dialect.HasActivityViews: true }
        && !pools.AllPaused;

    private static bool HasNoClient(Database database) => database.Pools.All.All(pool => pool.Clients == 0);

    private async Task AskAsync(Pool[][] hosts)
    {
        _isAsking = true;
        try
        {
            foreach (var host in hosts)
            {
                var wanted = await AskAsync(host[0]);
                foreach (
                    var pool in host.Where(pool =>
                        wanted.Contains(pool.Database.Config.DbName) && IsFree(pool) && HasNoClient(pool.Database)
                    )
                )
                    pool.CloseAll("the database is about to be dropped, renamed or copied");
            }
        }
        finally
        {
            _isAsking = false;
        }
    }

    /// <summary>The names of the databases with such a lock; empty if no server was free after all.</summary>
    private async Task<HashSet<string>> AskAsync(Pool pool)
    {
        if (await RentAsync(pool) is not { } server)
            return [];

        // dcp's own question does not count as use of the server, so server_idle_timeout continues.
        var since = server.IdleSince;
        var answer = server.Dialect.HasActivityViews
            ? await ServerQuery.AskAsync(server, Question, s_longestAnswer)
            : new ServerAnswer();
        if (!server.IsUsable)
        {
            pool.Discard(server, "server was not ready after an internal query");
            return [];
        }

        pool.Return(server);
        pool.UnderLock(_ =>
        {
            if (server.State == ServerState.Idle)
                server.IdleSince = since;
        });
        return [.. answer.Rows.SelectMany(row => row).OfType<string>()];
    }

    private async Task<ServerConnection?> RentAsync(Pool pool)
    {
        Signal signal = new(_reactor);
        Waiter waiter = new(signal);
        if (pool.Rent(waiter) is { } free)
            return free;
        using Deadline deadline = new(signal, s_longestAnswer);
        while (waiter is { Server: null, Failure: null })
        {
            if (deadline.IsOver)
            {
                pool.Abandon(waiter);
                return null;
            }

            await signal.WaitAsync();
        }

        return waiter.Server;
    }

    /// <summary>Figures that change when clients come, query or leave, and the time of their last change.</summary>
    private readonly record struct HostUse(long Requests, int Clients, long Since);
}
