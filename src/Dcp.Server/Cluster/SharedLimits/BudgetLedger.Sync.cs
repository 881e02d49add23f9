using Dcp.Server.Cluster.Protocol;

namespace Dcp.Server.Cluster.SharedLimits;

/// <content>The exchange of records between the members of a new membership.</content>
internal sealed partial class BudgetLedger
{
    /// <summary>Sends this node's connections and knowledge.</summary>
    private void Announce()
    {
        if (_localNode == 0 || _isShuttingDown)
            return;
        _syncNumber++;
        List<BudgetLine> lines = [.. _accounts.Values.Where(account => !account.IsEmpty).Select(CreateLine)];
        NodeKnowledge[] knowledge = [.. _records.Skip(1).Select(record => record.Knowledge)];
        var parts = Math.Max(1, (lines.Count + GroupCodec.MaxLines - 1) / GroupCodec.MaxLines);
        for (var part = 0; part < parts; part++)
        {
            var chunk = lines.Skip(part * GroupCodec.MaxLines).Take(GroupCodec.MaxLines).ToList();
            send(new BudgetSync(_syncNumber, _viewId, part, part == parts - 1, _isFresh, knowledge, chunk));
        }
    }

    private BudgetLine CreateLine(BudgetAccount account)
    {
        int[] held = [.. account.Held.Skip(1)];
        if (account.Local is not { } local)
        {
            held[_localNode - 1] = 0;
            return new BudgetLine(account.Name, default, 0, held);
        }

        // A pending request is cancelled here, and pending releases are done.
        ClearRequest(local);
        held[_localNode - 1] = local.Usable;
        local.ReportedDemand = local.Demand;
        return new BudgetLine(account.Name, local.Limits, local.Demand, held);
    }

    private void Record(int from, BudgetSync sync)
    {
        if (sync.View != _viewId || sync.Nodes.Count != MaxNodeId)
            return;
        var record = _records[from];
        if (sync.Part == 0)
            record.Parts.Clear();
        else if (record.Parts.Count != sync.Part || record.Parts[0].Sync != sync.Sync)
            return;
        record.Parts.Add(sync);
        if (!sync.IsLast)
            return;
        if (IsSynced)
        {
            ApplyReport(from);
        }
        else if (Present.All(node => _records[node].IsComplete))
        {
            ApplyAbsentNodeReports();
            foreach (var node in Present)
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
            account.Held[node] = 0;
            account.Demand[node] = 0;
            account.Limits[node] = default;
        }

        foreach (var line in record.Parts.SelectMany(part => part.Lines))
        {
            var account = GetOrAddAccount(line.Budget);
            account.Held[node] = line.Held[node - 1];
            account.Demand[node] = line.Demand;
            account.Limits[node] = line.Limits;
        }

        record.SyncNumber = record.Parts[0].Sync;
        record.Knowledge = default;
        record.Parts.Clear();
    }

    /// <summary>
    /// Applies the members' knowledge of absent nodes. An absent node can only have received more together with a
    /// majority of all nodes. So if half of all nodes are present and remember, one of them took part. Otherwise the
    /// absent node may hold any number.
    /// </summary>
    private void ApplyAbsentNodeReports()
    {
        List<int> witnesses = [.. Present.Where(node => !_records[node].Parts[0].Fresh)];
        var isEnough = 2 * witnesses.Count >= _nodeIds.Count;
        foreach (var absent in Absent)
        {
            var words = witnesses.Select(node => _records[node].Parts[0].Nodes[absent - 1]).ToList();
            _records[absent].Knowledge = isEnough
                ? new NodeKnowledge(words.Any(word => word.IsUnknown), words.All(word => word.IsOff))
                : new NodeKnowledge(IsUnknown: true, IsOff: false);
            foreach (var account in _accounts.Values)
                account.Held[absent] = 0;
            foreach (var line in witnesses.SelectMany(node => _records[node].Parts).SelectMany(part => part.Lines))
            {
                var account = GetOrAddAccount(line.Budget);
                account.Held[absent] = Math.Max(account.Held[absent], line.Held[absent - 1]);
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
