using Dcp.Server.Cluster.Protocol;

namespace Dcp.Server.Cluster.SharedLimits;

/// <content>The distribution of connections to nodes, and their return.</content>
internal sealed partial class BudgetLedger
{
    /// <summary>
    /// The members may distribute free connections. A majority of all nodes may, because there cannot be a second one.
    /// Half of them may if the other half is certainly off.
    /// </summary>
    internal bool CanDistribute =>
        IsSynced
        && !IsMismatched
        && !_hasDuplicateMember
        && (
            2 * Present.Count() > _nodeIds.Count
            || (2 * Present.Count() == _nodeIds.Count && Absent.All(node => _records[node].Knowledge.IsOff))
        );

    /// <summary>
    /// The budget's limits, if all members have the same; null if they differ, because a reload has not reached all of
    /// them.
    /// </summary>
    internal BudgetLimits? GetAgreedLimits(BudgetAccount account)
    {
        BudgetLimits? agreed = null;
        foreach (var limits in Present.Select(node => account.Limits[node]).Where(limits => limits.IsSet))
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
        CountDistributable(account, limits) - Present.Sum(node => (long)account.Held[node]);

    /// <summary>Applies the present limits, and sends the resulting messages.</summary>
    internal void Rebalance()
    {
        foreach (var account in _accounts.Values)
            Rebalance(account);
        if (_localNode == 0 || !IsSynced)
            return;
        foreach (
            var name in _accounts
                .Values.Where(account => account.IsEmpty && Present.All(node => !account.Limits[node].IsSet))
                .Select(account => account.Name)
                .ToList()
        )
            _accounts.Remove(name);
    }

    private void Rebalance(BudgetAccount account)
    {
        if (account.Local is not { } local)
            return;
        var desired = GetDesiredShare(account, local);
        var target = Math.Min(desired, local.Usable);
        local.Limit = local.Limits.Guaranteed + target;
        local.InUse = local.Gate.SetLimit(local.Limit);

        // Connections in use above the limit still count for this node until they are given back.
        var kept = Math.Max(target, local.InUse - local.Limits.Guaranteed);
        if (_localNode == 0)
        {
            local.Usable = Math.Max(0, kept);
            return;
        }

        if (!IsSynced || _isShuttingDown)
            return;
        if (kept < local.Usable)
        {
            send(new BudgetRelease(_syncNumber, account.Name, local.Usable - kept));
            local.Usable = kept;
        }

        if (local.Demand != local.ReportedDemand)
        {
            local.ReportedDemand = local.Demand;
            send(new BudgetDemand(account.Name, local.Limits, local.Demand));
        }

        if (
            desired > local.Usable
            && local.PendingRequest == 0
            && CanDistribute
            && IsQuorate
            && GetAgreedLimits(account) is { } limits
            && CountFree(account, limits) is > 0 and var free
        )
        {
            local.PendingRequest = ++_requestNumber;
            send(
                new BudgetRequest(
                    _syncNumber,
                    local.PendingRequest,
                    account.Name,
                    (int)Math.Min(desired - local.Usable, free)
                )
            );
        }
    }

    /// <summary>The number of connections that this node should have above its guaranteed part.</summary>
    private int GetDesiredShare(BudgetAccount account, LocalBudget local)
    {
        if (_localNode == 0 || !IsQuorate || _isShuttingDown)
            return 0;
        if (!CanDistribute || GetAgreedLimits(account) is not { } limits)
            return local.Usable;
        var free = CountFree(account, limits);

        // Connections that an absent node may hold cannot be distributed, and giving up others would not help any node.
        if (
            free < 0
            && free - CountDistributable(account, limits) >= ((long)_nodeIds.Count * limits.Guaranteed) - limits.Total
        )
            return local.Usable;
        List<int> present = [.. Present];
        List<int> demands = [.. present.Select(node => Math.Max(0, account.Demand[node] - limits.Guaranteed))];
        var shares = FairShare.Divide(CountDistributable(account, limits), demands);
        var missing = present.Select((node, i) => Math.Max(0L, shares[i] - account.Held[node])).Sum() - free;
        var localIndex = shares[present.IndexOf(_localNode)];

        // The node keeps connections that no other node needs, because asking for them again would take time.
        return missing > 0 ? localIndex : Math.Max(localIndex, local.Usable);
    }

    /// <summary>
    /// The number of connections that members can share: the total without the guaranteed parts of all nodes and the
    /// possible connections of absent ones.
    /// </summary>
    private long CountDistributable(BudgetAccount account, BudgetLimits limits)
    {
        var remaining = limits.Total - ((long)_nodeIds.Count * limits.Guaranteed);
        foreach (var node in Absent)
            remaining -= _records[node].Knowledge.IsUnknown ? remaining : account.Held[node];
        return remaining;
    }

    private void Record(int from, BudgetDemand demand)
    {
        if (!IsSynced)
            return;
        var account = GetOrAddAccount(demand.Budget);
        account.Demand[from] = demand.Demand;
        if (!account.Limits[from].IsSet)
            account.Limits[from] = demand.Limits;
    }

    /// <summary>
    /// Records connections for the node that has requested them. All members handle the same messages in the same
    /// order, so they have the same record.
    /// </summary>
    private void Reserve(int from, BudgetRequest request)
    {
        if (!_accounts.TryGetValue(request.Budget, out var account))
            return;
        var count = 0;
        if (CanDistribute && GetAgreedLimits(account) is { } limits)
            count = (int)Math.Clamp(CountFree(account, limits), 0, request.Count);
        account.Held[from] += count;
        if (from != _localNode)
        {
            send(new BudgetReserved(from, request.Sync, request.Number, count));
            return;
        }

        if (account.Local is not { } local || local.PendingRequest != request.Number)
            return;
        local.Reserved = count;
        local.Unconfirmed = [.. Present.Where(node => node != _localNode)];
        Grant(local);
    }

    private void Confirm(int from, BudgetReserved reserved)
    {
        foreach (var account in _accounts.Values)
        {
            if (account.Local is not { Unconfirmed: { } unconfirmed } local || local.PendingRequest != reserved.Number)
                continue;
            if (!unconfirmed.Remove(from))
                return;
            local.Reserved = Math.Min(local.Reserved, reserved.Count);
            Grant(local);
            return;
        }
    }

    private static void Grant(LocalBudget local)
    {
        if (local.Unconfirmed is not { Count: 0 })
            return;
        local.Usable += local.Reserved;
        local.PendingRequest = 0;
        local.Unconfirmed = null;
    }
}
