using System.Net;
using Dcp.Net;
using Dcp.Server.Config;
using Dcp.Server.Targets;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Frontends;

/// <summary>
/// A running <c>[frontend]</c>: its listeners, sessions and targets, and the clients that wait for a target. Any
/// thread, unless a member says otherwise; one lock for the queue and the number of sessions.
/// </summary>
internal sealed class Frontend : IListenerOwner
{
    private readonly PoolerLog _log;
    private readonly TcpProxySessionList[] _sessionsByReactor;
    private readonly Lock _lock = new();
    private readonly LinkedList<TcpProxySession> _queue = new();
    private readonly FrontendCounters _counters;
    private int _maxSessions;
    private int _activeCount;
    private int _clientCount;
    private long _peakClients;
    private int _peakQueueLength;

    internal Frontend(
        FrontendConfig config,
        IReadOnlyList<Reactor> reactors,
        PoolerLog log,
        Func<Frontend, TargetSet> createTargets
    )
    {
        _log = log;
        _counters = new FrontendCounters(reactors[0].Clock);
        _sessionsByReactor = [.. reactors.Select(reactor => new TcpProxySessionList(reactor, RecordStats))];
        Config = config;
        Targets = createTargets(this);
        Configure(config);
    }

    /// <summary>The current settings. A reload replaces them, and sessions keep those from their beginning.</summary>
    internal FrontendConfig Config { get; private set; }

    internal TargetSet Targets { get; }

    internal string Name => Config.Name;

    public string Title => FormatTitle(Config);

    public IReadOnlyList<BindAddress> Binds => Config.Binds;

    public ListenSettings ListenOptions => GetListenOptions(Config);

    public List<Listener> Listeners { get; } = [];

    /// <summary>The number of connected clients, waiting or not.</summary>
    internal int ClientCount => Volatile.Read(ref _clientCount);

    /// <summary>The socket options for connections to servers.</summary>
    internal SocketSettings ServerSocketSettings { get; private set; } = SocketSettings.Default;

    internal static string FormatTitle(FrontendConfig config) => $"frontend \"{config.Name}\"";

    internal static ListenSettings GetListenOptions(FrontendConfig config) =>
        new() { Backlog = config.Backlog, SocketSettings = GetSocketSettings(config) };

    internal void Configure(FrontendConfig config)
    {
        Config = config;
        ServerSocketSettings = GetSocketSettings(config);
        _maxSessions = GetMaxSessions(config);
        Targets.Configure(config.Balance, config.Servers, config.UsesAllBackups);
        WakeNext();
    }

    /// <summary>Accepts a new client. On its reactor.</summary>
    public void Accept(Connection connection)
    {
        Interlocked.Increment(ref _counters.TotalConnections);
        _counters.ConnectionRate.Increment();
        var clientCount = Interlocked.Increment(ref _clientCount);
        AtomicMax.Update(ref _peakClients, clientCount);
        TcpProxySession session = new(this, connection);
        _sessionsByReactor[connection.Reactor.Index].Add(session);
        _ = session.RunAsync();
    }

    internal void OnError(Exception exception) => _log.InternalError(exception, Name);

    /// <summary>Counts a session, which begins when the client's address is known. On its reactor.</summary>
    internal void OnSessionStarted()
    {
        Interlocked.Increment(ref _counters.SessionsStarted);
        _counters.SessionRate.Increment();
        AtomicMax.Update(ref _counters.PeakSessions, Interlocked.Increment(ref _counters.OpenSessions));
    }

    /// <summary>
    /// Counts a session that continues with another target, because its first choice could not be reached.
    /// </summary>
    internal void OnRedispatched(TargetState failedTarget)
    {
        Interlocked.Increment(ref _counters.Outcomes.Redispatches);
        Interlocked.Increment(ref failedTarget.ProxyOutcomes.Redispatches);
    }

    /// <summary>
    /// Gives the session a target if there is capacity and no client is before it. Otherwise it waits and is woken. On
    /// its reactor.
    /// </summary>
    internal AcquireResult TryAcquire(TcpProxySession session, BalanceRequest request, out TargetState? target)
    {
        AcquireResult result;
        lock (_lock)
            result = AcquireLocked(session, request, out target);
        // The next session may get another free slot, or the slot that this session could not use.
        if (result is AcquireResult.Acquired or AcquireResult.NoTarget)
            WakeNext();
        return result;
    }

    private AcquireResult AcquireLocked(TcpProxySession session, BalanceRequest request, out TargetState? target)
    {
        target = null;
        if (session.QueueNode is not null)
            return AcquireResult.Queued;
        var hadQueueTurn = session.HasQueueTurn;
        session.HasQueueTurn = false;
        var isFull = _activeCount >= _maxSessions || (!hadQueueTurn && _queue.Count > 0);
        if (!isFull)
            target = Targets.Acquire(request, out isFull);
        if (target is not null)
        {
            _activeCount++;
            return AcquireResult.Acquired;
        }

        if (!isFull)
            return AcquireResult.NoTarget;
        if (!hadQueueTurn && _queue.Count >= Math.Max(Config.Backlog, Config.MaxConn))
            return AcquireResult.QueueFull;
        session.QueueNode = hadQueueTurn ? _queue.AddFirst(session) : _queue.AddLast(session);
        _peakQueueLength = Math.Max(_peakQueueLength, _queue.Count);
        return AcquireResult.Queued;
    }

    internal void Release(TargetState target)
    {
        lock (_lock)
        {
            target.Release();
            _activeCount--;
        }

        WakeNext();
    }

