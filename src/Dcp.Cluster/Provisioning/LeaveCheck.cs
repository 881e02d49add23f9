using System.Xml.Linq;
using Dcp.Cluster.Pacemaker;
using Dcp.Cluster.Processes;

namespace Dcp.Cluster.Provisioning;

/// <summary>
/// Keeps <c>leave</c> from stopping service by accident. A node marks itself when it leaves, so that dissolving a
/// cluster node by node differs from leaving while another node has failed.
/// </summary>
internal static class LeaveCheck
{
    private const string LeftAttribute = "dcp-left";

    /// <exception cref="ClusterInputException">The VIPs would stop, or other nodes would be reset.</exception>
    internal static async Task CheckAndMarkAsync(bool force)
    {
        if (await ClusterView.FindAsync(CancellationToken.None) is not { } view)
            return;
        var node = await ClusterControl.GetNodeNameAsync();
        var quorum = await QuorumView.ReadAsync();
        if (!force && Watchdog.IsManaged && ListNodesLosingQuorum(node, view, quorum) is [_, ..] nodes)
            throw new ClusterInputException(
                $"leaving would reset {string.Join(", ", nodes)}, because a watchdog resets a node that loses quorum. "
                    + $"To dissolve the cluster, {Watchdog.DissolveHint}"
            );
        if (!force && FindProblem(node, view, quorum, await ReadDepartedNodesAsync()) is { } problem)
            throw new ClusterInputException($"leaving would stop all service: {problem}. Use --force to leave anyway");
        await SetMarkAsync(node, "--update", "true");
    }

    internal static async Task ClearMarkAsync(string node)
    {
        if ((await ReadDepartedNodesAsync()).Contains(node))
            await SetMarkAsync(node, "--delete");
    }

    internal static IReadOnlyList<string> ListNodesLosingQuorum(string node, ClusterView view, QuorumView? quorum) =>
        quorum is not null && quorum.Votes == quorum.RequiredVotes
            ? [.. view.Nodes.Where(other => other.IsOnline && other.Name != node).Select(other => other.Name)]
            : [];

    /// <param name="departedNodes">The nodes that have left on purpose.</param>
    internal static string? FindProblem(
        string node,
        ClusterView view,
        QuorumView? quorum,
        IReadOnlyCollection<string> departedNodes
    )
    {
        var otherNodes = view
            .Nodes.Where(other => other.Name != node && (other.IsOnline || !departedNodes.Contains(other.Name)))
            .ToList();
        if (otherNodes.Count == 0 || !view.Resources.Any(resource => resource is { IsVip: true, IsActive: true }))
            return null;
        if (!view.CanReplace(node))
            return "no other node can serve clients";
        return
            quorum is not null
            && quorum.Votes <= quorum.RequiredVotes
            && otherNodes.Find(other => !other.IsOnline) is { } offlineNode
            ? $"{offlineNode.Name} is offline, so the others would lose quorum"
            : null;
    }

    private static async Task<List<string>> ReadDepartedNodesAsync() =>
        [
            .. from node in XElement
                .Parse(await ClusterControl.QueryAsync(["cibadmin", "--query", "--scope", "nodes"]))
                .Elements("node")
            where node.Descendants("nvpair").Any(pair => (string?)pair.Attribute("name") == LeftAttribute)
            select (string?)node.Attribute("uname") ?? "",
        ];

    private static Task<ToolResult> SetMarkAsync(string node, params string[] arguments) =>
        ExternalTool.RunAsync(
            ["crm_attribute", "--node", node, "--name", LeftAttribute, .. arguments],
            ExternalTool.DefaultTimeout
        );
}
