using Dcp.Net;
using Dcp.Server.Config;

namespace Dcp.Server.Pools;

/// <summary>
/// Borrows a server for the refresh after a failed read of the catalog. The usual refresh needs a released server, but
/// pinned clients keep theirs until that very refresh, and session pooling runs none. It waits for a new server's
/// login, but never for a server that a client holds. Any thread.
/// </summary>
internal sealed class RefreshRetry(SchemaCache cache)
{
    private static readonly TimeSpan s_minInterval = TimeSpan.FromSeconds(1);

    private long _earliestAt;
    private volatile bool _isRunning;

    /// <summary>A failed scan has pinned clients since the retries began.</summary>
    private volatile bool _hasPinned;

    internal void OnRead()
    {
        if (cache.Scanner.AwaitsRefresh)
            _hasPinned = true;
    }

    /// <summary>Retries until the cache has recovered, or no client needs that. One thread.</summary>
    internal void OnHeartbeat(Database database, Reactor reactor)
    {
        if (!cache.NeedsRetry || ChoosePool(database) is not { } pool)
        {
            _hasPinned &= cache.Scanner.AwaitsRefresh;
            return;
        }

        var now = reactor.Clock.GetTimestamp();
        if (_isRunning || now < _earliestAt || pool.Constraints.IsPaused || !cache.IsRefreshDue(pool, now))
            return;

        (_isRunning, _earliestAt) = (true, now + reactor.ToClockTicks(s_minInterval));
        reactor.Post(() => _ = pool.PoolSet.Log.WatchAsync(RunAsync(pool, reactor), database.Name));
    }

    private Pool? ChoosePool(Database database) =>
        database
            .Pools.All.Where(pool => pool is { ClientCount: > 0, IsRemoved: false, Settings.UsesCatalog: true })
            .Where(pool => _hasPinned || pool.Settings.PoolMode == PoolMode.Session)
            .MaxBy(pool => pool.HasFreeServer());

    private async Task RunAsync(Pool pool, Reactor reactor)
    {
        try
        {
            if (await pool.BorrowAsync(reactor, pool.Settings.EffectiveConnectTimeout, () => false) is { } server)
                await ServerReset.ReturnAsync(server, needsReset: false, keepSequences: true);
        }
        finally
        {
            _isRunning = false;
        }
    }
}
