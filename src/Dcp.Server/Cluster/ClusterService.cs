using System.Net;
using Dcp.Client;
using Dcp.Server.Admin;
using Dcp.Server.Cluster.Corosync;
using Dcp.Server.Cluster.Protocol;
using Dcp.Server.Cluster.SharedLimits;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Cluster;

/// <summary>
/// This node's part in the cluster. All communication between nodes passes through here, on the link's thread. Other
/// threads read snapshots.
/// </summary>
internal sealed class ClusterService : IGroupHandler, IClusterControl, IAsyncDisposable
{
    private const int QuorumUnknown = -1;

    private static readonly TimeSpan s_shutdownTimeout = TimeSpan.FromSeconds(1);

    /// <summary>
    /// A changed list of nodes is applied after this delay, so that a RELOAD for all nodes can be answered first.
    /// </summary>
    private static readonly TimeSpan s_nodeChangeDelay = TimeSpan.FromSeconds(1);

    private readonly PoolerLog _log;
    private readonly string _version;
    private readonly TimeProvider _clock;
    private readonly NodeTable _nodes;
    private readonly BudgetLedger _ledger;
    private readonly LocalDemand _demand;
    private readonly CancelRelay _cancelRelay;
    private readonly CommandRelay _commandRelay;
    private readonly FenceMonitor _fenceMonitor;
    private readonly AdmissionMonitor _admissionMonitor;
    private readonly PrimaryMonitor _primaryMonitor;
    private readonly CorosyncLink _link;
    private readonly HashSet<(GroupMember Sender, string Text)> _reportedProblems = [];
    private (IReadOnlyList<string> Names, long Since)? _pendingNodeList;
    private bool _isStarted;
    private string? _connectionProblem = "not connected to corosync yet";
    private volatile IReadOnlyList<NodeStatus> _nodeStatuses = [];
    private volatile IReadOnlyList<BudgetStatus> _budgetStatuses = [];
    private volatile int _quorumState = QuorumUnknown;

    /// <param name="findFencedNodes">Asks for the names of nodes that are certainly powered off; null if that is not
    /// possible.</param>
    internal ClusterService(
        IPoolerControl control,
        Func<CancellationToken, Task<IReadOnlyCollection<string>>>? findFencedNodes
    )
    {
        var host = control.Host;
        var clock = host.Reactors[0].Clock;
        _log = host.Log;
        _clock = clock;
        _version = control.Version;
        _link = new CorosyncLink("dcp", this, clock);
        _nodes = new NodeTable(host.Registry.Config.ClusterNodes);
        _ledger = new BudgetLedger(host.Registry.Config.ClusterNodes.Count, Send);
        _ledger.SetNodes(_nodes.NodeIds);
        _demand = new LocalDemand(host.Registry, host.Pools, clock);
        _cancelRelay = new CancelRelay(host, _link, Send);
        _commandRelay = new CommandRelay(control, _link, _nodes, Send);
        _fenceMonitor = new FenceMonitor(_ledger, _link, _nodes, findFencedNodes, clock, _log);
        _admissionMonitor = new AdmissionMonitor(host.Pools, () => MayHoldVip(control.ClusterManager?.ReadHealth()));
        _primaryMonitor = new PrimaryMonitor(host.Registry, SendIfConnected, clock, _log);
        host.CancelOnOtherNodes = _cancelRelay.BroadcastAsync;
    }

    public IReadOnlyList<NodeStatus> Nodes => _nodeStatuses;

    public bool? HasQuorum => _quorumState == QuorumUnknown ? null : _quorumState != 0;

    public IReadOnlyList<BudgetStatus> Budgets => _budgetStatuses;

    public string? DatabaseRejection => _admissionMonitor.Rejection;

    public string? PrimaryLoss => _primaryMonitor.Loss;

    public IEnumerable<IPEndPoint> DatabaseAddresses => _admissionMonitor.Addresses;

    public Task<IReadOnlyList<NodeResult>> RunAsync(string command) => _commandRelay.RunAsync(command);

