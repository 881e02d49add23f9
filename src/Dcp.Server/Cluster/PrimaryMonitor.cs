using Dcp.Server.Cluster.Protocol;
using Dcp.Server.Pools;
using Dcp.Server.Targets;
using Dcp.Server.Telemetry;
using Dcp.Wire;

namespace Dcp.Server.Cluster;

/// <summary>
/// Finds out whether this node alone has lost a primary. A failover or a restart of the database looks the same to one
/// node, so another node has to be the witness that the primary works. Only health checks count, never clients. On the
/// group's thread, except for <see cref="Loss"/>.
/// </summary>
internal sealed class PrimaryMonitor(
    DatabaseRegistry registry,
    Action<GroupMessage> send,
    TimeProvider clock,
    PoolerLog log
)
{
    private static readonly TimeSpan s_sampleInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_announceInterval = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan s_maxAnnouncementAge = TimeSpan.FromSeconds(7);
    private static readonly TimeSpan s_maxCheckAge = TimeSpan.FromSeconds(5);

    /// <summary>
    /// While the database stops or starts, the nodes' results disagree for up to a check's age and one sample.
    /// </summary>
    private static readonly TimeSpan s_minDisagreement = s_maxCheckAge + s_sampleInterval;

    private readonly Dictionary<string, (HashSet<long> Keys, long ReceivedAt)> _announcements = [];
    private long[] _announcedKeys = [];
    private long _announcedAt;
    private long? _sampledAt;
    private long? _disagreesSince;
    private volatile string? _loss;

    /// <summary>The entry, the host and the error if this node alone has lost a primary; otherwise null.</summary>
    internal string? Loss => _loss;

    internal void Receive(string node, UsablePrimaries primaries) =>
        _announcements[node] = ([.. primaries.Keys], clock.GetTimestamp());

    internal void OnTick()
    {
        if (_sampledAt is { } sampledAt && clock.GetElapsedTime(sampledAt) < s_sampleInterval)
            return;
        _sampledAt = clock.GetTimestamp();

        var entries = registry.Databases.Where(database => database.Targets is { RequiresPrimary: true }).ToList();
        Announce([.. entries.SelectMany(ListUsable).Take(GroupCodec.MaxPrimaries)]);

        var loss = entries.Select(FindLoss).FirstOrDefault(text => text is not null);
        _disagreesSince = loss is null ? null : _disagreesSince ?? _sampledAt;
        if (_disagreesSince is { } since && clock.GetElapsedTime(since) < s_minDisagreement)
            return;
        if (loss is not null && _loss is null)
            log.Warn($"cluster: only this node has lost a primary, so VIPs prefer other nodes: {loss}");
        else if (loss is null && _loss is not null)
            log.Note("cluster: this node is no longer the only one without a primary");
        _loss = loss;
    }

    /// <summary>A host may serve one entry's user and reject another's, so the entry is part of the key.</summary>
    private static long GetKey(Database database, TargetState host) =>
        GroupHash.Compute($"{database.Name}\n{host.EndPoint}");

    private static bool IsUsable(Database database, TargetState host) =>
        host.IsAvailable && host.Role?.Satisfies(database.Config.SessionAttrs) != false;

    private void Announce(long[] keys)
    {
        var isChanged = !keys.SequenceEqual(_announcedKeys);
        if (!isChanged && (keys is [] || clock.GetElapsedTime(_announcedAt) < s_announceInterval))
            return;
        (_announcedKeys, _announcedAt) = (keys, clock.GetTimestamp());
        send(new UsablePrimaries(keys));
    }

    private IEnumerable<long> ListUsable(Database database) =>
        from host in database.Targets?.States ?? []
        where IsUsable(database, host) && GetRecentResult(host) is { Passed: true }
        select GetKey(database, host);

    private string? FindLoss(Database database)
    {
        var hosts = database.Targets?.States ?? [];
        if (hosts.Any(host => IsUsable(database, host)))
            return null;

        // A database that is full, starting or stopping also fails checks, but it has its own error codes.
        var losses =
            from host in hosts
            let result = GetRecentResult(host)
            where result is { Passed: false, SqlState: null or SqlState.InvalidAuthorization }
            from witness in _announcements
            where clock.GetElapsedTime(witness.Value.ReceivedAt) < s_maxAnnouncementAge
            where witness.Value.Keys.Contains(GetKey(database, host))
            select $"{database.Name} at {host.EndPoint} works from {witness.Key}, but fails here: {result.Info}";
        return losses.FirstOrDefault();
    }

    private CheckResult? GetRecentResult(TargetState host) =>
        host.Health?.Report.LastResult is { } result
        && (clock.GetUtcNow() - result.CompletedAt).Duration() < s_maxCheckAge
            ? result
            : null;
}
