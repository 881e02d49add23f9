namespace Dcp.Cluster.Pacemaker;

/// <summary>
/// The problems of a cluster as one of its hosts sees them, the worst first. None is reported twice: if a host is lost,
/// its resources are not reported as missing too.
/// </summary>
internal sealed class ClusterDiagnosis
{
    private readonly ClusterView _view;
    private readonly QuorumView? _quorum;
    private readonly bool _hasWatchdog;
    private readonly List<ClusterFinding> _findings = [];

    private ClusterDiagnosis(ClusterView view, QuorumView? quorum, bool hasWatchdog)
    {
        _view = view;
        _quorum = quorum;
        _hasWatchdog = hasWatchdog;
    }

    private IEnumerable<NodeView> OnlineNodes =>
        _view.Nodes.Where(node => node is { IsOnline: true, IsStarting: false });

    /// <param name="quorum">Corosync's state on this host; null if it does not answer.</param>
    /// <param name="hasWatchdog">Hosts reset themselves when they have lost contact to the others.</param>
    /// <param name="isNewNode">This node has never run dcp in this cluster.</param>
    internal static IReadOnlyList<ClusterFinding> Analyze(
        ClusterView view,
        QuorumView? quorum,
        bool hasWatchdog = false,
        bool isNewNode = false,
        WantedState? wanted = null
    )
    {
        wanted ??= new WantedState();
        ClusterDiagnosis diagnosis = new(view, quorum, hasWatchdog);
        if (view.Coordinator is null && (view.HasQuorum || quorum is { IsQuorate: true }))
        {
            diagnosis.AddFinding(
                ClusterFinding.Quorum,
                "Pacemaker is starting, or has not elected a coordinator",
                "dcp cluster status"
            );
            return diagnosis._findings;
        }

        if (isNewNode && !view.HasQuorum)
        {
            diagnosis.AddFinding(
                ClusterFinding.Quorum,
                "no quorum yet: this node is new, and waits for the others",
                "on each other node: dcp cluster join BUNDLE; if they have joined: corosync-cfgtool -s"
            );
            return diagnosis._findings;
        }

        diagnosis.CheckQuorum();
        if (view.Coordinator is null)
            return diagnosis._findings;
        diagnosis.CheckLostHosts();
        diagnosis.CheckNewNodes(wanted.Nodes);
        diagnosis.CheckVips(wanted);
        diagnosis.CheckPoolers();
        diagnosis._findings.AddRange(ListNodeProblems(view));
        diagnosis.CheckFencing(wanted.HasWatchdog);
        diagnosis._findings.AddRange(FailoverDiagnosis.Analyze(view, wanted));
        diagnosis.CheckCorosyncLinks(wanted.NodeNamesById);
        diagnosis._findings.AddRange(ConfigDiagnosis.Analyze(view, wanted));
        diagnosis.CheckOtherResources(wanted.Dependencies);
        diagnosis.CheckMaintenanceMode();
        return diagnosis._findings;
    }

    /// <summary>The problems of the running processes that keep clients from being served.</summary>
    internal static IEnumerable<ClusterFinding> ListNodeProblems(ClusterView view) =>
        from node in view.Nodes
        where node.IsOnline && view.RunsPooler(node.Name)
        from problem in node.Problems
        where problem.FailsStatus
        select problem.ToFinding(node.Name);

    private void AddFinding(string kind, string text, string command) =>
        _findings.Add(new ClusterFinding(text, command, kind));

    private void CheckQuorum()
    {
        if (_view.HasQuorum)
        {
            if (_quorum is { LacksDeviceVote: true })
                AddFinding(
                    ClusterFinding.Quorum,
                    "the quorum device is not responding: one more node failure will stop all service",
                    "find its host with corosync-qdevice-tool -s, then on that host: systemctl start corosync-qnetd"
                );
            return;
        }

        if (_quorum is { WaitsForAll: true })
            AddFinding(
                ClusterFinding.Quorum,
                "no quorum, so no resources are running: this node has not seen all other nodes since it "
                    + "started (wait_for_all), and they may be serving clients",
                "start the other nodes, or only if you are sure that they are powered off: corosync-cmapctl -s "
                    + "quorum.cancel_wait_for_all u8 1"
            );
        else
            AddFinding(
                ClusterFinding.Quorum,
                _quorum is { } votes
                    ? $"no quorum, so no resources are running: {votes.Votes} of {votes.ExpectedVotes} "
                        + $"{(votes.HasDevice ? "votes" : "nodes")} present, {votes.RequiredVotes} needed"
                    : "no quorum, so no resources are running",
                "start the other nodes, or repair the network between them: corosync-cfgtool -s"
            );
    }

