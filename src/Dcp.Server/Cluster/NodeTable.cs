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

    /// <summary>A number that differs between different lists of nodes.</summary>
    internal long NodeListHash => GroupHash.Compute(_names.SelectMany(name => name + '\n'));

    /// <summary>A member has a different node list, or is not in this node's list.</summary>
    internal bool HasNodeListMismatch =>
        _members.Any(member =>
            !IsConfiguredNode(member.NodeId)
            || (_hellos.TryGetValue(member, out var hello) && hello.NodeListHash != NodeListHash)
        );

    /// <summary>The nodes' numbers in Corosync, without removed nodes.</summary>
    internal IReadOnlyList<int> NodeIds { get; private set; } = GetNodeIds(names);

    internal bool IsConfiguredNode(int nodeId) => NodeIds.Contains(nodeId);

    internal void SetNodes(IReadOnlyList<string> names)
    {
        _names = names;
        NodeIds = GetNodeIds(names);
        _members = [];
        _hellos.Clear();
    }

    internal string GetName(int nodeId) => IsConfiguredNode(nodeId) ? _names[nodeId - 1] : $"node {nodeId}";

    internal void OnMembershipChanged(IReadOnlyList<GroupMember> members)
    {
        _members = members;
        foreach (var departedMember in _hellos.Keys.Except(members).ToList())
            _hellos.Remove(departedMember);
    }

    internal void Receive(GroupMember sender, Hello hello) => _hellos[sender] = hello;

    /// <param name="connectionProblem">The reason why there is no contact; null if there is.</param>
    internal IReadOnlyList<NodeStatus> GetStatus(BudgetLedger ledger, string? connectionProblem)
    {
        List<NodeStatus> rows = [.. NodeIds.Select(nodeId => GetNodeStatus(nodeId, ledger, connectionProblem))];
        rows.AddRange(
            _members
                .Where(member => !IsConfiguredNode(member.NodeId))
                .Select(member => new NodeStatus(
                    GetName(member.NodeId),
                    member.NodeId,
                    "member",
                    member.ProcessId,
                    "",
                    "not listed in [cluster]"
                ))
        );
        return rows;
    }

    private NodeStatus GetNodeStatus(int nodeId, BudgetLedger ledger, string? connectionProblem)
    {
        var name = _names[nodeId - 1];
        if (connectionProblem is not null)
            return new NodeStatus(name, nodeId, "unknown", 0, "", connectionProblem);
        var nodeMembers = _members.Where(member => member.NodeId == nodeId).ToList();
        if (nodeMembers.Count == 0)
            return new NodeStatus(name, nodeId, ledger.GetKnowledge(nodeId).IsOff ? "off" : "absent", 0, "", "");
        _hellos.TryGetValue(nodeMembers[0], out var hello);
        var detail =
            nodeMembers.Count > 1 ? "more than one dcp process is running"
            : hello is not null && hello.NodeListHash != NodeListHash ? "its node list in [cluster] differs"
            : nodeId == ledger.LocalNodeId && !ledger.IsQuorate ? "no quorum"
            : "";
        return new NodeStatus(
            name,
            nodeId,
            nodeId == ledger.LocalNodeId ? "self" : "member",
            nodeMembers[0].ProcessId,
            hello?.Version ?? "",
            detail
        );
    }

    private static IReadOnlyList<int> GetNodeIds(IReadOnlyList<string> names) =>
        [.. Enumerable.Range(1, names.Count).Where(nodeId => names[nodeId - 1].Length > 0)];
}
