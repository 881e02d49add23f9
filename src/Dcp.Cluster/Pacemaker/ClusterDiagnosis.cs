using Dcp.Cluster.Agents;

namespace Dcp.Cluster.Pacemaker;

/// <summary>
/// The problems of a cluster as one of its hosts sees them, the worst first. None is reported twice: if a host is lost,
/// its resources are not reported as missing too.
/// </summary>
internal sealed class ClusterDiagnosis
{
    private const string CheckCommand = $"dcp check {Provisioning.ClusterBundle.PoolerFile}";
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

    private IEnumerable<NodeView> Online => _view.Nodes.Where(node => node is { Online: true, IsStarting: false });

    /// <param name="quorum">Corosync's state on this host; null if it does not answer.</param>
    /// <param name="hasWatchdog">Hosts reset themselves when they have lost contact to the others.</param>
    internal static IReadOnlyList<ClusterFinding> Analyze(
        ClusterView view,
        QuorumView? quorum,
        bool hasWatchdog = false
    )
    {
        ClusterDiagnosis diagnosis = new(view, quorum, hasWatchdog);
        if (view.Coordinator is null && view.Quorum)
        {
            diagnosis.Add("Pacemaker is starting, or has not elected a coordinator", "dcp cluster status");
            return diagnosis._findings;
        }

        diagnosis.CheckQuorum();
        if (view.Coordinator is null)
            return diagnosis._findings;
        diagnosis.CheckLostHosts();
        diagnosis.CheckAddresses();
        diagnosis.CheckPoolers();
        diagnosis.CheckFencing();
        diagnosis.CheckDifferences();
        diagnosis.CheckOtherResources();
        diagnosis.CheckSettings();
        return diagnosis._findings;
    }

    private void Add(string text, string command) => _findings.Add(new ClusterFinding(text, command));

    private void CheckQuorum()
    {
        if (_view.Quorum)
        {
            if (_quorum is { LacksDevice: true })
                Add(
                    "the quorum device is not responding: one more node failure will stop all service",
                    "find its host with corosync-qdevice-tool -s, then on that host: systemctl start corosync-qnetd"
                );
            return;
        }

        if (_quorum is { WaitsForAll: true })
            Add(
                "no quorum, so no resources are running: this node has not seen all other nodes since it "
                    + "started (wait_for_all), and they may be serving clients",
                "start the other nodes, or only if you are sure that they are powered off: corosync-cmapctl -s "
                    + "quorum.cancel_wait_for_all u8 1"
            );
        else
            Add(
                _quorum is { } votes
                    ? $"no quorum, so no resources are running: {votes.Votes} of {votes.Expected} "
                        + $"{(votes.HasDevice ? "votes" : "nodes")} present, {votes.Needed} needed"
                    : "no quorum, so no resources are running",
                "start the other nodes, or repair the network between them: corosync-cfgtool -s"
            );
    }

    private void CheckLostHosts()
    {
        foreach (var node in _view.Nodes.Where(node => !node.Online || node.Unclean))
        {
            if (node.Unclean && _view.Fencing)
                Add(
                    $"{node.Name} is unclean (lost but not fenced): its VIPs cannot fail over",
                    $"make sure that it is powered off, then: stonith_admin --confirm {node.Name}"
                );
            else
                Add($"{node.Name} is offline", $"on {node.Name}: systemctl start corosync pacemaker");
        }

        foreach (var node in _view.Nodes.Where(node => node is { Online: true, IsStarting: true, Unclean: false }))
            Add($"{node.Name} is starting", "dcp cluster status");
        foreach (var node in Online.Where(node => node.IsStandby))
            Add($"{node.Name} is in standby and runs no resources", $"crm_standby --node {node.Name} --delete");
    }

    private void CheckAddresses()
    {
        if (_view.Resources.Count == 0)
            Add("the cluster has no resources", "dcp cluster apply BUNDLE");
        foreach (var vip in _view.Resources.Where(found => found is { IsVip: true, Active: false }))
        {
            if (vip.IsDisabled)
                Add(
                    $"{vip.Name} is disabled, so no node runs it",
                    $"crm_resource --resource {vip.Name} --meta --set-parameter target-role --parameter-value Started"
                );
            else if (_view.Quorum)
                Add(
                    $"{vip.Name} is stopped{DescribeFailure(vip.Name, null)}",
                    $"crm_resource --cleanup --resource {vip.Name}"
                );
        }
    }

