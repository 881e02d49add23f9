using Dcp.Cluster.Distribution;
using Dcp.Cluster.Provisioning;
using Dcp.Server.Telemetry;

namespace Dcp.Cluster.Pacemaker;

/// <summary>The problems with the configuration that the nodes' running processes serve.</summary>
internal static class ConfigDiagnosis
{
    internal const string CheckCommand = $"dcp check {ClusterBundle.PoolerConfigPath}";
    internal const string RestartCommand = "dcp cluster restart";

    private const string PushCommand = "dcp cluster push";

    internal static IEnumerable<ClusterFinding> Analyze(ClusterView view, WantedState? wanted = null)
    {
        if (wanted is { Version.IsClusterPending: true })
            yield return CreateFinding(
                "a push has not finished changing [cluster]",
                $"start all nodes. If this remains, see journalctl -t dcp-cluster, then: {PushCommand}"
            );
        else if (wanted is { Unapplied.Count: > 0 } && view.Resources.Count > 0)
            yield return CreateFinding(
                $"the running cluster differs from this node's [cluster] in {string.Join(", ", wanted.Unapplied)}",
                PushCommand
            );
        else if (wanted is { NeedsLongerStopTimeout: true })
            yield return CreateFinding(
                "Pacemaker's stop timeout is too short for shutdown_notice, so a stop would shorten the notice",
                PushCommand
            );

        // A node keeps its last report after its dcp has stopped.
        var nodes = view
            .Nodes.Where(node => node is { IsOnline: true, IsStarting: false } && view.RunsPooler(node.Name))
            .ToList();

        // A frozen helper cannot report that it is behind. In maintenance mode, no monitor updates the reports.
        var behindNodes = nodes.FindAll(node =>
            node.Report is { } report
            && (report.IsConfigBehind || (report.Version < wanted?.Version?.Number && !view.IsInMaintenance))
        );
        foreach (var finding in nodes.SelectMany(node => CheckNode(node, behindNodes.Contains(node))))
            yield return finding;
        foreach (var finding in CompareNodes([.. nodes.Except(behindNodes)]))
            yield return finding;
    }

    private static IEnumerable<ClusterFinding> CheckNode(NodeView node, bool isBehind)
    {
        var (name, report) = (node.Name, node.Report ?? new NodeReport());
        if (node.HasInvalidConfig)
            yield return CreateFinding(
                $"dcp's configuration on {name} is invalid: dcp keeps running, but would fail to restart",
                $"on {name}: {CheckCommand}"
            );
        if (isBehind)
            yield return CreateFinding(
                $"{name} has not received the cluster's configuration, and serves an older one",
                $"start a node that has it, or see why on {name}: journalctl -t dcp-cluster"
            );
        else if (report.HasNoUsers)
            yield return CreateFinding(
                $"no user can log in on {name}",
                $"add the users to auth_file on any node, then there: {PushCommand}"
            );
        else if (node.PortAttribute == "0" && !node.Problems.Any(problem => problem.Is(ProblemKind.Listen)))
            yield return CreateFinding($"dcp on {name} is not ready to serve clients", $"on {name}: {CheckCommand}");
        if (report.NamesNeedingReload.Count > 0)
            yield return CreateFinding(
                $"dcp on {name} has not loaded the current {string.Join(", ", report.NamesNeedingReload)}",
                $"on {name}: {PushCommand}"
            );
        else if (report.NamesNeedingRestart.Count > 0)
            yield return CreateFinding(
                $"dcp on {name} needs a restart for {string.Join(", ", report.NamesNeedingRestart)}",
                $"on {name}: {RestartCommand}"
            );
        if (report.RunsAsRoot)
            yield return CreateFinding($"dcp on {name} runs as root", $"on {name}: {RestartCommand}");
    }

    private static IEnumerable<ClusterFinding> CompareNodes(List<NodeView> nodes)
    {
        var restartSettings = nodes.SelectMany(node => node.Report?.NamesNeedingRestart ?? []).ToList();
        var nodesWithPort = nodes.FindAll(node => node.PortAttribute is not (null or "0"));
        if (restartSettings.Count == 0 && nodesWithPort.DistinctBy(node => node.PortAttribute).Count() > 1)
            yield return CreateFinding(
                "dcp listens on different ports: "
                    + string.Join(", ", nodesWithPort.Select(node => $"{node.Name} {node.PortAttribute}")),
                $"on the node with the old port: {RestartCommand}"
            );

        // A node that has just started has not reported its files yet.
        nodes = nodes.FindAll(node => node.Report is { Digests.Count: > 0 });
        string[] differingNames =
        [
            .. from name in nodes
                .SelectMany(node => node.Report!.Digests)
                .Select(entry => entry.Name)
                .Distinct()
                .Except(restartSettings)
            where nodes.DistinctBy(node => GetDigest(node, name)).Count() > 1
            select name,
        ];
        if (differingNames.Length == 0)
            yield break;
        var groups = nodes
            .GroupBy(node => string.Join(' ', differingNames.Select(name => GetDigest(node, name))), node => node.Name)
            .Select(group => string.Join(" and ", group));
        var localFiles = differingNames
            .Where(name => name[0] == '/' && ConfigDirectory.Default.GetSharedName(name) is null)
            .ToList();
        yield return CreateFinding(
            $"the nodes serve different versions of {string.Join(", ", differingNames)}: {string.Join(" versus ", groups)}",
            localFiles.Count > 0
                ? $"copy the right {string.Join(", ", localFiles)} to each node, then: {PushCommand}"
                : $"on the node with the right files: {PushCommand} --force"
        );
    }

    private static string GetDigest(NodeView node, string name) =>
        node.Report!.Digests.FirstOrDefault(entry => entry.Name == name).Digest ?? "";

    private static ClusterFinding CreateFinding(string text, string command) =>
        new(text, command, ClusterFinding.Config);
}
