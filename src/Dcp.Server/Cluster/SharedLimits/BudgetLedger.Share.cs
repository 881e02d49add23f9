using Dcp.Server.Cluster.Protocol;

namespace Dcp.Server.Cluster.SharedLimits;

/// <content>The distribution of connections to nodes, and their return.</content>
internal sealed partial class BudgetLedger
{
    /// <summary>
    /// True if the members may distribute free connections. That takes a majority of all nodes, or exactly half if the
    /// other half is known to be off.
    /// </summary>
    internal bool CanDistribute =>
        IsSynced
        && !HasNodeListMismatch
        && !_hasDuplicateMember
        && (
            2 * PresentNodes.Count() > _nodeIds.Count
            || (2 * PresentNodes.Count() == _nodeIds.Count && AbsentNodes.All(node => _records[node].Knowledge.IsOff))
        );

    /// <summary>
    /// The budget's limits, if all members have the same; null if they differ, because a reload has not reached all of
    /// them.
    /// </summary>
    internal BudgetLimits? GetAgreedLimits(BudgetAccount account)
    {
        BudgetLimits? agreed = null;
        foreach (var limits in PresentNodes.Select(node => account.LimitsByNode[node]).Where(limits => limits.IsSet))
        {
            if (agreed is { } other && other != limits)
                return null;
            agreed = limits;
        }

        return agreed;
    }

    /// <summary>
    /// The number of connections that no node holds. Negative while a reduced budget is still in use.
    /// </summary>
    internal long CountFree(BudgetAccount account, BudgetLimits limits) =>
        CountDistributable(account, limits) - PresentNodes.Sum(node => (long)account.HeldByNode[node]);

    /// <summary>Applies the present limits, and sends the resulting messages.</summary>
    internal void Rebalance()
    {
        foreach (var account in _accounts.Values)
            Rebalance(account);
        if (_localNodeId == 0 || !IsSynced)
            return;
        foreach (
            var name in _accounts
                .Values.Where(account => account.IsEmpty && PresentNodes.All(node => !account.LimitsByNode[node].IsSet))
                .Select(account => account.Name)
                .ToList()
        )
            _accounts.Remove(name);
    }

    private void Rebalance(BudgetAccount account)
    {
        if (account.Local is not { } local)
            return;
        var desiredShare = GetDesiredShare(account, local);
        var targetShare = Math.Min(desiredShare, local.UsableExtra);
        local.Limit = local.Limits.Guaranteed + targetShare;
        local.InUse = local.Gate.SetLimit(local.Limit);

        // Connections in use above the limit still count for this node until they are given back.
        var retainedShare = Math.Max(targetShare, local.InUse - local.Limits.Guaranteed);
        if (_localNodeId == 0 && _inheritedShares is null)
        {
            local.UsableExtra = Math.Max(0, retainedShare);
            return;
        }

        if (!IsSynced || _isShuttingDown)
            return;
        if (retainedShare < local.UsableExtra)
        {
            send(new BudgetRelease(_syncNumber, account.Name, local.UsableExtra - retainedShare));
            local.UsableExtra = retainedShare;
        }

        if (local.Demand != local.ReportedDemand)
        {
            local.ReportedDemand = local.Demand;
            send(new BudgetDemand(account.Name, local.Limits, local.Demand));
        }

        if (
            desiredShare > local.UsableExtra
            && local.PendingRequestNumber == 0
            && CanDistribute
            && IsQuorate
            && GetAgreedLimits(account) is { } limits
            && CountFree(account, limits) is > 0 and var free
        )
        {
            local.PendingRequestNumber = ++_requestNumber;
            send(
                new BudgetRequest(
                    _syncNumber,
                    local.PendingRequestNumber,
                    account.Name,
                    (int)Math.Min(desiredShare - local.UsableExtra, free)
                )
            );
        }
    }