    /// <summary>Removes the session from the queue. If it had just been woken, wakes the next one instead.</summary>
    internal void LeaveQueue(TcpProxySession session)
    {
        lock (_lock)
        {
            if (session.QueueNode is { } node)
                _queue.Remove(node);
            session.QueueNode = null;
        }

        if (session.HasQueueTurn)
            WakeNext();
    }

    /// <summary>Handles a change of a target's state, by checks or an operator.</summary>
    internal void OnTargetChanged(TargetState target)
    {
        if (!target.IsUp && target.Entry.ClosesConnectionsWhenDown)
            Terminate(session => ReferenceEquals(session.Target, target), TerminationState.ServerDown);
        if (target.IsAvailable)
            WakeNext();
    }

    internal void Terminate(Func<TcpProxySession, bool> predicate, TerminationState termination)
    {
        foreach (var sessions in _sessionsByReactor)
            sessions.Reactor.Post(() => sessions.Terminate(predicate, termination));
    }

    /// <summary>Removes a session that has ended. On its reactor.</summary>
    internal void OnSessionEnded(TcpProxySession session)
    {
        _sessionsByReactor[session.Reactor.Index].Remove(session);
        RecordStats(session);
        if (session.Termination == TerminationState.BadProxyHeader)
            Interlocked.Increment(ref _counters.DeniedConnections);
        if (session.HasStarted)
            Interlocked.Decrement(ref _counters.OpenSessions);
        RecordStats(_counters.Outcomes, session);
        if (session.LastTarget is { } lastTarget)
            RecordStats(lastTarget.ProxyOutcomes, session);
        if (session.Target is { } target)
            Release(target);
        _log.CloseCounts.Increment(CloseSide.Frontend, session.Termination.Reason);
        if (Config.LogsConnections)
            TcpLogLine.Write(_log, session, this);
        Interlocked.Decrement(ref _clientCount);
    }

    /// <summary>
    /// A hash of the address without the port, so that all connections of a client reach the same target.
    /// </summary>
    internal ulong HashSource(EndPoint? source)
    {
        if (Config.Balance.Kind != BalanceKind.Source || source is not IPEndPoint ip)
            return 0;
        Span<byte> bytes = stackalloc byte[16];
        _ = ip.Address.TryWriteBytes(bytes, out var length);
        var hash = 14695981039346656037;
        foreach (var part in bytes[..length])
            hash = (hash ^ part) * 1099511628211;
        return hash;
    }

    /// <summary>Clients that got no server.</summary>
    internal long FailedCount => Volatile.Read(ref _counters.Outcomes.Rejected);

    internal int ActiveCount => Volatile.Read(ref _activeCount);

    internal int WaitingCount
    {
        get
        {
            lock (_lock)
                return _queue.Count;
        }
    }

    internal FrontendSnapshot Snapshot() =>
        new(
            Config,
            [.. Listeners.Select(listener => listener.LocalEndPoint)],
            _maxSessions,
            ClientCount,
            _peakClients,
            WaitingCount,
            _peakQueueLength,
            _counters,
            Targets.States
        );

    /// <summary>Adds a session's bytes since the last call.</summary>
    private void RecordStats(TcpProxySession session)
    {
        var (received, sent) = (
            session.BytesReceived - session.RecordedTraffic.BytesReceived,
            session.BytesSent - session.RecordedTraffic.BytesSent
        );
        if (received == 0 && sent == 0)
            return;
        session.RecordedTraffic = (session.BytesReceived, session.BytesSent);
        Interlocked.Add(ref _counters.BytesReceived, received);
        Interlocked.Add(ref _counters.BytesSent, sent);
        session.Target?.RecordTraffic(received, sent);
    }

    /// <summary>Counts the result of a session. Its times only count if it had a server.</summary>
    private static void RecordStats(ProxyCounters counters, TcpProxySession session)
    {
        var termination = session.Termination;
        if (termination.IsUnserved)
            Interlocked.Increment(ref counters.Rejected);
        if (termination.IsClientAbort)
            Interlocked.Increment(ref counters.ClientAborts);
        if (termination.IsServerAbort)
            Interlocked.Increment(ref counters.ServerAborts);
        if (termination == TerminationState.ServerAborted)
            Interlocked.Increment(ref counters.ResponseErrors);
        if (session.Target is null || session.ConnectedAt < session.TargetChosenAt)
            return;
        var reactor = session.Reactor;
        counters.QueueTime.Add(reactor.Elapsed(session.AcceptedAt, session.TargetChosenAt));
        counters.ConnectTime.Add(reactor.Elapsed(session.TargetChosenAt, session.ConnectedAt));
        counters.TotalTime.Add(reactor.Elapsed(session.AcceptedAt, reactor.Now));
    }

    /// <summary>
    /// The limit of clients. Without maxconn, it follows from the limit of open files, because waiting in a queue is
    /// better than a failed connection to a server.
    /// </summary>
    private static int GetMaxSessions(FrontendConfig config) =>
        config.MaxConn > 0 ? config.MaxConn : FileLimit.GetMaxDescriptorPairs();

    private static SocketSettings GetSocketSettings(FrontendConfig config) => new() { KeepAlive = config.TcpKeepAlive };

    private void WakeNext()
    {
        TcpProxySession next;
        lock (_lock)
        {
            if (_queue.First is not { } first || _activeCount >= _maxSessions)
                return;
            _queue.Remove(first);
            next = first.Value;
            next.QueueNode = null;
            next.HasQueueTurn = true;
        }

        next.Wake();
    }
}

/// <summary>The result of a request for a server.</summary>
internal enum AcquireResult
{
    Acquired,

    /// <summary>No capacity: the client waits in the queue, and is woken.</summary>
    Queued,

    /// <summary>No server is up.</summary>
    NoTarget,

    /// <summary>No capacity, and too many clients are already waiting.</summary>
    QueueFull,
}
