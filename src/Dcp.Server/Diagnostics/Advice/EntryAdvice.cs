using Dcp.Server.Config;
using Dcp.Server.Config.Schema;
using Dcp.Server.Sql;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Diagnostics;

/// <summary>
/// One line of [databases] that suits the pools of all its observed users. The advice never changes [users] or a
/// wildcard, because they also apply to databases that were not observed.
/// </summary>
internal sealed class EntryAdvice
{
    private const string ModeKey = "pool_mode";
    private const string StateKey = "transaction_state";
    private const string SizeKey = "pool_size";

    private readonly DatabaseConfig _entry;
    private readonly PoolerSettings _settings;
    private readonly int? _size;

    internal EntryAdvice(DcpConfig config, DatabaseConfig entry, PoolTraffic[] pools)
    {
        (_entry, _settings, Pools) = (entry, config.GetSettings(entry), pools);
        PoolMode[] modes =
        [
            .. pools.Where(pool => !pool.UserOverrides.Has(ModeKey)).Select(pool => pool.Advice.Mode).Distinct(),
        ];
        Mode = modes is [var mode] ? mode : _settings.PoolMode;

        // A pool that keeps its size, or stays in session pooling, lets the others only raise it.
        int?[] sizes =
        [
            .. from pool in pools
            where !pool.UserOverrides.Has(SizeKey)
            select GetMode(pool) == PoolMode.Session ? null : pool.Advice.Size,
        ];
        _size =
            !sizes.Contains(null) || (_settings.PoolSize > 0 && sizes.Max() > _settings.PoolSize) ? sizes.Max() : null;
    }

    internal PoolTraffic[] Pools { get; }

    internal PoolMode Mode { get; }

    /// <summary>The pool's new size; null if it keeps its size.</summary>
    internal int? GetSize(PoolTraffic pool) => pool.UserOverrides.Has(SizeKey) ? null : _size;

    /// <summary>The pool's limit after the change; 0 if it has none.</summary>
    internal long GetMaxServers(PoolTraffic pool) =>
        GetSize(pool) ?? pool.Settings.AutoSizeBounds?.Max ?? pool.Settings.PoolSize;

    /// <inheritdoc cref="EntryLine.Format"/>
    internal string FormatLine(bool isAdmin) => EntryLine.Format(_entry, GetChanges(), isAdmin);

    internal string Explain(PoolTraffic pool)
    {
        var reason = pool.Advice.Reason;
        if (Array.FindAll([ModeKey, StateKey, SizeKey], pool.UserOverrides.Has) is [_, ..] keys)
            reason += $" The user's entry in [users] overrides the line's {string.Join(" and ", keys)}.";
        else if ((Mode, _size) != (pool.Advice.Mode, pool.Advice.Size))
            reason += " The line differs, because it also covers the database's other users.";
        if (_settings.MaxDbConnections is > 0 and var limit && Pools.Sum(other => other.Advice.Size) > limit)
            reason += $" Raise max_db_connections, which allows only {limit}.";
        return reason;
    }

    /// <summary>
    /// A reload changes neither the modes of connected clients nor the state that they have left on servers.
    /// </summary>
    internal string DescribeNextSteps()
    {
        var name = EntryLine.QuoteName(_entry.Name);
        var isUntracked = Array.Exists(Pools, pool => pool.IsUntracked);
        var reconnect = isUntracked
            ? $" When no client has the old mode, run RECONNECT {name} to remove the state that they have left."
            : "";
        if (Mode != _settings.PoolMode || Array.Exists(Pools, pool => pool.IgnoresState))
            return $"Connected clients of {name} keep their old mode. After the reload, run RECONNECT_CLIENTS {name}.{reconnect}";
        if (Pools.Sum(pool => pool.OldClientCount) is > 0 and var count)
            return $"The old mode still applies to {Plural.Format(count, "client")}. Run RECONNECT_CLIENTS {name}.{reconnect}";
        return isUntracked ? $"Run RECONNECT {name} to remove the state that clients with the old mode have left." : "";
    }

    private PoolMode GetMode(PoolTraffic pool) => pool.UserOverrides.Has(ModeKey) ? pool.Settings.PoolMode : Mode;

    private IEnumerable<(string Key, string Value)> GetChanges()
    {
        yield return (ModeKey, ValueKinds.PoolMode.Format(Mode)!);
        if (Array.TrueForAll(Pools, pool => GetMode(pool) == PoolMode.Session))
            yield break;
        yield return (StateKey, "follow");
        var uses = Pools.SelectMany(pool => pool.Applications).SelectMany(application => application.Uses);
        if (uses.Any(use => use.Kind == SessionStateKind.SequenceValue))
            yield return ("track_sequences", "always");
        if (_size is { } size)
            yield return (SizeKey, $"{size}");

        if (!_settings.PinnedOverflow && Array.Exists(Pools, MayLackRoomForPins))
            yield return ("pinned_overflow", "1");
    }

    /// <summary>
    /// Clients may have pins from before observing began, or the line does not decide the pool's size.
    /// </summary>
    private static bool MayLackRoomForPins(PoolTraffic pool) =>
        pool.Applications.Any(application => application.EarlierClientCount > 0)
        || (
            pool.Observed.Concurrency.Pinned.Peak > 0
            && (pool.Settings.AutoSizeBounds is not null || pool.UserOverrides.Has(SizeKey))
        );
}
