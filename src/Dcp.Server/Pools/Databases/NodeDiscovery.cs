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
    private readonly ClusterNodes _clusterNodes = new();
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
        await targets.RefreshAddressesAsync();
        TargetState[] availableTargets =
        [
            .. targets.States.Where(targetState => targetState is { IsAvailable: true, EndPoint: not null }),
        ];
        if (availableTargets.Length == 0)
            return;
        var targetState = availableTargets[(int)((uint)_nextTargetIndex++ % availableTargets.Length)];
        var check = targetState.Entry.Check with
        {
            Method = new CheckMethod(CheckKind.Query),
            Timeout = _pools.Registry.Settings.EffectiveConnectTimeout,
        };
        var (addresses, failure) = await _clusterNodes.QueryAsync(
            DatabaseTargets.CreateCheckRequest(_pools, _database, targetState, check)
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
        HashSet<EndPoint> configuredEndPoints = [];
        foreach (var target in _database.Config.Targets)
            configuredEndPoints.UnionWith(await _pools.Resolver.ResolveAsync(target));
        List<Target> discoveredNodes = [];
        foreach (var address in addresses.Order(StringComparer.Ordinal))
        {
            if (BindAddress.SplitHostPort(address) is not ({ Length: > 0 } host, var port))
                continue;
            Target target = new(host, port);
            var resolved = await _pools.Resolver.ResolveAsync(target);
            if (resolved.Count > 0 && !resolved.Any(configuredEndPoints.Contains))
                discoveredNodes.Add(target);
        }

        return discoveredNodes;
    }

    private void Apply(TargetSet targets, IReadOnlyList<Target> discoveredNodes)
    {
        // After a reload, the response may come too late.
        if (!ReferenceEquals(_database.NodeDiscovery, this) || discoveredNodes.SequenceEqual(_database.DiscoveredNodes))
            return;
        var oldTargets = targets.States;
        _database.DiscoveredNodes = discoveredNodes;
        targets.Configure(
            _database.Config.LoadBalanceHosts,
            DatabaseTargets.GetEntries(_database),
            usesAllBackups: false
        );
        foreach (var joinedNode in targets.States.Except(oldTargets))
            _pools.Log.NodeJoined($"{_database.Name}/{joinedNode.Name}");
        foreach (var departedNode in oldTargets.Except(targets.States))
        {
            _pools.Log.NodeLeft($"{_database.Name}/{departedNode.Name}", departedNode.ConnectionCount);
            foreach (var pool in _database.AllPools)
                pool.DrainTarget(departedNode, CloseReason.NodeRemoved, abortsBusy: false);
        }
    }
}
