using Dcp.Server.Cluster.Protocol;

namespace Dcp.Server.Cluster.SharedLimits;

/// <content>The exchange of records between the members of a new membership.</content>
internal sealed partial class BudgetLedger
{
    /// <summary>Sends this node's connections and knowledge.</summary>
    private void SendReport()
    {
        if (_localNodeId == 0 || _isShuttingDown)
            return;
        _syncNumber++;
        List<BudgetLine> lines = [.. _accounts.Values.Where(account => !account.IsEmpty).Select(CreateLine)];
        NodeKnowledge[] knowledge = [.. _records.Skip(1).Select(record => record.Knowledge)];
        var partCount = Math.Max(1, (lines.Count + GroupCodec.MaxBudgetLines - 1) / GroupCodec.MaxBudgetLines);
        for (var part = 0; part < partCount; part++)
        {
            var chunk = lines.Skip(part * GroupCodec.MaxBudgetLines).Take(GroupCodec.MaxBudgetLines).ToList();
            send(new BudgetSync(_syncNumber, _viewId, part, part == partCount - 1, _isFresh, knowledge, chunk));
        }
    }

    private BudgetLine CreateLine(BudgetAccount account)
    {
        int[] heldByNode = [.. account.HeldByNode.Skip(1)];
        if (account.Local is not { } local)
        {
            heldByNode[_localNodeId - 1] = 0;
            return new BudgetLine(account.Name, default, 0, heldByNode);
        }

        // A pending request is cancelled here, and pending releases are done.
        local.ClearPendingRequest();
        heldByNode[_localNodeId - 1] = local.UsableExtra;
        local.ReportedDemand = local.Demand;
        return new BudgetLine(account.Name, local.Limits, local.Demand, heldByNode);
    }

    private void RecordReportPart(int senderId, BudgetSync sync)
    {
        if (sync.ViewId != _viewId || sync.Nodes.Count != MaxNodeId)
            return;
        var record = _records[senderId];
        if (sync.PartIndex == 0)
            record.ReportParts.Clear();
        else if (record.ReportParts.Count != sync.PartIndex || record.ReportParts[0].SyncNumber != sync.SyncNumber)
            return;
        record.ReportParts.Add(sync);
        if (!sync.IsLast)
            return;
        if (IsSynced)
        {
            ApplyReport(senderId);
        }
        else if (PresentNodes.All(node => _records[node].HasCompleteReport))
        {
            ApplyAbsentNodeReports();
            foreach (var node in PresentNodes)
                ApplyReport(node);
            IsSynced = true;
            _isFresh = false;
        }
    }

    /// <summary>Applies a member's report about itself.</summary>
    private void ApplyReport(int node)
    {
        var record = _records[node];
        foreach (var account in _accounts.Values)
        {
            account.HeldByNode[node] = 0;
            account.DemandByNode[node] = 0;
            account.LimitsByNode[node] = default;
        }

        foreach (var line in record.ReportParts.SelectMany(part => part.Lines))
        {
            var account = GetOrAddAccount(line.BudgetName);
            account.HeldByNode[node] = line.HeldByNode[node - 1];
            account.DemandByNode[node] = line.Demand;
            account.LimitsByNode[node] = line.Limits;
        }

        record.SyncNumber = record.ReportParts[0].SyncNumber;
        record.Knowledge = default;
        record.ReportParts.Clear();
    }

    /// <summary>
    /// Applies the members' knowledge of absent nodes. An absent node's share can only have grown with a majority's
    /// consent. So if half of all nodes are present and have kept their state, one of them knows of it. Otherwise the
    /// absent node may hold any number of connections.
    /// </summary>
    private void ApplyAbsentNodeReports()
    {
        List<int> witnesses = [.. PresentNodes.Where(node => !_records[node].ReportParts[0].IsFresh)];
        var hasEnoughWitnesses = 2 * witnesses.Count >= _nodeIds.Count;
        foreach (var absentNode in AbsentNodes)
        {
            var reports = witnesses.Select(node => _records[node].ReportParts[0].Nodes[absentNode - 1]).ToList();
            _records[absentNode].Knowledge = hasEnoughWitnesses
                ? new NodeKnowledge(reports.Any(report => report.IsShareUnknown), reports.All(report => report.IsOff))
                : new NodeKnowledge(IsShareUnknown: true, IsOff: false);
            foreach (var account in _accounts.Values)
                account.HeldByNode[absentNode] = 0;
            foreach (
                var line in witnesses.SelectMany(node => _records[node].ReportParts).SelectMany(part => part.Lines)
            )
            {
                var account = GetOrAddAccount(line.BudgetName);
                account.HeldByNode[absentNode] = Math.Max(
                    account.HeldByNode[absentNode],
                    line.HeldByNode[absentNode - 1]
                );
            }
        }
    }

    private BudgetAccount GetOrAddAccount(string name)
    {
        if (!_accounts.TryGetValue(name, out var account))
            _accounts[name] = account = new BudgetAccount(name, MaxNodeId);
        return account;
    }
}
