using System.Net;
using Dcp.Net;
using Dcp.Server.Config;
using Dcp.Server.Notifications;
using Dcp.Server.Pools;
using Dcp.Server.PreparedStatements;
using Dcp.Server.QueryStats;
using Dcp.Server.Telemetry;
using Dcp.Wire.Authentication;

namespace Dcp.Server.Session;

/// <summary>The console database <c>pgbouncer</c>, as seen from a client's session.</summary>
internal interface IConsole
{
    /// <summary>Serves a client that has logged in to the console, until it disconnects. On its reactor.</summary>
    Task RunAsync(ClientSession session);
}

/// <summary>
/// Everything that sessions share: settings, databases, pools, cancel keys, the log, and the list of sessions of each
/// reactor. Any thread, unless a member says otherwise.
/// </summary>
internal sealed class SessionHost
{
    private readonly SessionSet[] _sessionSets;
    private readonly StatementStore[] _statementStores;
    private readonly PipelineSet[] _pipelineSets;
    private readonly WelcomeMessages[] _welcomeMessages;
    private readonly List<(Connection Connection, Func<string, string?>? ResolveEntry)>[] _heldConnections;
    private readonly long _createdAt;
    private int _clientCount;

    internal SessionHost(
        DatabaseRegistry registry,
        PoolSet pools,
        PoolerLog log,
        IConsole console,
        IReadOnlyList<Reactor> reactors
    )
    {
        _createdAt = reactors[0].Clock.GetTimestamp();
        Registry = registry;
        Pools = pools;
        Log = log;
        Console = console;
        Reactors = reactors;
        LoginPenalty = new LoginPenalty(reactors[0].Clock);
        Verifications = new VerificationQueue(this);
        CancelKeys = new CancelKeys(() => registry.Settings.PeerId);
        Memory = pools.Memory;
        ListenHubs = new ListenHubs(reactors, Memory);
        LoopDelays = [.. reactors.Select(reactor => new LoopDelay(reactor, log))];
        _sessionSets = [.. reactors.Select(reactor => new SessionSet(reactor, Memory, new TransferQueue(this)))];
        _statementStores = [.. reactors.Select(_ => new StatementStore(Memory, reactors.Count))];
        _pipelineSets = [.. reactors.Select(reactor => new PipelineSet(reactor))];
        _heldConnections = [.. reactors.Select(_ => new List<(Connection, Func<string, string?>?)>())];
        _welcomeMessages = [.. reactors.Select(_ => new WelcomeMessages())];
        _queryStats = new QueryStatsTable?[reactors.Count];
        ConfigureObserving();
    }

    internal DatabaseRegistry Registry { get; }

    internal PoolSet Pools { get; }

    internal PoolerLog Log { get; }

    internal IConsole Console { get; }

    internal IReadOnlyList<Reactor> Reactors { get; }

    /// <summary>The connections that listen to notifications for clients.</summary>
    internal ListenHubs ListenHubs { get; }

    /// <summary>The prepared statements of all clients.</summary>
    internal StatementTable Statements { get; } = new();

    /// <summary>The definitions that the clients of this reactor share. Call it only on that reactor.</summary>
    internal StatementStore GetStatementStore(Reactor reactor) => _statementStores[reactor.Index];

    /// <summary>Call it only on that reactor.</summary>
    internal PipelineSet GetPipelines(Reactor reactor) => _pipelineSets[reactor.Index];

    internal MemoryBudget Memory { get; }

    internal IReadOnlyList<LoopDelay> LoopDelays { get; }

    internal StateProbeCache StateProbes { get; } = new();

    /// <summary>The statements that took most time on this reactor. Call it only on that reactor.</summary>
    internal QueryStatsTable GetQueryStats(Reactor reactor) =>
        _queryStats[reactor.Index] ??= new QueryStatsTable(reactor);

    private readonly QueryStatsTable?[] _queryStats;

    /// <summary>The traffic since observe_traffic was turned on; null while it is off.</summary>
    internal ObservedTraffic? Traffic { get; private set; }

    private void ConfigureObserving() =>
        Traffic = Settings.ObserveTraffic
            ? Traffic ?? new ObservedTraffic(Reactors[0].Clock.GetTimestamp(), Reactors.Count)
            : null;

