using Dcp.Server.Admin;

namespace Dcp.Server.Cluster.SharedLimits;

/// <summary>The rows of SHOW BUDGET.</summary>
internal static class BudgetRows
{
    internal static IReadOnlyList<BudgetStatus> Create(BudgetLedger ledger, NodeTable nodes) =>
        [
            .. from account in ledger.Accounts
            where account.Local is not null
            orderby account.Name
            from node in ledger.LocalNode != 0 ? nodes.NodeIds : [0]
            select Row(ledger, account, account.Local!, node, nodes),
        ];

    private static BudgetStatus Row(
        BudgetLedger ledger,
        BudgetAccount account,
        LocalBudget local,
        int node,
        NodeTable nodes
    )
    {
        var (total, guaranteed) = (local.Limits.Total, local.Limits.Guaranteed);
        var isAlone = ledger.LocalNode == 0;
        if (isAlone || node == ledger.LocalNode)
            return new BudgetStatus(
                account.Name,
                isAlone ? "(this node)" : nodes.GetName(node),
                total,
                guaranteed,
                local.Limit - guaranteed,
                local.InUse,
                local.Demand,
                isAlone ? "alone" : GetState(ledger, account)
            );
        var isUnknown = ledger.GetKnowledge(node).IsUnknown;
        var held = isUnknown ? total - (nodes.NodeIds.Count * guaranteed) : account.HeldByNode[node];
        var state =
            ledger.IsPresent(node) ? "member"
            : ledger.GetKnowledge(node).IsOff ? "off"
            : isUnknown ? "may hold all"
            : "in doubt";
        return new BudgetStatus(
            account.Name,
            nodes.GetName(node),
            total,
            guaranteed,
            held,
            null,
            ledger.IsPresent(node) ? account.DemandByNode[node] : null,
            state
        );
    }

    private static string GetState(BudgetLedger ledger, BudgetAccount account) =>
        !ledger.IsQuorate ? "no quorum"
        : !ledger.IsSynced ? "members meet"
        : ledger.IsMismatched ? "nodes differ"
        : ledger.GetAgreedLimits(account) is null ? "configurations differ"
        : !ledger.CanDistribute ? "frozen: too many nodes are out of contact"
        : "shared";
}
