using Dcp.Server.Config;

namespace Dcp.Server.Pools;

/// <summary>The database servers with a limit on their connections, by their hosts. Any thread.</summary>
internal sealed class HostLimits
{
    private readonly Lock _lock = new();
    private volatile Dictionary<Target, HostLimit> _byTarget = [];
    private DcpConfig? _config;
    private int _peerCount = 1;

    internal IEnumerable<HostLimit> All => _byTarget.Values.Distinct();

    /// <summary>Applies the configuration. Servers that are still listed keep their count.</summary>
    internal void Configure(DcpConfig config)
    {
        lock (_lock)
            Apply(_config = config);
    }

    /// <summary>
    /// Divides the limits among this number of processes, if peer_divide_limit says so. The pools follow at their next
    /// heartbeat.
    /// </summary>
    internal void DivideAmongPeers(int peerCount)
    {
        lock (_lock)
        {
            var previousCount = Interlocked.Exchange(ref _peerCount, peerCount);
            if (previousCount != peerCount && _config is { Pooler.PeerDivideLimit: true })
                Apply(_config);
        }
    }

    private void Apply(DcpConfig config)
    {
        Dictionary<Target, HostLimit> byTarget = [];
        foreach (var group in HostGroup.CreateAll(config))
        {
            var limit = group.GetHostLimit(config.Pooler);
            if (limit == 0)
                continue;
            var name = group.Name;
            var hostLimit = All.FirstOrDefault(existing => existing.Name == name) ?? new HostLimit(name);
            hostLimit.Configure(config, group, config.Pooler.PeerDivideLimit ? Math.Max(1, limit / _peerCount) : limit);
            foreach (var target in group.Targets)
                byTarget[target] = hostLimit;
        }

        _byTarget = byTarget;
    }

    /// <summary>The shared limit of an entry's hosts; null if they have none.</summary>
    internal HostLimit? Find(DatabaseConfig entry) =>
        entry.Targets is [var first, ..] ? _byTarget.GetValueOrDefault(first) : null;
}
