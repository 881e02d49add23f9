using Dcp.Net;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// The observers' copy of a database's catalog. It is read on a short-lived connection outside the pool, so that the
/// clients' servers see none of dcp's statements. Any thread.
/// </summary>
internal sealed class ObservedCatalog
{
    /// <summary>Maximum number of statements that wait for a refresh.</summary>
    internal const int MaxDeferred = 256;

    /// <summary>Maximum length of such a statement, in bytes.</summary>
    private const int MaxDeferredLength = 4096;

    private static readonly TimeSpan s_refreshInterval = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan s_minPause = TimeSpan.FromSeconds(1);

    /// <summary>The least pause after a refresh, as a multiple of the time that it took.</summary>
    private const int MinPauseFactor = 20;

    private readonly Lock _gate = new();
    private readonly SchemaCache _cache = new();
    private List<(ClientObserver Observer, byte[] Sql)> _deferred = [];
    private bool _isRefreshing;
    private long _earliestRefreshAt = long.MinValue;

    /// <summary>The first refresh has not ended yet.</summary>
    internal bool IsPending { get; private set; } = true;

    /// <summary>The catalog; empty until it has been read.</summary>
    internal SchemaEffects Effects { get; private set; } = SchemaEffects.Untracked;

    /// <summary>The schema for the observed clients' own analysis: <see cref="SchemaEffects.ForObserving"/>.</summary>
    internal SchemaEffects ClientSchema { get; private set; } = SchemaEffects.Untracked;

    /// <summary>The time from which a transaction starts the next refresh (timestamp).</summary>
    internal long RefreshAt { get; private set; } = long.MinValue;

    /// <summary>The reason why the last refresh got no connection; null if it did.</summary>
    internal string? Problem { get; private set; }

    /// <summary>Gives the statement back to its observer after a refresh. False if there is no room for it.</summary>
    internal bool TryDefer(ClientObserver observer, ReadOnlySpan<byte> sql, UnknownCall[] unknownCalls)
    {
        _cache.RecordUnknownCalls(unknownCalls);
        lock (_gate)
        {
            if (Problem is not null || _deferred.Count == MaxDeferred || sql.Length > MaxDeferredLength)
                return false;

            _deferred.Add((observer, sql.ToArray()));
            return true;
        }
    }

    /// <summary>Reads the catalog as soon as the pause after the last refresh allows. On that reactor.</summary>
    internal void Refresh(Pool pool, Reactor reactor)
    {
        TimeSpan delay;
        lock (_gate)
        {
            if (_isRefreshing)
                return;

            (_isRefreshing, RefreshAt) = (true, long.MaxValue);
            delay = reactor.Elapsed(reactor.Now, Math.Max(reactor.Now, _earliestRefreshAt));
        }

        Schedule(pool, reactor, delay);
    }

    private void Schedule(Pool pool, Reactor reactor, TimeSpan delay) =>
        reactor.Schedule(delay, () => _ = pool.PoolSet.Log.WatchAsync(RefreshAsync(pool, reactor), "observe_traffic"));

    private async Task RefreshAsync(Pool pool, Reactor reactor)
    {
        var startedAt = reactor.Now;
        var problem = await LoadAsync(pool, reactor);
        List<(ClientObserver Observer, byte[] Sql)> deferred;
        lock (_gate)
        {
            if (problem is null && !ReferenceEquals(Effects, _cache.Effects))
                (Effects, ClientSchema) = (_cache.Effects, _cache.Effects.ForObserving());

            var (now, interval) = (reactor.Now, reactor.ToClockTicks(s_refreshInterval));
            var pause = Math.Max(reactor.ToClockTicks(s_minPause), (now - startedAt) * MinPauseFactor);
            _earliestRefreshAt = now + (problem is null ? Math.Min(pause, interval) : interval);
            (Problem, IsPending, _isRefreshing, RefreshAt) = (problem, false, false, now + interval);
            (deferred, _deferred) = (_deferred, []);
        }

        foreach (var (observer, sql) in deferred)
            observer.OnCatalogRefreshed(sql);
    }

    /// <summary>Returns the reason if the catalog could not be read.</summary>
    private async Task<string?> LoadAsync(Pool pool, Reactor reactor)
    {
        if (pool.IsRemoved || pool.Constraints.IsPaused)
            return "the pool was paused or removed";

        if (SideConnection.FindReachedLimit(pool) is { } limit)
            return $"{limit.SettingName} has been reached";

        ServerConnection server = new(pool, reactor)
        {
            DedicatedStartupParameters = [new("application_name", "dcp observes")],
            RequiredEndPoint = SideConnection.ChooseHost(pool).Host?.EndPoint,
        };
        try
        {
            if (await ServerLogin.RunAsync(server, pool.Settings.EffectiveConnectTimeout) is { } failure)
                return failure.Error.Message;

            if (!await _cache.RefreshAsync(server))
                return "the connection was lost";

            FrontendMessages.WriteTerminate(server.Connection!);
            return _cache.Effects.HasCatalog ? null : "the query failed";
        }
        finally
        {
            server.ReleaseTarget();
            server.Connection?.Close();
        }
    }
}
