using Dcp.Server.Admin;
using Dcp.Server.Cluster.Protocol;
using Dcp.Server.Cluster.SharedLimits;

namespace Dcp.Server.Cluster;

/// <summary>The configured nodes, and their contact to this one. On the group's thread.</summary>
internal sealed class NodeTable(IReadOnlyList<string> names)
{
    private IReadOnlyList<string> _names = names;
    private readonly Dictionary<GroupMember, Hello> _hellos = [];
    private IReadOnlyList<GroupMember> _members = [];

    /// <summary>A number that differs between different lists of nodes (FNV-1a).</summary>
    internal long LayoutHash =>
        (long)
            _names
                .SelectMany(name => name + '\n')
                .Aggregate(14695981039346656037UL, (hash, letter) => (hash ^ letter) * 1099511628211UL);

    /// <summary>A member has another list of nodes, or is not in this one's list.</summary>
    internal bool IsMismatched =>
        _members.Any(member =>
            !IsNode(member.Node) || (_hellos.TryGetValue(member, out var hello) && hello.LayoutHash != LayoutHash)
        );

    /// <summary>The nodes' numbers in Corosync, without removed nodes.</summary>
    internal IReadOnlyList<int> NodeIds { get; private set; } = GetNodeIds(names);

    internal bool IsNode(int node) => NodeIds.Contains(node);

    internal void SetNodes(IReadOnlyList<string> names)
    {
        _names = names;
        NodeIds = GetNodeIds(names);
        _members = [];
        _hellos.Clear();
    }

    internal string GetName(int node) => IsNode(node) ? _names[node - 1] : $"node {node}";

    internal void OnMembershipChanged(IReadOnlyList<GroupMember> members)
    {
        _members = members;
        foreach (var departed in _hellos.Keys.Except(members).ToList())
            _hellos.Remove(departed);
    }

    internal void Receive(GroupMember from, Hello hello) => _hellos[from] = hello;

    /// <param name="problem">The reason why there is no contact; null if there is.</param>
    internal IReadOnlyList<NodeStatus> GetStatus(BudgetLedger ledger, string? problem)
    {
        List<NodeStatus> rows = [.. NodeIds.Select(node => Row(node, ledger, problem))];
        rows.AddRange(
            _members
                .Where(member => !IsNode(member.Node))
                .Select(member => new NodeStatus(
                    GetName(member.Node),
                    member.Node,
                    "member",
                    member.Process,
                    "",
                    "not listed in [cluster]"
                ))
        );
        return rows;
    }

    private NodeStatus Row(int node, BudgetLedger ledger, string? problem)
    {
        var name = _names[node - 1];
        if (problem is not null)
            return new NodeStatus(name, node, "unknown", 0, "", problem);
        var nodeMembers = _members.Where(member => member.Node == node).ToList();
        if (nodeMembers.Count == 0)
            return new NodeStatus(name, node, ledger.GetKnowledge(node).IsOff ? "off" : "absent", 0, "", "");
        _hellos.TryGetValue(nodeMembers[0], out var hello);
        var detail =
            nodeMembers.Count > 1 ? "more than one dcp process is running"
            : hello is not null && hello.LayoutHash != LayoutHash ? "its node list in [cluster] differs"
            : node == ledger.LocalNode && !ledger.IsQuorate ? "no quorum"
            : "";
        return new NodeStatus(
            name,
            node,
            node == ledger.LocalNode ? "self" : "member",
            nodeMembers[0].Process,
            hello?.Version ?? "",
            detail
        );
    }

    private static IReadOnlyList<int> GetNodeIds(IReadOnlyList<string> names) =>
        [.. Enumerable.Range(1, names.Count).Where(node => names[node - 1].Length > 0)];
}
