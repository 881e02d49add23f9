using Dcp.Net;
using Dcp.Server.Config;
using Dcp.Server.Pools;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Session;

/// <summary>
/// Keeps pinned clients from starving a pool. While other clients wait, the pool may open one server beyond its size
/// for each pinned one. Operators choose pool sizes to fit the database's connection limits, so dcp asks the database
/// first, and uses only the first half of each limit. On the first reactor.
/// </summary>
internal sealed class PinnedOverflow(SessionHost host)
{
    /// <summary>The number of connections that can be opened before half of any limit is used.</summary>
    internal const string HeadroomQuery = """
        SET search_path = pg_catalog, pg_temp;
        WITH sessions AS (SELECT datname, usename FROM pg_stat_activity WHERE datid IS NOT NULL AND pid <> pg_backend_pid())
        SELECT min(allowed / 2 - used) FROM (VALUES
            (current_setting('max_connections')::int, (SELECT count(*) FROM sessions)),
            ((SELECT rolconnlimit FROM pg_roles WHERE rolname = session_user),
                (SELECT count(*) FROM sessions WHERE usename = session_user)),
            ((SELECT datconnlimit FROM pg_database WHERE datname = current_database()),
                (SELECT count(*) FROM sessions WHERE datname = current_database()))
        ) limits(allowed, used) WHERE allowed >= 0
        """;

    private static readonly TimeSpan s_retryDelay = TimeSpan.FromSeconds(10);

    private readonly Reactor _reactor = host.Reactors[0];

    /// <summary>The pools that were refused, with the time of their next query.</summary>
    private readonly Dictionary<Pool, long> _retryAtByPool = [];

    /// <summary>
    /// The leases at the last check, in pools that may need overflow. A pin counts only at the second check, because a
    /// shorter one, such as a lock around two transactions, is ordinary use of the pool.
    /// </summary>
    private HashSet<(ServerConnection Server, long RequestedAt)> _lastSeenLeases = [];
    private Task _adjustTask = Task.CompletedTask;

    /// <summary>Called a few times a second.</summary>
    internal void OnHeartbeat()
    {
        if (!_adjustTask.IsCompleted || host.IsSuspended)
            return;
        List<Pool>? busyPools = null;
        var pools = host.Pools.Maintenance.Pools;
        for (var i = 0; i < pools.Count; i++)
        {
            if ((IsEnabled(pools[i]) && pools[i].HasWaiters) || pools[i].Constraints.OverflowCount > 0)
                (busyPools ??= []).Add(pools[i]);
        }

        if (busyPools is not null || _lastSeenLeases.Count + _retryAtByPool.Count > 0)
            _adjustTask = host.Log.WatchAsync(AdjustAsync(busyPools ?? []), "pinned_overflow");
    }

    private static bool IsEnabled(Pool pool) =>
        pool.Settings is { PinnedOverflow: true, PoolMode: not PoolMode.Session, PoolSize: > 0 };

    private static ServerConnection? GetPinnedServer(ClientSession session) =>
        session is { Lease.Server: { Kind: ServerKind.Shared } server, StateTracker.IsPinned: true } ? server : null;

    private async Task AdjustAsync(List<Pool> pools)
    {
        foreach (
            var pool in _retryAtByPool.Keys.Except(pools).Where(pool => _reactor.Now >= _retryAtByPool[pool]).ToArray()
        )
            _retryAtByPool.Remove(pool);

        var previousLeases = _lastSeenLeases;
        _lastSeenLeases =
        [
            .. pools.SelectMany(pool => pool.Snapshot().Servers).Select(server => (server, server.RequestedAt)),
        ];
        var heldServers = _lastSeenLeases.Intersect(previousLeases).Select(lease => lease.Server).ToHashSet();
        // A pool that is only busy does not pay for a check of every session.
        if (heldServers.Count > 0)
            heldServers.IntersectWith((await host.CollectAsync(GetPinnedServer)).OfType<ServerConnection>());

        // One at a time, so that each pool's query counts the connections of those before it.
        var pinned = heldServers.ToLookup(server => server.Pool);
        foreach (var pool in pools)
            await AdjustAsync(pool, IsEnabled(pool) ? pinned[pool].Count() : 0);
    }

    private async Task AdjustAsync(Pool pool, int pinned)
    {
        // Permission for servers that were not opened lapses, because the database may have filled up since.
        var (previousOverflow, openCount) = (
            pool.Constraints.OverflowCount,
            pool.CountServers(static _ => true) + pool.Constraints.OldSizeCount - pool.Constraints.LeftoverSessionCount
        );
        var overflow = Math.Clamp(openCount - pool.Size, 0, Math.Min(previousOverflow, pinned));
        if (pinned > overflow && openCount >= pool.Size + overflow && pool.HasWaiters)
            overflow += await RequestHeadroomAsync(pool, pinned - overflow, isFirstOverflow: previousOverflow == 0);
        if (overflow == previousOverflow)
            return;
        pool.Constraints.OverflowCount = overflow;
        pool.OnHeartbeat();
    }

    /// <summary>Returns how many of the wanted servers the database has room for.</summary>
    private async Task<int> RequestHeadroomAsync(Pool pool, int requestedCount, bool isFirstOverflow)
    {
        var wasDenied = _retryAtByPool.TryGetValue(pool, out var retryAt);
        if (wasDenied && _reactor.Now < retryAt)
            return 0;
        var (headroom, denialReason) = await QueryHeadroomAsync(pool);
        if (headroom > 0)
        {
            _retryAtByPool.Remove(pool);
            if (isFirstOverflow)
                Log(pool, "opening server connections beyond the pool size");
            return Math.Min(requestedCount, headroom);
        }

        _retryAtByPool[pool] = _reactor.Now + _reactor.ToClockTicks(s_retryDelay);
        if (!wasDenied)
            Log(pool, $"cannot open more server connections: {denialReason}");
        return 0;
    }

    private void Log(Pool pool, string action) =>
        host.Log.Warn(
            Printable.Sanitize($"{pool.GetName()}: pinned clients keep others waiting, {action} (pinned_overflow)")
        );

    /// <summary>The result of <see cref="HeadroomQuery"/>, and the reason in case it is not positive.</summary>
    private static async Task<(int Headroom, string? DenialReason)> QueryHeadroomAsync(Pool pool)
    {
        var (target, servers) = SideConnection.ChooseHost(pool);
        if (servers.FirstOrDefault(server => !server.Dialect.HasActivityViews) is { } unsupportedServer)
            return (0, $"this is not supported on {unsupportedServer.Dialect.Name}");
        var (session, connectError) = await SideConnection.OpenAsync(pool, target);
        if (session is null)
            return (0, SideConnection.DescribeFailure(connectError!));
        using (session)
        {
            var (rows, failure) = await session.QueryAsync(HeadroomQuery);
            return failure is null && rows is [[var text]] && int.TryParse(text, out var headroom)
                ? (headroom, "half of the database's connections are in use")
                : (0, failure is null ? "unexpected response" : SideConnection.DescribeFailure(failure));
        }
    }
}
