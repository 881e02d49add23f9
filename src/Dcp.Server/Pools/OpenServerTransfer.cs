using Dcp.Server.Telemetry;

namespace Dcp.Server.Pools;

/// <summary>
/// Moves open servers out of a pool and into it: for a takeover, or to finish an abandoned statement.
/// </summary>
internal static class OpenServerTransfer
{
    /// <summary>
    /// Removes all idle servers, for another process. <see cref="OnTransferred"/> has to be called for each. Any
    /// thread.
    /// </summary>
    internal static IReadOnlyList<ServerConnection> RemoveAllIdle(this Pool pool) =>
        [.. pool.WithLock(static scheduler => scheduler.RemoveIdle()).Cast<ServerConnection>()];

    /// <summary>Forgets a server that stays open, and frees its slot. On its reactor.</summary>
    internal static void OnTransferred(this Pool pool, ServerConnection server)
    {
        pool.WithLock(scheduler => scheduler.TryMarkClosed(server));
        server.ReleaseTarget();
        pool.Constraints.Release(server.Kind);
        pool.Grow();
    }

    /// <summary>
    /// Adds a server from another process. It counts under the limits but is accepted even above them. It is closed
    /// when it comes back and there are too many. The caller owns the server. On its reactor.
    /// </summary>
    internal static void Adopt(this Pool pool, ServerConnection server)
    {
        pool.PoolSet.OldServerSlots?.OnAdopted(pool);
        pool.WithLock(scheduler => scheduler.Adopt(server));
        pool.Constraints.ForceAcquire(server.Kind);
        pool.PoolSet.Log.ServerConnected(server.LogName, server.LocalAddress);
    }

    /// <summary>
    /// Leaves slots under the shared limits, and a part of the pool's size, to old processes. The pool keeps one server
    /// that is not pinned. Any thread.
    /// </summary>
    internal static void HoldForOldServers(this Pool pool, int slotCount, int sizeCount)
    {
        var pinnedCount = Math.Max(0, pool.Snapshot().PinnedCount - pool.Constraints.OverflowCount);
        pool.Constraints.SetOldCounts(slotCount, OldServerSlots.GetAllowance(pool.Size, sizeCount, 0, pinnedCount));
        pool.ApplySize();
    }

    /// <summary>
    /// The most servers that the pool may have while a newer process shares its limits; 0 if the usual size applies.
    /// The pool keeps one server that is not pinned. Any thread.
    /// </summary>
    internal static int GetSharedSize(this Pool pool)
    {
        if (pool.SuccessorShare is not (> 0 and var share) || pool.Settings.PoolMode == Config.PoolMode.Session)
            return 0;
        var (snapshot, constraints) = (pool.Snapshot(), pool.Constraints);
        var dedicatedCount = snapshot.Servers.Count(server => server.Kind == ServerKind.Dedicated);
        var size =
            Math.Max(share - constraints.OldSizeCount, dedicatedCount + 1)
            + snapshot.PinnedCount
            + constraints.LeftoverSessionCount;
        return pool.Size == 0 || size <= pool.Size + constraints.ExtraCount - constraints.OldSizeCount ? size : 0;
    }

    /// <summary>
    /// Frees the slot of a server that keeps running an abandoned statement. False if too many do. Otherwise the
    /// caller has to call <see cref="CloseDetached"/>. On its reactor.
    /// </summary>
    internal static bool TryDetach(this Pool pool, ServerConnection server)
    {
        if (!pool.WithLock(TryAdd))
            return false;
        pool.PoolSet.Log.Note($"{server.LogName} leaves the pool to finish the statement of a disconnected client");
        pool.OnTransferred(server);
        return true;

        bool TryAdd(PoolScheduler scheduler)
        {
            if (scheduler.DetachedServers.Count >= pool.Settings.MaxAbandonedConnections)
                return false;
            scheduler.DetachedServers.Add(server);
            return true;
        }
    }

    /// <summary>Closes a server after <see cref="TryDetach"/>. On its reactor.</summary>
    internal static void CloseDetached(this Pool pool, ServerConnection server, CloseReason reason)
    {
        server.Close(reason);
        pool.WithLock(scheduler => scheduler.DetachedServers.Remove(server));
    }
}
