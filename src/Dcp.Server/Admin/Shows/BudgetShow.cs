namespace Dcp.Server.Admin.Shows;

/// <summary>The limits that all nodes share (scope=cluster), with each node's part.</summary>
internal sealed class BudgetShow()
    : Show(
        "BUDGET",
        "budget = database, or database and user",
        "node = node name",
        "total:int4 = cluster-wide limit",
        "guaranteed:int4 = share guaranteed to each node",
        "held:int4 = this node's additional share",
        "limit:int4 = guaranteed plus held",
        "used:int4 = open connections (local node only)",
        "demand:int4 = connections the node could use",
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
