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
            from node in ledger.LocalNodeId != 0 ? nodes.NodeIds : [0]
            select Row(ledger, account, account.Local!, node, nodes),
        ];

    private static BudgetStatus Row(
        BudgetLedger ledger,
        BudgetAccount account,
        LocalBudget local,
        int nodeId,
        NodeTable nodes
    )
    {
        var (total, guaranteed) = (local.Limits.Total, local.Limits.Guaranteed);
        var isAlone = ledger.LocalNodeId == 0;
        if (isAlone || nodeId == ledger.LocalNodeId)
            return new BudgetStatus(
                account.Name,
                isAlone ? "(this node)" : nodes.GetName(nodeId),
                total,
                guaranteed,
                local.Limit - guaranteed,
                local.InUse,
                local.Demand,
                isAlone ? "alone" : GetState(ledger, account)
            );
        var isShareUnknown = ledger.GetKnowledge(nodeId).IsShareUnknown;
        var held = isShareUnknown ? total - (nodes.NodeIds.Count * guaranteed) : account.HeldByNode[nodeId];
        var state =
            ledger.IsPresent(nodeId) ? "member"
            : ledger.GetKnowledge(nodeId).IsOff ? "off"
            : isShareUnknown ? "may hold all"
            : "in doubt";
        return new BudgetStatus(
            account.Name,
            nodes.GetName(nodeId),
            total,
            guaranteed,
            held,
            null,
            ledger.IsPresent(nodeId) ? account.DemandByNode[nodeId] : null,
            state
        );
    }

    private static string GetState(BudgetLedger ledger, BudgetAccount account) =>
        !ledger.IsQuorate ? "no quorum"
        : !ledger.IsSynced ? "members meet"
        : ledger.HasNodeListMismatch ? "nodes differ"
        : ledger.GetAgreedLimits(account) is null ? "configurations differ"
        : !ledger.CanDistribute ? "frozen: too many nodes are out of contact"
        : "shared";
}