    /// <summary>Statement spans waiting for export to the trace collector.</summary>
    internal SpanQueue Spans { get; } = new();

    /// <summary>Made on first use, as it is large and few clients share a name.</summary>
    internal SharedWriteTimes SharedWriteTimes =>
        LazyInitializer.EnsureInitialized(ref field, () => new SharedWriteTimes());

    /// <summary>The encoded parameters for new clients on this reactor. Call it only on that reactor.</summary>
    internal WelcomeMessages GetWelcomeMessages(Reactor reactor) => _welcomeMessages[reactor.Index];

    internal DrainingAddresses DrainingAddresses { get; } = new();

    internal CancelKeys CancelKeys { get; }

    /// <summary>Login data that clients share: salts, and derived keys.</summary>
    internal FrontendLoginOptions LoginOptions
    {
        get
        {
            var iterations = Settings.ScramIterations;
            return field.Iterations == iterations
                ? field
                : field = new FrontendLoginOptions
                {
                    Salts = field.Salts,
                    KeyCache = field.KeyCache,
                    Iterations = iterations,
                };
        }
    } = new();

    internal LoginPenalty LoginPenalty { get; }

    internal VerificationQueue Verifications { get; }

    internal AdminLoginReserve AdminReserve { get; } = new();

    /// <summary>The last secret from auth_query was a SCRAM one. Any thread.</summary>
    internal bool LastSecretWasScram
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    internal PoolerSettings Settings => Registry.Settings;

    /// <summary>The TLS settings for clients. A reload replaces them.</summary>
    internal ClientTls Tls { get; set; } = new(null, false);

    /// <summary>The number of connected clients, including those in login.</summary>
    internal int ClientCount => Volatile.Read(ref _clientCount);

    /// <summary>The time since the start, whatever happens to the wall clock.</summary>
    internal TimeSpan Uptime => Reactors[0].Clock.GetElapsedTime(_createdAt);

    /// <summary>
    /// Set when clients no longer get a server, except for a reset. A client that asks for one gets this error.
    /// </summary>
    internal StopRequest? ShutdownRequest { get; private set; }

    /// <summary>A shutdown is about to end, so every client is disconnected between two calls.</summary>
    internal bool IsDisconnectingAll { get; private set; }

    /// <summary>The reason why a load balancer should send no clients, apart from a shutdown; null for none.</summary>
    internal string? NotReadyReason =>
        !DrainingAddresses.IsEmpty ? "draining"
        : Registry.Config is { HasNoUsers: true, Frontends.Count: 0 } ? "no user can log in"
        : PeerGroup is { IsUnlisted: true } ? "peer_dns_name does not list this dcp yet"
        : null;

    /// <summary>The reason why this process should be restarted; null if there is none. Any thread.</summary>
    internal string? UnhealthyReason => LoopDelays.Any(delay => delay.IsStuck) ? "an event loop is unresponsive" : null;

    /// <summary>The process is shutting down, and only the console accepts new clients. Any thread.</summary>
    internal bool IsShuttingDown
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>Receives clients while another process takes them over; null if none does. Any thread.</summary>
    internal ITakeoverSender? TakeoverSender
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>
    /// Passes on cancel requests for unknown clients, by process id and secret, to the process that this one is taking
    /// over from. True if that process still has clients. Any thread.
    /// </summary>
    internal Func<int, byte[], bool>? CancelInOldProcess { get; set; }

    /// <summary>SUSPEND is in effect: dcp reads nothing from clients or servers. Any thread.</summary>
    internal bool IsSuspended => Volatile.Read(ref _suspendingAdmin) is not null;

    private ClientSession? _suspendingAdmin;

    internal void Suspend(ClientSession admin) => Volatile.Write(ref _suspendingAdmin, admin);

    /// <summary>Ends SUSPEND, if it is in effect.</summary>
    internal void Resume()
    {
        if (Interlocked.Exchange(ref _suspendingAdmin, null) is null)
            return;
        AcceptHeldConnections();
        ForEachSession(session => session.Signal.Set());
    }