    private void CheckPoolers()
    {
        foreach (var node in Online.Where(node => !node.IsStandby))
        {
            var isRunning = _view.Resources.Any(found =>
                found is { Active: true, Failed: false } && found.IsPooler && found.Node == node.Name
            );
            if (!isRunning && _view.Resources.Any(found => found.IsPooler) && _view.Quorum)
                Add(
                    $"dcp is not running on {node.Name}{DescribeFailure(ResourceNames.Pooler, node.Name)}",
                    $"on {node.Name}: {CheckCommand}; then crm_resource --cleanup --resource {ResourceNames.Pooler} --node {node.Name}"
                );
            else if (isRunning && node.ReachesDatabase == false)
                Add(
                    $"{node.Name} cannot reach any database",
                    $"on {node.Name}: dcp admin --config {Provisioning.ClusterBundle.PoolerFile} SHOW TARGETS"
                );
        }
    }

    private void CheckFencing()
    {
        if (!_view.Fencing)
        {
            Add(
                "fencing is disabled: an isolated node can keep its VIPs, so two nodes may hold the same "
                    + "address and clients may write through both",
                "add a fence device for each node to [cluster], then: dcp cluster init, dcp cluster apply"
            );
            return;
        }

        foreach (var node in _view.Nodes)
        {
            var device = ResourceNames.Fence(node.Name);
            var others = _view.Resources.Any(found =>
                found is { IsFencing: true, Active: true } && !found.IsManagedByDcp
            );

            // If all others are lost, there is no host left to run it.
            if (
                !_hasWatchdog
                && _view.FindHost(device) is null
                && !others
                && Online.Any(other => other.Name != node.Name)
                && _view.Quorum
            )
                Add(
                    $"{node.Name} cannot be fenced, so its VIPs would not fail over{DescribeFailure(device, null)}",
                    $"repair {device}, then: crm_resource --cleanup --resource {device}"
                );
            else if (_view.LastFencingFailed(node.Name))
                Add(
                    $"the last attempt to fence {node.Name} failed",
                    $"repair {device}, then test it: stonith_admin --reboot {node.Name}; to clear the history: "
                        + $"stonith_admin --cleanup --history {node.Name}"
                );
        }
    }

    private void CheckDifferences()
    {
        foreach (var node in Online.Where(node => node.ConfigDigest == HostReporter.Unusable))
            Add(
                $"dcp's configuration on {node.Name} is invalid: dcp keeps running, but would fail to restart",
                $"on {node.Name}: {CheckCommand}"
            );
        foreach (var node in Online.Where(node => node.Port == "0"))
            Add($"dcp on {node.Name} is not ready to serve clients", $"on {node.Name}: {CheckCommand}");
        Compare("dcp listens on different ports", node => node.Port is "0" ? null : node.Port);
        Compare("dcp's configuration files differ", node =>
            node.ConfigDigest is HostReporter.Unusable ? null : node.ConfigDigest
        );
    }

    private void Compare(string subject, Func<NodeView, string?> value)
    {
        var reporting = Online.Where(node => value(node) is not null).ToList();
        if (reporting.Select(value).Distinct().Count() > 1)
            Add(
                $"{subject}: {string.Join(", ", reporting.Select(node => $"{node.Name} {value(node)}"))}",
                "on the misconfigured node: dcp cluster join BUNDLE"
            );
    }

    /// <summary>Reports problems of resources that an administrator has added.</summary>
    private void CheckOtherResources()
    {
        foreach (var failed in _view.Resources.Where(found => found is { Failed: true, IsManagedByDcp: false }))
            Add(
                $"{failed.Name} has failed{DescribeFailure(failed.Name, null)}",
                $"crm_resource --cleanup --resource {failed.Name}"
            );
    }

    private void CheckSettings()
    {
        if (_view.Maintenance)
            Add("maintenance mode: resources are not monitored, moved or restarted", "dcp cluster maintenance off");
    }

    private string DescribeFailure(string resource, string? node) =>
        _view.Failures.LastOrDefault(failure => failure.Resource == resource && (node is null || failure.Node == node))
            is { } found
            ? $" ({found.Task} on {found.Node}: {found.Reason})"
            : "";
}
