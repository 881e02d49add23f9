using Dcp.Server.Telemetry;

namespace Dcp.Server.Pools;

/// <content>
/// Moves open servers out of the pool and into it: for a takeover, for listening, or to finish an abandoned statement.
/// </content>
internal sealed partial class Pool
{
    /// <summary>
    /// Removes all idle servers, for another process. <see cref="OnTransferred"/> has to be called for each. Any
    /// thread.
    /// </summary>
    internal IReadOnlyList<ServerConnection> RemoveAllIdle() =>
        [.. WithLock(static scheduler => scheduler.RemoveIdle()).Cast<ServerConnection>()];

    /// <summary>Forgets a server that stays open, and frees its slot. On its reactor.</summary>
    internal void OnTransferred(ServerConnection server)
    {
        WithLock(scheduler => scheduler.TryMarkClosed(server));
        server.ReleaseTarget();
        Constraints.Release(server.Kind);
        Grow();
    }

    /// <summary>
    /// Adds a server from another process. It counts under the limits but is accepted even above them. It is closed
    /// when it comes back and there are too many. The caller owns the server. On its reactor.
    /// </summary>
    internal void Adopt(ServerConnection server)
    {
        SocketOptions.OnInherited(server.Connection!, PoolSet.Registry.Settings);
        PoolSet.OldServerSlots?.OnAdopted(this);
        WithLock(scheduler => scheduler.Adopt(server));
        Constraints.ForceAcquire(server.Kind);
        PoolSet.Log.ServerConnected(server.LogName, server.LocalAddress);
    }

    /// <summary>
    /// Leaves slots under the shared limits, and a part of the pool's size, to old processes. The pool keeps one server
    /// that is not pinned. Any thread.
    /// </summary>
    internal void HoldForOldServers(int slotCount, int sizeCount)
    {
        var pinnedCount = Math.Max(0, Snapshot().PinnedCount - Constraints.OverflowCount);
        Constraints.SetOldCounts(slotCount, OldServerSlots.GetAllowance(Size, sizeCount, 0, pinnedCount));
        ApplySize();
    }

    /// <summary>
    /// The most servers that the pool may have while a newer process shares its limits; 0 if the usual size applies.
    /// The pool keeps one server that is not pinned. Any thread.
    /// </summary>
    internal int GetSharedSize()
    {
        if (SuccessorShare is not (> 0 and var share) || Settings.PoolMode == Config.PoolMode.Session)
            return 0;
        var (snapshot, constraints) = (Snapshot(), Constraints);
        var dedicatedCount = snapshot.Servers.Count(server => server.Kind == ServerKind.Dedicated);
        var size =
            Math.Max(share - constraints.OldSizeCount, dedicatedCount + 1)
            + snapshot.PinnedCount
            + constraints.LeftoverSessionCount;
        return Size == 0 || size <= Size + constraints.ExtraCount - constraints.OldSizeCount ? size : 0;
    }

    /// <summary>
    /// Frees the slot of a server that keeps running an abandoned statement. False if too many do. Otherwise the
    /// caller has to call <see cref="CloseDetached"/>. On its reactor.
    /// </summary>
    internal bool TryDetach(ServerConnection server)
    {
        if (!WithLock(TryAdd))
            return false;
        PoolSet.Log.Note($"{server.LogName} leaves the pool to finish the statement of a disconnected client");
        OnTransferred(server);
        return true;

        bool TryAdd(PoolScheduler scheduler)
        {
            if (scheduler.DetachedServers.Count >= Settings.MaxAbandonedConnections)
                return false;
            scheduler.DetachedServers.Add(server);
            return true;
        }
    }

    /// <summary>Closes a server after <see cref="TryDetach"/>. On its reactor.</summary>
    internal void CloseDetached(ServerConnection server, CloseReason reason)
    {
        server.Close(reason);
        WithLock(scheduler => scheduler.DetachedServers.Remove(server));
    }

    /// <summary>Turns a shared server that the caller owns into one that listens. On its reactor.</summary>
    internal void ConvertToListening(ServerConnection server, KeyValuePair<string, string>[] parameters)
    {
        WithLock(scheduler =>
        {
            scheduler.TryMarkClosed(server);
            server.RenewAsListening(parameters);
            scheduler.Adopt(server);
        });
        Constraints.OnConvertedToListening();
        Grow();
    }
}
