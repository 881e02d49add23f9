using Dcp.Server.Cluster.Protocol;

namespace Dcp.Server.Cluster.SharedLimits;

/// <summary>
/// Distributes connection budgets among all nodes, so that the sum never exceeds the total: docs/decisions/004. Every
/// node may always use its guaranteed part, and more only if every other member has recorded that. No clock, no IO, one
/// thread: it receives events, and returns messages and limits.
/// </summary>
/// <param name="nodeCount">The number of nodes in the cluster, present or not.</param>
/// <param name="send">Sends a message to all members, including this one.</param>
internal sealed partial class BudgetLedger(int nodeCount, Action<GroupMessage> send)
{
    private IReadOnlyList<int> _nodeIds = [.. Enumerable.Range(1, nodeCount)];
    private NodeRecord[] _records = CreateRecords(nodeCount);
    private readonly Dictionary<string, BudgetAccount> _accounts = new(StringComparer.Ordinal);
    private int _localNodeId;
    private int _syncNumber;
    private int _requestNumber;
    private long _viewId;
    private bool _isFresh = true;
    private bool _hasDuplicateMember;
    private bool _isShuttingDown;

    /// <summary>The old process's shares after a takeover; null once Corosync has reported the quorum.</summary>
    private IReadOnlyDictionary<string, int>? _inheritedShares;

    internal IEnumerable<BudgetAccount> Accounts => _accounts.Values;

    /// <summary>The number of this node; 0 while it has no contact to the others.</summary>
    internal int LocalNodeId => _localNodeId;

    internal bool IsQuorate { get; private set; }

    /// <summary>All members of the present membership have reported their connections.</summary>
    internal bool IsSynced { get; private set; }

    /// <summary>The id of the present membership.</summary>
    internal long ViewId => _viewId;

    /// <summary>Members have different lists of nodes. Nothing is distributed then.</summary>
    internal bool HasNodeListMismatch { get; set; }

    /// <summary>The nodes that are not members and may still hold connections.</summary>
    internal IEnumerable<int> NodesInDoubt =>
        OtherNodes.Where(node => !_records[node].IsPresent && !_records[node].Knowledge.IsOff);

    internal bool IsPresent(int node) => _records[node].IsPresent;

    internal NodeKnowledge GetKnowledge(int node) => _records[node].Knowledge;

    private IEnumerable<int> AllNodes => _nodeIds;

    /// <summary>The highest node number.</summary>
    private int MaxNodeId => _records.Length - 1;

    private IEnumerable<int> OtherNodes => AllNodes.Where(node => node != _localNodeId);

    private IEnumerable<int> PresentNodes => AllNodes.Where(node => _records[node].IsPresent);

    private IEnumerable<int> AbsentNodes => AllNodes.Where(node => !_records[node].IsPresent);

    /// <summary>
    /// Applies a new list of nodes. The node has to join the group again and report its connections. Until all members
    /// have the same list, each keeps its current share.
    /// </summary>
    internal void SetNodes(IReadOnlyList<int> nodeIds)
    {
        _nodeIds = nodeIds;
        _records = CreateRecords(nodeIds[^1]);
        IsSynced = false;
        foreach (var account in _accounts.Values)
        {
            account.ResetNodeValues(MaxNodeId);
            account.Local?.ClearPendingRequest();
        }
    }

    /// <summary>The connections that this node holds in each budget, with its guaranteed part.</summary>
    internal Dictionary<string, int> GetLocalShares() =>
        _accounts
            .Values.Where(account => account.Local is not null)
            .ToDictionary(
                account => account.Name,
                account => account.Local!.Limits.Guaranteed + account.Local.UsableExtra
            );

    /// <summary>
    /// Continues with the <see cref="GetLocalShares"/> of a process that has left the group without releasing them. The
    /// other members still count them for this node. Precedes all other calls.
    /// </summary>
    internal void Inherit(IReadOnlyDictionary<string, int> shares) => _inheritedShares = shares;

    /// <summary>Handles a new connection to Corosync. Nothing is known about other nodes yet.</summary>
    internal void OnConnected(int localNodeId)
    {
        _localNodeId = localNodeId;
        _isFresh = true;
        foreach (var record in _records)
        {
            record.IsPresent = false;
            record.Knowledge = new NodeKnowledge(IsShareUnknown: true, IsOff: false);
        }

        foreach (var account in _accounts.Values)
            Array.Clear(account.HeldByNode);
    }

    /// <summary>Handles the loss of the connection to Corosync. Only the guaranteed part remains.</summary>
    internal void OnDisconnected()
    {
        _localNodeId = 0;
        IsSynced = false;
        IsQuorate = false;
        _inheritedShares = null;
        foreach (var account in _accounts.Values)
            account.Local?.ClearPendingRequest();
        Rebalance();
    }

    /// <summary>
    /// Notes whether this part of the cluster has quorum. Without it, only the guaranteed part remains.
    /// </summary>
    internal void SetQuorate(bool isQuorate)
    {
        IsQuorate = isQuorate;
        _inheritedShares = null;
        Rebalance();
    }

    /// <summary>
    /// Applies a new membership. Each member reports its connections, and nothing is distributed until all have done
    /// so.
    /// </summary>
    internal void OnMembershipChanged(IReadOnlyList<GroupMember> members)
    {
        _hasDuplicateMember = members.GroupBy(member => member.NodeId).Any(group => group.Count() > 1);
        _viewId = GroupMember.ComputeViewId(members);
        IsSynced = false;
        foreach (var node in AllNodes)
        {
            var record = _records[node];
            record.IsPresent = members.Any(member => member.NodeId == node);
            record.SyncNumber = 0;
            record.ReportParts.Clear();
            if (record.IsPresent)
                record.Knowledge = record.Knowledge with { IsOff = false };
        }

        foreach (var account in _accounts.Values)
            account.Local?.ClearPendingRequest();
        SendReport();
    }

