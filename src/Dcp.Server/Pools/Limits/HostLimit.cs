using Dcp.Server.Config;

namespace Dcp.Server.Pools;

/// <summary>
/// Counts the connections to one database server for all databases that lead to it (max_host_connections), and keeps
/// each database's guaranteed slots free. <see cref="SlotScheduler"/> shares the others. All hosts have one lock, under
/// which no other is taken. Any thread.
/// </summary>
internal sealed class HostLimit
{
    private static readonly Lock s_lock = new();

    private readonly GuaranteedSlots<Database> _slots;

    internal HostLimit(string name)
    {
        Name = name;
        _slots = new GuaranteedSlots<Database>(TotalLimit, database => !database.Config.IsAutoCreated);
    }

    /// <summary>Name of one of the server's hosts.</summary>
    internal string Name { get; }

    /// <summary>The count and limit of this node's connections to the server.</summary>
    internal ServerLimit TotalLimit { get; } = new(LimitLevel.Host, 0);

    /// <summary>The limit that all nodes share (limit_scope = cluster).</summary>
    internal SharedLimit ClusterLimit { get; private set; }

    /// <summary>Each database with connections to the server, with their number and its guarantee.</summary>
    internal IReadOnlyList<(string Database, int Connections, int Guaranteed)> UsageByDatabase
    {
        get
        {
            lock (s_lock)
                return
                [
                    .. _slots.Owners.Select(database =>
                        (database.Name, _slots.GetCount(database), _slots.GetGuaranteedCount(database))
                    ),
                ];
        }
    }

    /// <summary>The limit without the free slots that are guaranteed to a database.</summary>
    internal int UnreservedMax
    {
        get
        {
            lock (s_lock)
                return TotalLimit.Count + _slots.FreeCount;
        }
    }

    /// <inheritdoc cref="GuaranteedSlots{T}.GetRequiredLimit"/>
    internal int GetRequiredLimit(IReadOnlyList<(Database, int)> demands)
    {
        lock (s_lock)
            return _slots.GetRequiredLimit(demands);
    }

    /// <summary>Applies the configuration.</summary>
    /// <param name="limit">Above 0.</param>
    internal void Configure(DcpConfig config, HostGroup group, int limit)
    {
        var isClusterWide = config.Pooler.LimitScope == LimitScope.Cluster;
        var wasClusterWide = ClusterLimit.Total > 0;
        ClusterLimit = isClusterWide ? SharedLimit.From(limit, config) : SharedLimit.None;
        // The cluster changes a limit that is already shared.
        if (!isClusterWide || !wasClusterWide)
            TotalLimit.Max = isClusterWide ? ClusterLimit.Guaranteed : limit;
        var localLimit = isClusterWide ? ClusterLimit.Guaranteed : limit;
        var ownerCount = group.Entries.Count(entry => !WildcardEntry.IsWildcard(entry.Name));
        lock (s_lock)
            _slots.Configure(
                ownerCount,
                GuaranteedSlots<Database>.ComputeGuarantee(localLimit, config.Pooler.HostGuaranteedPercent, ownerCount)
            );
    }

    /// <summary>Moves a database's slots to another host limit; null means unlimited.</summary>
    internal static void Assign(Database database, HostLimit? hostLimit)
    {
        lock (s_lock)
        {
            if (ReferenceEquals(database.SharedHostLimit, hostLimit))
                return;
            for (var i = 0; i < database.HostSlotCount; i++)
            {
                database.SharedHostLimit?._slots.Release(database);
                hostLimit?._slots.Acquire(database);
            }

            database.SharedHostLimit = hostLimit;
        }
    }

    /// <summary>The database's host has no limit, or a free slot that the database may use.</summary>
    internal static bool HasRoom(Database database)
    {
        lock (s_lock)
            return database.SharedHostLimit?._slots.HasRoom(database) != false;
    }

    /// <summary>The database has more connections to its host than it is guaranteed.</summary>
    internal static bool IsAboveGuarantee(Database database)
    {
        lock (s_lock)
            return database.SharedHostLimit?._slots is { } slots
                && slots.GetCount(database) > slots.GetGuaranteedCount(database);
    }

    /// <summary>Acquires a slot, regardless of the limit.</summary>
    internal static void Acquire(Database database)
    {
        lock (s_lock)
        {
            database.SharedHostLimit?._slots.Acquire(database);
            database.HostSlotCount++;
        }
    }

    internal static void Release(Database database)
    {
        lock (s_lock)
        {
            database.SharedHostLimit?._slots.Release(database);
            database.HostSlotCount--;
        }
    }

    /// <summary>
    /// The limits for a pool that adjusts its own size, reduced to the number of connections that the host can ever
    /// give it.
    /// </summary>
    internal static SizeBounds ClampBounds(Pool pool, SizeBounds bounds)
    {
        if (pool.Database.SharedHostLimit is not { } hostLimit)
            return bounds;
        int max;
        lock (s_lock)
            max = hostLimit._slots.GetMax(pool.Database);
        return bounds with { Max = Math.Max(bounds.Min, Math.Min(bounds.Max, max)) };
    }
}