    /// <summary>Starts the service. Only once.</summary>
    /// <param name="isTakeover">
    /// <see cref="TakeOver"/> joins the group later. Two members on one node would freeze the shared limits.
    /// </param>
    internal void Start(bool isTakeover)
    {
        _admissionMonitor.Start();
        if (!isTakeover)
            Join();
    }

    /// <summary>
    /// Joins the group in place of the old process. Its shares apply at once, for the servers that follow.
    /// </summary>
    internal void TakeOver(IReadOnlyDictionary<string, int> shares)
    {
        _ledger.Inherit(shares);
        _demand.Report(_ledger);
        Join();
    }

    /// <summary>
    /// Leaves the group to the new process, and returns this node's shares. The other nodes keep counting those, as for
    /// any absent node. Returns none if Corosync blocks, so that clients do not wait for it. Any thread.
    /// </summary>
    internal async Task<IReadOnlyDictionary<string, int>> HandOverAsync()
    {
        _admissionMonitor.Stop();
        var leaving = ((IGroupLink)_link).InvokeAsync(() =>
        {
            _link.Retire();
            ForgetMembers("another process has taken over");
            return _ledger.GetLocalShares();
        });
        await leaving.CompletesWithinAsync(s_shutdownTimeout, _clock).ConfigureAwait(false);
        return leaving.IsCompletedSuccessfully ? await leaving.ConfigureAwait(false) : [];
    }

    /// <summary>Applies the list of nodes from the file, if it has changed. Any thread.</summary>
    internal void ConfigureNodes(IReadOnlyList<string> nodeNames) =>
        _link.Post(() => _pendingNodeList = (nodeNames, _clock.GetTimestamp()));

    /// <summary>Ends the service after all servers were closed. Returns soon, even without Corosync.</summary>
    public async ValueTask DisposeAsync()
    {
        if (!_isStarted)
            return;
        _link.Post(_ledger.ReleaseAll);
        await _link
            .DisposeAsync()
            .AsTask()
            .CompletesWithinAsync(s_shutdownTimeout, TimeProvider.System)
            .ConfigureAwait(false);
    }

    void IGroupHandler.OnConnected(int nodeId)
    {
        if (!_nodes.IsConfiguredNode(nodeId))
        {
            _connectionProblem = $"this host has corosync node ID {nodeId}, which is not in [cluster]";
            _ledger.OnDisconnected();
            _log.Error($"cluster: {_connectionProblem}; not joining the other nodes");
            PublishStatus();
            return;
        }

        _connectionProblem = null;
        _ledger.OnConnected(nodeId);
        _log.Note($"cluster: connected to corosync as {_nodes.GetName(nodeId)} (node {nodeId})");
    }

    void IGroupHandler.Receive(GroupEvent groupEvent)
    {
        if (_connectionProblem is not null)
            return;
        switch (groupEvent)
        {
            case GroupEvent.MembershipChange { Members: var members }:
                _log.Note(
                    $"cluster: members are {string.Join(", ", members.Select(member => _nodes.GetName(member.NodeId)).Order(StringComparer.Ordinal))}"
                );
                _nodes.OnMembershipChanged(members);
                _reportedProblems.RemoveWhere(problem => !members.Contains(problem.Sender));
                _ledger.HasNodeListMismatch = _nodes.HasNodeListMismatch;
                _cancelRelay.OnMembershipChanged(members.Where(member => member.NodeId != _ledger.LocalNodeId));
                _commandRelay.OnMembershipChanged(members);
                Send(new Hello(_version, _nodes.NodeListHash));
                _ledger.OnMembershipChanged(members);
                break;
            case GroupEvent.Quorum { IsQuorate: var isQuorate }:
                if (isQuorate != _ledger.IsQuorate)
                    _log.Note(
                        isQuorate
                            ? "cluster: this partition has quorum"
                            : "cluster: this partition has no quorum; limits with scope=cluster drop to the "
                                + "guaranteed share"
                    );
                _ledger.SetQuorate(isQuorate);
                break;
            case GroupEvent.Message message:
                Receive(message);
                break;
        }

        PublishStatus();
    }

