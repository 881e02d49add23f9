using Dcp.Server.Admin;
using Dcp.Server.Cluster.Budgets;
using Dcp.Server.Cluster.Corosync;
using Dcp.Server.Cluster.Protocol;
using Dcp.Server.Metrics;

namespace Dcp.Server.Cluster;

/// <summary>
/// This node's part in the cluster. All communication between nodes passes through here, on the link's thread. Other
/// threads read snapshots.
/// </summary>
internal sealed class ClusterService : IGroupHandler, IClusterControl, IAsyncDisposable
{
    private const int NoContact = -1;

    private static readonly TimeSpan s_farewell = TimeSpan.FromSeconds(1);

    /// <summary>
    /// A changed list of nodes is applied after this delay, so that a RELOAD for all nodes can be answered first.
    /// </summary>
    private static readonly TimeSpan s_lastWord = TimeSpan.FromSeconds(1);

    private readonly PoolerLog _log;
    private readonly string _version;
    private readonly TimeProvider _clock;
    private readonly NodeTable _nodes;
    private readonly BudgetBook _book;
    private readonly LocalDemand _demand;
    private readonly CancelRelay _cancels;
    private readonly CommandRelay _commands;
    private readonly OffWatch _offWatch;
    private readonly CorosyncLink _link;
    private readonly HashSet<(GroupMember, string)> _complained = [];
    private (IReadOnlyList<string> Names, long Since)? _change;
    private bool _isStarted;
    private string? _problem = "not connected to corosync yet";
    private volatile IReadOnlyList<NodeStatus> _nodeRows = [];
    private volatile IReadOnlyList<BudgetStatus> _budgetRows = [];
    private volatile int _quorum = NoContact;

    /// <param name="off">Asks for the names of nodes that are certainly powered off; null if that is not
    /// possible.</param>
    internal ClusterService(IPoolerControl control, Func<CancellationToken, Task<IReadOnlyCollection<string>>>? off)
    {
        var host = control.Host;
        var clock = host.Reactors[0].Clock;
        _log = host.Log;
        _clock = clock;
        _version = control.Version;
        _link = new CorosyncLink("dcp", this, clock);
        _nodes = new NodeTable(host.Catalog.Config.ClusterNodes);
        _book = new BudgetBook(host.Catalog.Config.ClusterNodes.Count, Send);
        _book.Adopt(_nodes.Numbers);
        _demand = new LocalDemand(host.Catalog, host.Pools, clock);
        _cancels = new CancelRelay(host, _link, Send);
        _commands = new CommandRelay(control, _link, _nodes, Send);
        _offWatch = new OffWatch(_book, _link, _nodes, off, clock, _log);
        host.CancelElsewhere = _cancels.AskAsync;
    }

    public IReadOnlyList<NodeStatus> Nodes => _nodeRows;

    public bool? HasQuorum => _quorum == NoContact ? null : _quorum != 0;

    public IReadOnlyList<BudgetStatus> Budgets => _budgetRows;

    public Task<IReadOnlyList<NodeAnswer>> RunAsync(string command) => _commands.RunAsync(command);

    /// <summary>Starts the service. Only once.</summary>
    internal void Start()
    {
        _isStarted = true;
        _link.Start();
    }

    /// <summary>Applies the list of nodes from the file, if it has changed. Any thread.</summary>
    internal void Configure(IReadOnlyList<string> names) => _link.Post(() => _change = (names, _clock.GetTimestamp()));

    /// <summary>Ends the service after all servers were closed. Returns soon, even without Corosync.</summary>
    public async ValueTask DisposeAsync()
    {
        if (!_isStarted)
            return;
        _link.Post(_book.End);
        await Task.WhenAny(_link.DisposeAsync().AsTask(), Task.Delay(s_farewell)).ConfigureAwait(false);
    }