    /// <summary>The number of connections that this node should have above its guaranteed part.</summary>
    private int GetDesiredShare(BudgetAccount account, LocalBudget local)
    {
        if (_inheritedShares is not null)
            return local.UsableExtra;
        if (_localNodeId == 0 || !IsQuorate || _isShuttingDown)
            return 0;
        if (!CanDistribute || GetAgreedLimits(account) is not { } limits)
            return local.UsableExtra;
        var free = CountFree(account, limits);

        // Connections that an absent node may hold cannot be distributed, and giving up others would not help any node.
        if (
            free < 0
            && free - CountDistributable(account, limits) >= ((long)_nodeIds.Count * limits.Guaranteed) - limits.Total
        )
            return local.UsableExtra;
        List<int> presentNodes = [.. PresentNodes];
        List<int> demands =
        [
            .. presentNodes.Select(node => Math.Max(0, account.DemandByNode[node] - limits.Guaranteed)),
        ];
        var shares = FairShare.Divide(CountDistributable(account, limits), demands);
        var shortfall =
            presentNodes.Select((node, i) => Math.Max(0L, shares[i] - account.HeldByNode[node])).Sum() - free;
        var localShare = shares[presentNodes.IndexOf(_localNodeId)];

        // The node keeps connections that no other node needs, because asking for them again would take time.
        return shortfall > 0 ? localShare : Math.Max(localShare, local.UsableExtra);
    }

    /// <summary>
    /// The number of connections that members can share: the total without the guaranteed parts of all nodes and the
    /// possible connections of absent ones.
    /// </summary>
    private long CountDistributable(BudgetAccount account, BudgetLimits limits)
    {
        var remaining = limits.Total - ((long)_nodeIds.Count * limits.Guaranteed);
        foreach (var node in AbsentNodes)
            remaining -= _records[node].Knowledge.IsShareUnknown ? remaining : account.HeldByNode[node];
        return remaining;
    }

    private void RecordDemand(int senderId, BudgetDemand demand)
    {
        if (!IsSynced)
            return;
        var account = GetOrAddAccount(demand.BudgetName);
        account.DemandByNode[senderId] = demand.Demand;
        if (!account.LimitsByNode[senderId].IsSet)
            account.LimitsByNode[senderId] = demand.Limits;
    }

    /// <summary>
    /// Records connections for the node that has requested them. All members handle the same messages in the same
    /// order, so they have the same record.
    /// </summary>
    private void Reserve(int senderId, BudgetRequest request)
    {
        if (!_accounts.TryGetValue(request.BudgetName, out var account))
            return;
        var count = 0;
        if (CanDistribute && GetAgreedLimits(account) is { } limits)
            count = (int)Math.Clamp(CountFree(account, limits), 0, request.Count);
        account.HeldByNode[senderId] += count;
        if (senderId != _localNodeId)
        {
            send(new BudgetReserved(senderId, request.SyncNumber, request.RequestNumber, count));
            return;
        }

        if (account.Local is not { } local || local.PendingRequestNumber != request.RequestNumber)
            return;
        local.ReservedCount = count;
        local.UnconfirmedNodes = [.. PresentNodes.Where(node => node != _localNodeId)];
        GrantIfConfirmed(local);
    }

    private void ConfirmReservation(int senderId, BudgetReserved reserved)
    {
        foreach (var account in _accounts.Values)
        {
            if (
                account.Local is not { UnconfirmedNodes: { } unconfirmedNodes } local
                || local.PendingRequestNumber != reserved.RequestNumber
            )
                continue;
            if (!unconfirmedNodes.Remove(senderId))
                return;
            local.ReservedCount = Math.Min(local.ReservedCount, reserved.Count);
            GrantIfConfirmed(local);
            return;
        }
    }

    private static void GrantIfConfirmed(LocalBudget local)
    {
        if (local.UnconfirmedNodes is not { Count: 0 })
            return;
        local.UsableExtra += local.ReservedCount;
        local.PendingRequestNumber = 0;
        local.UnconfirmedNodes = null;
    }
}
