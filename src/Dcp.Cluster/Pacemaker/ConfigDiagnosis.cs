using Dcp.Cluster.Agents;
using Dcp.Cluster.Distribution;
using Dcp.Cluster.Provisioning;

namespace Dcp.Cluster.Pacemaker;

/// <summary>The problems with the configuration that the nodes' running processes serve.</summary>
internal static class ConfigDiagnosis
{
    internal const string CheckCommand = $"dcp check {ClusterBundle.PoolerFile}";
    internal const string RestartCommand = "dcp cluster restart";

    private const string PushCommand = "dcp cluster push";

    internal static ClusterFinding PendingPush { get; } =
        Finding("a push has not finished changing [cluster]", $"unless it is still running: {PushCommand}");

    internal static IEnumerable<ClusterFinding> Analyze(ClusterView view)
    {
        // A node keeps its last report after its dcp has stopped.
        var nodes = view.Nodes.Where(node =>
            node is { IsOnline: true, IsStarting: false } && view.RunsPooler(node.Name)
        );
        return nodes.SelectMany(CheckNode).Concat(Compare([.. nodes]));
    }

    private static IEnumerable<ClusterFinding> CheckNode(NodeView node)
    {
        var (name, report) = (node.Name, node.Report ?? new NodeReport());
        if (node.ConfigDigest == HostReporter.InvalidConfigDigest)
            yield return Finding(
                $"dcp's configuration on {name} is invalid: dcp keeps running, but would fail to restart",
                $"on {name}: {CheckCommand}"
            );
        if (report.IsBehind)
            yield return Finding(
                $"{name} has not received the cluster's configuration, and serves an older one",
                $"start a node that has it, or see why on {name}: journalctl -t dcp-cluster"
            );
        else if (report.HasNoUsers)
            yield return Finding(
                $"no user can log in on {name}",
                $"add the users to auth_file on any node, then there: {PushCommand}"
            );
        else if (node.PortAttribute == "0")
            yield return Finding($"dcp on {name} is not ready to serve clients", $"on {name}: {CheckCommand}");
        if (report.NeedsReload.Count > 0)
            yield return Finding(
                $"dcp on {name} has not loaded the current {string.Join(", ", report.NeedsReload)}",
                $"on {name}: {PushCommand}"
            );
        else if (report.NeedsRestart.Count > 0)
            yield return Finding(
                $"dcp on {name} needs a restart for {string.Join(", ", report.NeedsRestart)}",
                $"on {name}: {RestartCommand}"
            );
        if (report.RunsAsRoot)
            yield return Finding($"dcp on {name} runs as root", $"on {name}: {RestartCommand}");
    }

    private static IEnumerable<ClusterFinding> Compare(List<NodeView> nodes)
    {
        var awaitsRestart = nodes.SelectMany(node => node.Report?.NeedsRestart ?? []).ToList();
        if (
            awaitsRestart.Count == 0
            && Describe(nodes, node => node.PortAttribute is "0" ? null : node.PortAttribute) is { } ports
        )
            yield return Finding(
                $"dcp listens on different ports: {ports}",
                $"on the node with the old port: {RestartCommand}"
            );
        if (nodes.Any(node => node.Report is not { Digests.Count: > 0 }))
        {
            // An older dcp reports only one digest of its files on disk, and does not take part in a push.
            if (
                Describe(nodes, node =>
                    node.ConfigDigest is HostReporter.InvalidConfigDigest ? null : node.ConfigDigest
                ) is
                { } files
            )
                yield return Finding(
                    $"dcp's configuration files differ: {files}",
                    $"copy the right files to each node, then: dcp admin --config {ClusterBundle.PoolerFile} RELOAD CLUSTER"
                );
            yield break;
        }

        string[] differing =
        [
            .. from name in nodes
                .SelectMany(node => node.Report!.Digests)
                .Select(entry => entry.Name)
                .Distinct()
                .Except(awaitsRestart)
            where nodes.Select(node => GetDigest(node, name)).Distinct().Count() > 1
            select name,
        ];
        if (differing.Length == 0)
            yield break;
        var groups = nodes
            .GroupBy(node => string.Join(' ', differing.Select(name => GetDigest(node, name))), node => node.Name)
            .Select(group => string.Join(" and ", group));
        var local = differing
            .Where(name => name[0] == '/' && ConfigDirectory.Default.GetSharedName(name) is null)
            .ToList();
        yield return Finding(
            $"the nodes serve different versions of {string.Join(", ", differing)}: {string.Join(" versus ", groups)}",
            local.Count > 0
                ? $"copy the right {string.Join(", ", local)} to each node, then: {PushCommand}"
                : $"on the node with the right files: {PushCommand} --force"
        );
    }

    private static string GetDigest(NodeView node, string name) =>
        node.Report!.Digests.FirstOrDefault(entry => entry.Name == name).Digest ?? "";

    /// <summary>The value of each node that has one; null if they are equal.</summary>
    private static string? Describe(List<NodeView> nodes, Func<NodeView, string?> value)
    {
        var reporting = nodes.Where(node => value(node) is not null).ToList();
        return reporting.Select(value).Distinct().Count() > 1
            ? string.Join(", ", reporting.Select(node => $"{node.Name} {value(node)}"))
            : null;
    }

    private static ClusterFinding Finding(string text, string command) => new(text, command, ClusterFinding.Config);
}
