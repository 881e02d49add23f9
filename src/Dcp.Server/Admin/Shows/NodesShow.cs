namespace Dcp.Server.Admin.Shows;

/// <summary>The nodes of [cluster], with their contact to this one.</summary>
internal sealed class NodesShow()
    : Show(
        "NODES",
        "node = node name in [cluster]",
        "node_id:int4 = Corosync node ID",
        "state = self, member, absent, off or unknown",
        "process:int4 = PID of the node's dcp",
        "version = dcp version",
        "detail = problem description, if any"
    )
{
    private protected override IEnumerable<string?[]> GetRows(ConsoleContext context) =>
        from node in context.Control.Cluster?.Nodes ?? []
        select new string?[]
        {
            node.Name,
            Cell.Format(node.Id),
            node.State,
            node.ProcessId == 0 ? null : Cell.Format(node.ProcessId),
            node.Version,
            node.Detail,
        };
}
