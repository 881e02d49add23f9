using System.Net;
using Dcp.Server.Config;
using Dcp.Server.Targets;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Pools;

/// <summary>
/// Keeps the hosts of a database up to date with its cluster (node_list=cluster). Nodes that join are used in addition
/// to the configured ones, and dropped when they leave. The configured ones always stay, so that there is a node to
/// ask.
/// </summary>
internal sealed class NodeDiscovery
{
    private readonly PoolSet _pools;
    private readonly Database _database;
    private readonly CheckLoop _loop;
    private readonly ClusterNodes _nodes = new();
    private int _nextTargetIndex;
    private string _loggedProblem = "";

    internal NodeDiscovery(PoolSet pools, Database database)
    {
        _pools = pools;
        _database = database;
        _loop = new CheckLoop(
            pools.Reactors[0],
            $"{database.Name} nodes",
            RefreshAsync,
            () => database.Config.NodeListInterval,
            exception => pools.Log.InternalError(exception, $"{database.Name} nodes")
        );
    }

    internal void Start() => _loop.Start();

    internal void Stop() => _loop.Stop();

    private async Task RefreshAsync()
    {
        var targets = _pools.GetTargets(_database);
        await targets.RefreshAsync();
        TargetState[] available =
        [
            .. targets.Members.Where(targetState => targetState is { IsAvailable: true, EndPoint: not null }),
        ];
        if (available.Length == 0)
            return;
        var targetState = available[(int)((uint)_nextTargetIndex++ % available.Length)];
        var check = targetState.Entry.Check with
        {
            Method = new CheckMethod(CheckKind.Query),
            Timeout = _pools.Registry.Settings.ConnectTimeout,
        };
        var (addresses, failure) = await _nodes.QueryAsync(
            DatabaseTargets.CreateCheck(_pools, _database, targetState, check)
        );
        LogOnce(failure is null ? "" : $"{targetState.Name}: {failure.Code} {failure.Info}");
        if (failure is null && addresses.Count > 0)
            Apply(targets, await FindUnconfiguredAsync(addresses));
    }

    /// <summary>Logs each problem once, not after every query.</summary>
    private void LogOnce(string problem)
    {
        if (problem.Length > 0 && problem != _loggedProblem)
            _pools.Log.NodeListUnknown(_database.Name, problem);
        _loggedProblem = problem;
    }

    /// <summary>The nodes that are not configured, compared by address, as names may differ.</summary>
    private async Task<IReadOnlyList<Target>> FindUnconfiguredAsync(IReadOnlyList<string> addresses)
    {
        HashSet<EndPoint> configured = [];
        foreach (var target in _database.Config.Targets)
            configured.UnionWith(await _pools.Resolver.ResolveAsync(target));
        List<Target> discovered = [];
        foreach (var address in addresses.Order(StringComparer.Ordinal))
        {
            if (BindAddress.Split(address) is not ({ Length: > 0 } host, var port))
                continue;
            Target target = new(host, port);
            var resolved = await _pools.Resolver.ResolveAsync(target);
            if (resolved.Count > 0 && !resolved.Any(configured.Contains))
                discovered.Add(target);
        }

        return discovered;
    }

    private void Apply(TargetSet targets, IReadOnlyList<Target> discovered)
    {
        // After a reload, the response may come too late.
        if (!ReferenceEquals(_database.NodeDiscovery, this) || discovered.SequenceEqual(_database.DiscoveredNodes))
            return;
        var before = targets.Members;
        _database.DiscoveredNodes = discovered;
        targets.Configure(_database.Config.LoadBalanceHosts, DatabaseTargets.GetEntries(_database), allBackups: false);
        foreach (var joined in targets.Members.Except(before))
            _pools.Log.NodeJoined($"{_database.Name}/{joined.Name}");
        foreach (var departed in before.Except(targets.Members))
        {
            _pools.Log.NodeLeft($"{_database.Name}/{departed.Name}", departed.ActiveCount);
            foreach (var pool in _database.AllPools)
                pool.DrainTarget(departed, CloseReason.NodeRemoved, abort: false);
        }
    }
}