    void IGroupHandler.Connected(int node)
    {
        if (!_nodes.IsNode(node))
        {
            _problem = $"this host has corosync node ID {node}, which is not in [cluster]";
            _book.Lost();
            _log.Error($"cluster: {_problem}; not joining the other nodes");
            Publish();
            return;
        }

        _problem = null;
        _book.Connected(node);
        _log.Note($"cluster: connected to corosync as {_nodes.NameOf(node)} (node {node})");
    }

    void IGroupHandler.Receive(GroupEvent happened)
    {
        if (_problem is not null)
            return;
        switch (happened)
        {
            case GroupEvent.Membership { Members: var members }:
                _log.Note(
                    $"cluster: members are {string.Join(", ", members.Select(member => _nodes.NameOf(member.Node)).Order(StringComparer.Ordinal))}"
                );
                _nodes.Configure(members);
                _book.IsMismatched = _nodes.IsMismatched;
                _cancels.Configure(members.Where(member => member.Node != _book.Own));
                _commands.Configure(members);
                Send(new Hello(_version, _nodes.Layout));
                _book.Configure(members);
                break;
            case GroupEvent.Quorum { IsQuorate: var isQuorate }:
                if (isQuorate != _book.IsQuorate)
                    _log.Note(
                        isQuorate
                            ? "cluster: this partition has quorum"
                            : "cluster: this partition has no quorum; limits with scope=cluster drop to the "
                                + "guaranteed share"
                    );
                _book.SetQuorate(isQuorate);
                break;
            case GroupEvent.Message message:
                Receive(message);
                break;
        }

        Publish();
    }

    void IGroupHandler.Lost(string why)
    {
        if (_problem != why)
            _log.Warn($"cluster: {why}; this node continues alone with its guaranteed share and keeps retrying");
        _problem = why;
        _nodes.Configure([]);
        _cancels.Configure([]);
        _commands.Configure([]);
        _book.Lost();
        Publish();
    }

    void IGroupHandler.Failed(Exception exception) => _log.InternalError(exception, "cluster");

    void IGroupHandler.Tick()
    {
        if (_change is { } change && _clock.GetElapsedTime(change.Since) >= s_lastWord)
            Adopt(change.Names);
        _demand.Report(_book);
        _book.Settle();
        if (_problem is null)
            _offWatch.Tick();
        Publish();
    }

    private void Adopt(IReadOnlyList<string> names)
    {
        _change = null;
        _log.Note("cluster: the node list in [cluster] changed, rejoining");
        _nodes.Adopt(names);
        _book.Adopt(_nodes.Numbers);
        _link.Rejoin();
    }

    private void Send(GroupMessage message) => _link.Send(GroupCodec.Encode(message));

    private void Receive(GroupEvent.Message message)
    {
        var from = message.From;
        if (GroupCodec.Decode(message.Bytes, out var problem) is not { } said)
        {
            if (_complained.Count < 100 && _complained.Add((from, problem)))
                _log.Warn($"cluster: {_nodes.NameOf(from.Node)} sent {problem}; ignoring it");
            return;
        }

        switch (said)
        {
            case Hello hello:
                _nodes.Receive(from, hello);
                if (_nodes.IsMismatched && !_book.IsMismatched)
                    _log.Error(
                        $"cluster: {_nodes.NameOf(from.Node)} has a different node list in [cluster]; limits "
                            + "are not shared until the lists match"
                    );
                _book.IsMismatched = _nodes.IsMismatched;
                break;
            case CancelAsked asked when from.Node != _book.Own:
                _cancels.Receive(asked);
                break;
            case CancelAnswered answered:
                _cancels.Receive(from, answered);
                break;
            case CommandGiven given:
                _commands.Receive(_nodes.NameOf(from.Node), given);
                break;
            case CommandDone done:
                _commands.Receive(from, done);
                break;
            default:
                _book.Receive(from.Node, said);
                break;
        }
    }

    private void Publish()
    {
        _nodeRows = _nodes.Show(_book, _problem);
        _quorum =
            _problem is not null ? NoContact
            : _book.IsQuorate ? 1
            : 0;
        _budgetRows = BudgetRows.Of(_book, _nodes);
    }
}