    private void CheckLostHosts()
    {
        foreach (
            var node in _view.Nodes.Where(node => node.IsUnclean || (!node.IsOnline && _view.Members.Contains(node)))
        )
        {
            // Confirming a node as off is dangerous. It achieves nothing without quorum, or while fencing may succeed.
            if (node.IsUnclean && _view is { IsFencingEnabled: true, HasQuorum: true })
                AddFinding(
                    ClusterFinding.Fencing,
                    $"{node.Name} is unclean (lost but not fenced): its VIPs cannot fail over",
                    _view.LastFencingFailed(node.Name)
                        ? $"make sure that it is powered off, then: stonith_admin --confirm {node.Name}"
                        : "wait for fencing, then: dcp cluster status"
                );
            else
                AddFinding(
                    ClusterFinding.Node,
                    $"{node.Name} is offline",
                    $"on {node.Name}: dcp cluster status, which tells stopped daemons from a broken network"
                );
        }

        foreach (var node in _view.Nodes.Where(node => node is { IsOnline: true, IsStarting: true, IsUnclean: false }))
            AddFinding(ClusterFinding.Node, $"{node.Name} is starting", "dcp cluster status");
        foreach (var node in OnlineNodes.Where(node => node.IsStandby))
            AddFinding(
                ClusterFinding.Node,
                $"{node.Name} is in standby and runs no resources",
                $"crm_standby --node {node.Name} --delete"
            );
    }

    /// <summary>Corosync counts such a node's vote as missing, although Pacemaker may not even list it.</summary>
    private void CheckNewNodes(IEnumerable<string> wantedNodes)
    {
        var knownNodes = _view.Members.Concat(_view.Nodes.Where(node => node.IsUnclean)).Select(node => node.Name);
        foreach (var name in wantedNodes.Union(_view.NewNodes).Except(knownNodes))
            AddFinding(
                ClusterFinding.Node,
                $"{name} has not joined, but counts towards quorum",
                $"dcp cluster init; then on {name}: dcp cluster join BUNDLE"
            );
    }

    private IEnumerable<ResourceView> StoppedVips =>
        _view.Resources.Where(resource => resource is { IsVip: true, IsActive: false });

    private void CheckVips(WantedState wanted)
    {
        if (_view.Resources.Count == 0)
            AddFinding(ClusterFinding.Vip, "the cluster has no resources", "dcp cluster apply BUNDLE");
        foreach (var vip in StoppedVips)
        {
            if (vip.IsDisabled)
                AddFinding(ClusterFinding.Vip, $"{vip.Name} is disabled, so no node runs it", GetRemedy(vip));
            else if (_view.HasQuorum && FindBlocker(vip, wanted.Dependencies) is { } blocker)
                AddFinding(
                    ClusterFinding.Vip,
                    $"{vip.Name} is stopped, because it depends on {blocker.Name}, which "
                        + (blocker.IsDisabled ? "is disabled" : $"has failed{DescribeFailure(blocker.Name, null)}"),
                    GetRemedy(blocker)
                );
            else if (
                _view.HasQuorum && FailoverDiagnosis.ListObstacles(vip, _view, wanted).ToList() is [var obstacle, ..]
            )
                AddFinding(ClusterFinding.Vip, $"{vip.Name} is stopped, because it {obstacle.Reason}", obstacle.Remedy);
            else if (_view.HasQuorum)
                AddFinding(
                    ClusterFinding.Vip,
                    $"{vip.Name} is stopped{DescribeFailure(vip.Name, null)}",
                    GetRemedy(vip)
                );
        }
    }

    /// <summary>The administrator's resource that keeps a VIP from starting; null if there is none.</summary>
    private ResourceView? FindBlocker(ResourceView vip, ILookup<string, string> dependencies) =>
        _view.Resources.FirstOrDefault(resource =>
            dependencies[vip.Name].Contains(resource.Name) && (resource.IsDisabled || IsFailing(resource))
        );

    /// <summary>After a failed start, Pacemaker shows a resource only as stopped.</summary>
    private bool IsFailing(ResourceView resource) =>
        resource.HasFailed
        || (
            !resource.IsDisabled
            && !_view.Resources.Any(instance => instance.Name == resource.Name && instance.IsActive)
            && _view.Failures.Any(failure => failure.Resource == resource.Name && failure.Operation == "start")
        );

    private static string GetRemedy(ResourceView resource) =>
        resource is { IsDisabled: true, HasFailed: false }
            ? $"crm_resource --resource {resource.Name} --meta --set-parameter target-role --parameter-value Started"
            : $"crm_resource --cleanup --resource {resource.Name}";

