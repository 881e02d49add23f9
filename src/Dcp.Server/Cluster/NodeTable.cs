using Dcp.Server.Admin;
using Dcp.Server.Cluster.Budgets;
using Dcp.Server.Cluster.Protocol;

namespace Dcp.Server.Cluster;

/// <summary>The configured nodes, and their contact to this one. On the group's thread.</summary>
internal sealed class NodeTable(IReadOnlyList<string> names)
{
    private IReadOnlyList<string> _names = names;
    private readonly Dictionary<GroupMember, Hello> _hellos = [];
    private IReadOnlyList<GroupMember> _members = [];

    /// <summary>A number that differs between different lists of nodes (FNV-1a).</summary>
    internal long Layout =>
        (long)
            _names
                .SelectMany(name => name + '\n')
                .Aggregate(14695981039346656037UL, (hash, letter) => (hash ^ letter) * 1099511628211UL);

    /// <summary>A member has another list of nodes, or is not in this one's list.</summary>
    internal bool IsMismatched =>
        _members.Any(member =>
            !IsNode(member.Node) || (_hellos.TryGetValue(member, out var hello) && hello.Layout != Layout)
        );

    /// <summary>The nodes' numbers in Corosync, without removed nodes.</summary>
    internal IReadOnlyList<int> Numbers { get; private set; } = NumbersOf(names);

    internal bool IsNode(int node) => Numbers.Contains(node);

    internal void Adopt(IReadOnlyList<string> names)
    {
        _names = names;
        Numbers = NumbersOf(names);
        _members = [];
        _hellos.Clear();
    }

    internal string NameOf(int node) => IsNode(node) ? _names[node - 1] : $"node {node}";

    internal void Configure(IReadOnlyList<GroupMember> members)
    {
        _members = members;
        foreach (var gone in _hellos.Keys.Except(members).ToList())
            _hellos.Remove(gone);
    }

    internal void Receive(GroupMember from, Hello hello) => _hellos[from] = hello;

    /// <param name="problem">The reason why there is no contact; null if there is.</param>
    internal IReadOnlyList<NodeStatus> Show(BudgetBook book, string? problem)
    {
        List<NodeStatus> rows = [.. Numbers.Select(node => Row(node, book, problem))];
        rows.AddRange(
            _members
                .Where(member => !IsNode(member.Node))
                .Select(member => new NodeStatus(
                    NameOf(member.Node),
                    member.Node,
                    "member",
                    member.Process,
                    "",
                    "not listed in [cluster]"
                ))
        );
        return rows;
    }

    private NodeStatus Row(int node, BudgetBook book, string? problem)
    {
        var name = _names[node - 1];
        if (problem is not null)
            return new NodeStatus(name, node, "unknown", 0, "", problem);
        var here = _members.Where(member => member.Node == node).ToList();
        if (here.Count == 0)
            return new NodeStatus(name, node, book.KnowledgeOf(node).IsOff ? "off" : "absent", 0, "", "");
        _hellos.TryGetValue(here[0], out var hello);
        var detail =
            here.Count > 1 ? "more than one dcp process is running"
            : hello is not null && hello.Layout != Layout ? "its node list in [cluster] differs"
            : node == book.Own && !book.IsQuorate ? "no quorum"
            : "";
        return new NodeStatus(
            name,
            node,
            node == book.Own ? "self" : "member",
            here[0].Process,
            hello?.Version ?? "",
            detail
        );
    }

    private static IReadOnlyList<int> NumbersOf(IReadOnlyList<string> names) =>
        [.. Enumerable.Range(1, names.Count).Where(node => names[node - 1].Length > 0)];
}
