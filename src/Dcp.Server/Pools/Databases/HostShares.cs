using Dcp.Server.Config;

namespace Dcp.Server.Pools;

/// <summary>The database servers with a limit on their connections, by their hosts. Any thread.</summary>
internal sealed class HostShares
{
    private readonly Lock _gate = new();
    private volatile Dictionary<Target, HostShare> _byTarget = [];
    private DcpConfig? _config;
    private int _peers = 1;

    internal IEnumerable<HostShare> All => _byTarget.Values.Distinct();

    /// <summary>Applies the configuration. Servers that are still listed keep their count.</summary>
    internal void Configure(DcpConfig config)
    {
        lock (_gate)
            Apply(_config = config);
    }

    /// <summary>
    /// Divides the limits among this number of processes, if peer_divide_limit says so. Called regularly, because a
    /// server above the limit may become idle at any time.
    /// </summary>
    internal void Divide(int peers)
    {
        lock (_gate)
        {
            var before = Interlocked.Exchange(ref _peers, peers);
            if (_config is not { Pooler.PeerDivideLimit: true })
                return;
            if (before != peers)
                Apply(_config);
        }

        foreach (var share in All)
            share.Fit();
    }

    private void Apply(DcpConfig config)
    {
        Dictionary<Target, HostShare> byTarget = [];
        foreach (var group in HostGroup.Of(config))
        {
            var limit = group.LimitOf(config.Pooler);
            if (limit == 0)
                continue;
            var name = group.Name;
            var share = All.FirstOrDefault(known => known.Name == name) ?? new HostShare(name);
            share.Configure(config, group, config.Pooler.PeerDivideLimit ? Math.Max(1, limit / _peers) : limit);
            foreach (var target in group.Targets)
                byTarget[target] = share;
        }

        _byTarget = byTarget;
    }

    /// <summary>The shared limit of an entry's hosts; null if they have none.</summary>
    internal HostShare? Of(DatabaseConfig entry) =>
        entry.Targets is [var first, ..] ? _byTarget.GetValueOrDefault(first) : null;
}