    /// <summary>Ends SUSPEND if the client that issued it has disconnected.</summary>
    internal void ResumeIfSuspendedBy(ClientSession session)
    {
        if (!ReferenceEquals(Volatile.Read(ref _suspendingAdmin), session))
            return;
        Log.Note("admin disappeared when suspended, doing RESUME");
        Resume();
    }

    /// <summary>Cancel requests for clients of other processes.</summary>
    internal PeerCancelForwarder PeerCancels { get; } = new();

    /// <summary>The peers of peer_dns_name; null without that setting.</summary>
    internal PeerGroup? PeerGroup { get; set; }

    /// <summary>
    /// Asks the other nodes to cancel the query of the client with this process id and secret. True if one of them has
    /// done so. Null without a cluster or peer_dns_name.
    /// </summary>
    internal Func<int, byte[], Task<bool>>? CancelOnOtherNodes { get; set; }

    /// <summary>Disconnects clients that wait for a server, and from now on those that ask for one.</summary>
    internal void StopAssigningServers(StopRequest request)
    {
        ShutdownRequest = request;
        ForEachSession(PlannedDisconnect.Check);
        ForEachSession(PinnedPause.Update);
    }

    /// <summary>Disconnects the clients that are between two calls now, and the others when they are.</summary>
    internal void DisconnectAll()
    {
        IsDisconnectingAll = true;
        ForEachSession(PlannedDisconnect.Check);
    }

    /// <summary>
    /// Disconnects clients of this address: those between two calls, or all of them. Returns how many are left.
    /// </summary>
    internal async Task<int> DrainAsync(IPAddress address, bool force)
    {
        var matches = await CollectAsync(session =>
        {
            if (session.IsConsole || !DrainingAddresses.Matches(session.Connection.LocalEndPoint, address))
                return false;
            if (force)
                session.Stop(StopRequest.AddressMoving);
            else
                PlannedDisconnect.Check(session);
            return true;
        });
        return matches.Count(isMatch => isMatch);
    }

    /// <summary>
    /// Accepts clients that had to wait while an address was drained or dcp was suspended. Clients of an address that
    /// is being removed are disconnected with an error.
    /// </summary>
    internal void AcceptHeldConnections()
    {
        foreach (var reactor in Reactors)
        {
            reactor.Post(() =>
            {
                var heldConnections = _heldConnections[reactor.Index];
                _heldConnections[reactor.Index] = [];
                foreach (var (connection, resolveEntry) in heldConnections)
                    Accept(connection, resolveEntry);
            });
        }
    }

    /// <summary>Begins the session of a new client. On its reactor.</summary>
    internal void Accept(Connection connection) => Accept(connection, null);

    /// <param name="resolveEntry">Maps a database name to its entry, on a listen address dedicated to certain entries;
    /// null on other addresses.</param>
    /// <inheritdoc cref="Accept(Connection)"/>
    internal void Accept(Connection connection, Func<string, string?>? resolveEntry)
    {
        if (
            IsSuspended
            || (!DrainingAddresses.IsEmpty && DrainingAddresses.ShouldHoldNewClients(connection.LocalEndPoint))
        )
        {
            _heldConnections[connection.Reactor.Index].Add((connection, resolveEntry));
            return;
        }

        ClientSession session = new(this, connection);
        Interlocked.Increment(ref _clientCount);
        _sessionSets[connection.Reactor.Index].Add(session);
        PlannedDisconnect.Check(session);
        _ = SessionStages.RunAsync(session, resolveEntry);
    }

    /// <summary>
    /// Creates the session of a client that another process accepted; <paramref name="age"/> is the time since then. On
    /// its reactor.
    /// </summary>
    internal ClientSession Adopt(Connection connection, TimeSpan age)
    {
        Interlocked.Increment(ref _clientCount);
        ClientSession session = new(this, connection)
        {
            ConnectedAt = connection.Reactor.Now - connection.Reactor.ToClockTicks(age),
        };
        _sessionSets[connection.Reactor.Index].Add(session);
        return session;
    }

    /// <summary>On the session's reactor.</summary>
    internal TransferQueue GetTransfers(ClientSession session) => _sessionSets[session.Reactor.Index].Transfers;