    private void CheckPoolers()
    {
        foreach (var node in OnlineNodes.Where(node => !node.IsStandby))
        {
            var isRunning = _view.RunsPooler(node.Name);
            if (!isRunning && node.FindBan(ResourceNames.PoolerClone) is { IsForRestart: false } ban)
                AddFinding(
                    ClusterFinding.Node,
                    $"dcp is not running on {node.Name}, because it is banned by {ban.Id}",
                    ban.Remedy
                );
            else if (!isRunning && _view.Resources.Any(resource => resource.IsPooler) && _view.HasQuorum)
                AddFinding(
                    ClusterFinding.Node,
                    $"dcp is not running on {node.Name}{DescribeFailure(ResourceNames.Pooler, node.Name)}",
                    $"on {node.Name}: {ConfigDiagnosis.CheckCommand}; then crm_resource --cleanup --resource {ResourceNames.Pooler} --node {node.Name}"
                );
            foreach (var fault in isRunning ? NodeFault.List(node) : [])
                AddFinding(ClusterFinding.Node, fault.Text, fault.Remedy);
        }
    }

    private void CheckFencing(bool isWatchdogConfigured)
    {
        if (!_view.IsFencingEnabled)
        {
            AddFinding(
                ClusterFinding.Fencing,
                "fencing is disabled: an isolated node can keep its VIPs, so two nodes may hold the same "
                    + "address and clients may write through both",
                // With fencing but without a device, Pacemaker would start nothing.
                isWatchdogConfigured || _view.Resources.Any(resource => resource.IsFenceDevice)
                    ? FailoverDiagnosis.GetResetCommand("stonith-enabled", "fencing-enabled")
                    : "add a fence device for each node to [cluster], then: dcp cluster push"
            );
            return;
        }

        foreach (var node in _view.Nodes)
        {
            var deviceName = ResourceNames.Fence(node.Name);
            var hasOtherFenceDevice = _view.Resources.Any(resource =>
                resource is { IsFenceDevice: true, IsActive: true } && !resource.IsManagedByDcp
            );

            // If all other hosts are lost, none is left to run the fence device.
            if (
                !_hasWatchdog
                && _view.FindHost(deviceName) is null
                && !hasOtherFenceDevice
                && OnlineNodes.Any(other => other.Name != node.Name)
                && _view.HasQuorum
            )
                AddFinding(
                    ClusterFinding.Fencing,
                    $"{node.Name} cannot be fenced, so its VIPs would not fail over{DescribeFailure(deviceName, null)}",
                    $"repair {deviceName}, then: crm_resource --cleanup --resource {deviceName}"
                );
            else if (_view.LastFencingFailed(node.Name))
                AddFinding(
                    ClusterFinding.Fencing,
                    $"the last attempt to fence {node.Name} failed",
                    $"repair {deviceName}, then test it: stonith_admin --reboot {node.Name}; to clear the history: "
                        + $"stonith_admin --cleanup --history {node.Name}"
                );
        }
    }

    private void CheckCorosyncLinks(IReadOnlyDictionary<int, string> nodeNamesById)
    {
        foreach (var (link, nodeId) in _quorum?.DeadLinks ?? [])
            AddFinding(
                ClusterFinding.Node,
                $"Corosync's link {link} to {nodeNamesById.GetValueOrDefault(nodeId, $"node {nodeId}")} is down, so "
                    + "the other link has no reserve",
                "repair that network; corosync-cfgtool -s shows the links"
            );
    }

    /// <summary>Reports problems of resources that an administrator has added.</summary>
    private void CheckOtherResources(ILookup<string, string> dependencies)
    {
        var failedResources = _view
            .Resources.Where(resource => !resource.IsManagedByDcp && IsFailing(resource))
            .ExceptBy(StoppedVips.Select(vip => FindBlocker(vip, dependencies)?.Name), resource => resource.Name);
        foreach (var resource in failedResources)
            AddFinding(
                ClusterFinding.Other,
                $"{resource.Name} has failed{DescribeFailure(resource.Name, null)}",
                GetRemedy(resource)
            );
    }

    private void CheckMaintenanceMode()
    {
        if (_view.IsInMaintenance)
            AddFinding(
                ClusterFinding.Other,
                "maintenance mode: resources are not monitored, moved or restarted",
                "dcp cluster maintenance off"
            );
    }

    private string DescribeFailure(string resource, string? node) =>
        _view.Failures.LastOrDefault(failure => failure.Resource == resource && (node is null || failure.Node == node))
            is { } lastFailure
            ? $" ({lastFailure.Operation} on {lastFailure.Node}: {lastFailure.Reason})"
            : "";
}
