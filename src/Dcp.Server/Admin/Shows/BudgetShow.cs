namespace Dcp.Server.Admin.Shows;

/// <summary>The limits that all nodes share (scope=cluster), with each node's part.</summary>
internal sealed class BudgetShow()
    : Show(
        "BUDGET",
        "budget = database, or database and user",
        "node = node name",
        "total:i = cluster-wide limit",
        "guaranteed:i = share guaranteed to each node",
        "held:i = this node's additional share",
        "limit:i = guaranteed plus held",
        "used:i = open connections (local node only)",
        "demand:i = connections the node could use",
        "state = local node: shared, or why it is not sharing; others: member, off, in doubt or may hold all"
    )
{
    private protected override IEnumerable<string?[]> GetRows(ConsoleContext context) =>
        from status in context.Control.Cluster?.Budgets ?? []
        select new string?[]
        {
            status.Budget,
            status.Node,
            Cell.Format(status.Total),
            Cell.Format(status.Guaranteed),
            Cell.Format(status.ExtraShare),
            Cell.Format(status.Guaranteed + status.ExtraShare),
            status.Used is { } used ? Cell.Format(used) : null,
            status.Demand is { } demand ? Cell.Format(demand) : null,
            status.State,
        };
}