    /// <summary>Clients wait for their turn in a takeover, or have yet to be queued for it.</summary>
    internal bool HasQueuedTransfers =>
        TakeoverSender is not null && _sessionSets.Any(set => !set.HasSweptForTransfers || !set.Transfers.IsEmpty);

    /// <summary>Queues the sessions that can be handed over to <see cref="TakeoverSender"/>.</summary>
    internal void QueueTransfers()
    {
        foreach (var (reactor, sessionSet) in Reactors.Zip(_sessionSets))
            reactor.Post(sessionSet.QueueTransfers);
    }

    /// <summary>Lets further clients leave, because <see cref="TakeoverSender"/> has room, or is gone.</summary>
    internal void ContinueTransfers()
    {
        foreach (var (reactor, sessionSet) in Reactors.Zip(_sessionSets))
            reactor.Post(sessionSet.Transfers.WakeNext);
    }

    /// <summary>Ends a session whose loop is over: now, or soon if many clients leave. On its reactor.</summary>
    internal void End(ClientSession session) => _sessionSets[session.Reactor.Index].Disconnects.End(session);

    /// <summary>Removes a session that has ended. On its reactor.</summary>
    internal void Remove(ClientSession session)
    {
        LateApplicationName.Check(session);
        session.Lease.Observer?.End();
        session.ActiveStatements?.ClientStatements.End();
        _sessionSets[session.Reactor.Index].Remove(session);
        Interlocked.Decrement(ref _clientCount);
    }

    /// <summary>Reads a value from every session, on its own reactor, after earlier actions for all sessions.</summary>
    internal async Task<List<T>> CollectAsync<T>(Func<ClientSession, T> selector)
    {
        List<T> results = [];
        foreach (var (reactor, sessionSet) in Reactors.Zip(_sessionSets))
        {
            TaskCompletionSource completion = new(TaskCreationOptions.RunContinuationsAsynchronously);
            reactor.Post(() => sessionSet.Sweep(Collect, () => completion.TrySetResult()));
            await completion.Task;

            void Collect(ClientSession session)
            {
                try
                {
                    if (!completion.Task.IsCompleted)
                        results.Add(selector(session));
                }
                catch (Exception exception)
                {
                    // The error is the caller's, not the session's.
                    completion.SetException(exception);
                }
            }
        }

        return results;
    }

    /// <summary>Applies a changed configuration to connected clients, as PgBouncer does.</summary>
    internal void ReconfigureSessions()
    {
        ConfigureObserving();
        ForEachSession(session =>
        {
            if (session.Pool is not { } pool)
                return;
            session.Reconfigure(Registry.Config.GetSettings(pool.Database.Config, session.UserName));
            StatementTimer.Configure(session);
            ClientObserver.Configure(session);
            if (session.State != ClientState.Login && !session.Waiter.IsInLogin)
                session.EnsureReadRouter(isNewClient: false);
        });
    }

    /// <summary>Ends the sessions that <paramref name="predicate"/> selects.</summary>
    internal void StopSessions(StopRequest request, Func<ClientSession, bool> predicate) =>
        ForEachSession(session =>
        {
            if (predicate(session))
                session.Stop(request);
        });

    /// <summary>Runs an action for every session, soon, on the session's own reactor.</summary>
    internal void ForEachSession(Action<ClientSession> action)
    {
        foreach (var (reactor, sessionSet) in Reactors.Zip(_sessionSets))
            reactor.Post(() => sessionSet.Sweep(action));
    }
}

/// <summary>Hands clients over to another process, without disconnecting them.</summary>
internal interface ITakeoverSender
{
    /// <summary>
    /// Hands over a client that is ready to leave (<see cref="ClientSession.IsReadyForTransfer"/>), with its server if
    /// it holds one. The session is over when this completes. On the session's reactor.
    /// </summary>
    Task TransferAsync(ClientSession session);

    /// <summary>The clients that have left their reactors, but are not sent yet. Any thread.</summary>
    int UnsentClientCount { get; }

    /// <summary>
    /// Passes on a cancel request that arrived here for a client that has already been handed over. Any thread.
    /// </summary>
    void ForwardCancel(int processId, byte[] secret);
}