    /// <summary>Handles a message, in the order of all messages. Messages about other subjects are ignored.</summary>
    internal void Receive(int senderId, GroupMessage message)
    {
        if (senderId < 1 || senderId > MaxNodeId || !_records[senderId].IsPresent)
            return;
        switch (message)
        {
            case BudgetSync sync:
                RecordReportPart(senderId, sync);
                break;
            case BudgetDemand demand:
                RecordDemand(senderId, demand);
                break;
            case BudgetRelease release when IsCurrentSync(senderId, release.SyncNumber):
                if (_accounts.TryGetValue(release.BudgetName, out var releasedAccount))
                    releasedAccount.HeldByNode[senderId] -= Math.Min(
                        release.Count,
                        releasedAccount.HeldByNode[senderId]
                    );
                break;
            case BudgetRequest request when IsCurrentSync(senderId, request.SyncNumber):
                Reserve(senderId, request);
                break;
            case BudgetReserved reserved
                when reserved.NodeId == _localNodeId && reserved.SyncNumber == _syncNumber && IsSynced:
                ConfirmReservation(senderId, reserved);
                break;
            case NodeOff nodeOff
                when nodeOff.ViewId == _viewId
                    && IsSynced
                    && nodeOff.NodeId >= 1
                    && nodeOff.NodeId <= MaxNodeId
                    && !_records[nodeOff.NodeId].IsPresent:
                MarkOff(nodeOff.NodeId);
                break;
            case Goodbye:
                foreach (var account in _accounts.Values)
                    account.HeldByNode[senderId] = 0;
                _records[senderId].Knowledge = new NodeKnowledge(IsShareUnknown: false, IsOff: true);
                break;
            default:
                return;
        }

        Rebalance();
    }

    /// <summary>Reports this node's limits and demand for a budget. Called repeatedly for each.</summary>
    internal void ReportLocalBudget(string name, BudgetLimits limits, int demand, IBudgetGate gate)
    {
        if (!_accounts.TryGetValue(name, out var account))
            _accounts[name] = account = new BudgetAccount(name, MaxNodeId);
        if (account.Local is null || account.Local.Gate != gate)
        {
            var isReplaced = account.Local is not null;
            account.Local = new LocalBudget(gate)
            {
                UsableExtra = account.Local?.UsableExtra
                    ?? Math.Max(0, (_inheritedShares?.GetValueOrDefault(name) ?? 0) - limits.Guaranteed),
                Limits = limits,
                Demand = demand,
            };
            if (isReplaced)
                SendReport();
            Rebalance(account);
        }

        var local = account.Local;
        local.Demand = demand;
        if (local.Limits == limits)
            return;

        // Connections of the old guaranteed part that are in use now count as held, and the other nodes must learn this
        // before they claim those connections.
        local.Limits = limits;
        local.Limit = limits.Guaranteed + local.UsableExtra;
        local.InUse = gate.SetLimit(local.Limit);
        local.UsableExtra = Math.Max(local.UsableExtra, local.InUse - limits.Guaranteed);
        SendReport();
    }

    /// <summary>Removes a budget that this node no longer has, and whose gate holds nothing.</summary>
    internal void Withdraw(string name)
    {
        if (!_accounts.TryGetValue(name, out var account) || account.Local is not { } local)
            return;
        local.Demand = 0;
        local.UsableExtra = 0;
        account.Local = null;
        SendReport();
    }

    /// <summary>Releases all connections at once, because all servers are closed and none will be opened.</summary>
    internal void ReleaseAll()
    {
        _isShuttingDown = true;
        if (_localNodeId != 0)
            send(new Goodbye());
    }

    /// <summary>Notes that a node is certainly powered off. The check must have begun in this membership.</summary>
    internal void OnNodeOff(int node, long viewId)
    {
        if (
            _localNodeId != 0
            && viewId == _viewId
            && IsSynced
            && !_records[node].IsPresent
            && !_records[node].Knowledge.IsOff
        )
            send(new NodeOff(viewId, node));
    }

    private static NodeRecord[] CreateRecords(int maxNodeId) =>
        [.. Enumerable.Range(0, maxNodeId + 1).Select(_ => new NodeRecord())];

    private void MarkOff(int node)
    {
        foreach (var account in _accounts.Values)
            account.HeldByNode[node] = 0;
        _records[node].Knowledge = new NodeKnowledge(IsShareUnknown: false, IsOff: true);
    }

    private bool IsCurrentSync(int senderId, int syncNumber) => IsSynced && _records[senderId].SyncNumber == syncNumber;
}

/// <summary>This node's knowledge of one node of the cluster.</summary>
internal sealed class NodeRecord
{
    internal bool IsPresent { get; set; }

    /// <summary>The number of its last complete report; 0 if there was none in this membership.</summary>
    internal int SyncNumber { get; set; }

    internal NodeKnowledge Knowledge { get; set; }

    /// <summary>The parts of its report that have arrived.</summary>
    internal List<BudgetSync> ReportParts { get; } = [];

    internal bool HasCompleteReport => ReportParts.Count > 0 && ReportParts[^1].IsLast;
}