    void IGroupHandler.OnDisconnected(string reason)
    {
        if (_connectionProblem != reason)
            _log.Warn($"cluster: {reason}; this node continues alone with its guaranteed share and keeps retrying");
        ForgetMembers(reason);
        _ledger.OnDisconnected();
        PublishStatus();
    }

    void IGroupHandler.OnError(Exception exception) => _log.InternalError(exception, "cluster");

    void IGroupHandler.OnTick()
    {
        if (_pendingNodeList is { } change && _clock.GetElapsedTime(change.Since) >= s_nodeChangeDelay)
            ApplyNodes(change.Names);
        _demand.Report(_ledger);
        _ledger.Rebalance();
        if (_connectionProblem is null)
            _fenceMonitor.OnTick();
        _primaryMonitor.OnTick();
        PublishStatus();
    }

    private void Join()
    {
        _isStarted = true;
        _link.Start();
    }

    private void ForgetMembers(string reason)
    {
        _connectionProblem = reason;
        _nodes.OnMembershipChanged([]);
        _cancelRelay.OnMembershipChanged([]);
        _commandRelay.OnMembershipChanged([]);
    }

    private bool MayHoldVip(ClusterHealth? health) =>
        health is null
        || Nodes.FirstOrDefault(node => node.State == "self") is not { } self
        || health.Vips.Values.Contains(self.Name);

    private void ApplyNodes(IReadOnlyList<string> nodeNames)
    {
        _pendingNodeList = null;
        _log.Note("cluster: the node list in [cluster] changed, rejoining");
        _nodes.SetNodes(nodeNames);
        _ledger.SetNodes(_nodes.NodeIds);
        _link.Rejoin();
    }

    private void Send(GroupMessage message) => _link.Send(GroupCodec.Encode(message));

    private void SendIfConnected(GroupMessage message)
    {
        if (_connectionProblem is null)
            Send(message);
    }

    private void Receive(GroupEvent.Message message)
    {
        var sender = message.From;
        if (GroupCodec.Decode(message.Bytes, out var problem) is not { } decoded)
        {
            if (_reportedProblems.Count < 100 && _reportedProblems.Add((sender, problem)))
                _log.Warn($"cluster: {_nodes.GetName(sender.NodeId)} sent {problem}; ignoring it");
            return;
        }

        switch (decoded)
        {
            case Hello hello:
                _nodes.Receive(sender, hello);
                if (_nodes.HasNodeListMismatch && !_ledger.HasNodeListMismatch)
                    _log.Error(
                        $"cluster: {_nodes.GetName(sender.NodeId)} has a different node list in [cluster]; limits "
                            + "are not shared until the lists match"
                    );
                _ledger.HasNodeListMismatch = _nodes.HasNodeListMismatch;
                break;
            case NodeCancelRequest cancelRequest when sender.NodeId != _ledger.LocalNodeId:
                _cancelRelay.Receive(cancelRequest);
                break;
            case UsablePrimaries primaries:
                if (sender.NodeId != _ledger.LocalNodeId)
                    _primaryMonitor.Receive(_nodes.GetName(sender.NodeId), primaries);
                break;
            case NodeCancelResponse cancelResponse:
                _cancelRelay.Receive(sender, cancelResponse);
                break;
            case NodeCommandRequest commandRequest:
                _commandRelay.Receive(_nodes.GetName(sender.NodeId), commandRequest);
                break;
            case NodeCommandResponse commandResponse:
                _commandRelay.Receive(sender, commandResponse);
                break;
            default:
                _ledger.Receive(sender.NodeId, decoded);
                break;
        }
    }

    private void PublishStatus()
    {
        _nodeStatuses = _nodes.GetStatus(_ledger, _connectionProblem);
        _quorumState =
            _connectionProblem is not null ? QuorumUnknown
            : _ledger.IsQuorate ? 1
            : 0;
        _budgetStatuses = BudgetRows.Create(_ledger, _nodes);
    }
}
