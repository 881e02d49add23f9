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
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromSeconds(1);

    private bool _isRunning;

    /// <summary>A failed scan has pinned clients since the retries began.</summary>
    private volatile bool _hasPinned;

    /// <summary>Retries until the cache has recovered, or no client needs that. On the server's reactor.</summary>
    internal void Start(ServerConnection server)
    {
        var database = server.Pool.Database.Parent ?? server.Pool.Database;
        if (cache.Scanner.AwaitsRefresh)
            _hasPinned = true;
        if (cache.NeedsRetry && !Interlocked.Exchange(ref _isRunning, true))
            _ = server.Pool.PoolSet.Log.WatchAsync(RunAsync(database, server.Reactor), database.Name);
    }

    private Pool? ChoosePool(Database database) =>
        database
            .Pools.All.Where(pool => pool is { ClientCount: > 0, IsRemoved: false, Settings.UsesCatalog: true })
            .Where(pool => _hasPinned || pool.Settings.PoolMode == PoolMode.Session)
            .MaxBy(pool => pool.HasFreeServer());

    private async Task RunAsync(Database database, Reactor reactor)
    {
        try
        {
            Signal signal = new(reactor);
            while (true)
            {
                using (new Deadline(signal, s_pollInterval))
                    await signal.WaitAsync();
                if (!cache.NeedsRetry || ChoosePool(database) is not { } pool)
                    return;
                if (
                    !pool.Constraints.IsPaused
                    && cache.IsRefreshDue(pool, reactor.Now)
                    && await pool.BorrowAsync(reactor, pool.Settings.EffectiveConnectTimeout, () => false) is { } server
                )
                    await ServerReset.ReturnAsync(server, needsReset: false, keepSequences: true);
            }
        }
        finally
        {
            _hasPinned = false;
            Volatile.Write(ref _isRunning, false);
        }
    }
}
