using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Session;

/// <summary>
/// Records one client's leases, transactions and session state for its application (observe_traffic). It sends nothing,
/// and changes no other part of the session. Harmless statements need no memory. On the client's reactor.
/// </summary>
internal sealed class ClientObserver
{
    private readonly ClientSession _session;
    private readonly ObservedTraffic _traffic;
    private readonly ObservedPool _pool;
    private readonly ObservedCatalog _catalog;

    /// <summary>False before the first request, so that health checks get no advice.</summary>
    private bool _isActive;
    private bool _hasServer;
    private bool _isWaiting;
    private long _serverCountedAt;
    private StatePredictor? _predictor;
    private ObservedStatements? _statements;
    private long? _pinnedAt;
    private bool _isInTransaction;
    private bool _mayStateHaveChanged;
    private bool _hasEnded;

    private ClientObserver(ClientSession session, ObservedTraffic traffic, ObservedPool pool)
    {
        (_session, _traffic, _pool, _catalog) = (session, traffic, pool, pool.Catalog);
        Join(QueueTimeouts.GetApplicationName(session));
    }

    internal ObservedApplication Application { get; private set; }

    /// <summary>The application's counters on the client's reactor.</summary>
    internal ApplicationCounters Counters { get; private set; }

    /// <inheritdoc cref="ObservedCatalog.ClientSchema"/>
    internal SchemaEffects Schema => _catalog.ClientSchema;

    private ObservedApplication ActiveApplication => _isActive ? Application : ActivateFirst();

    private StatePredictor Predictor => _predictor ??= new StatePredictor(_session, ActiveApplication);

    /// <summary>Creates or removes a client's observer, after its login or a configuration change.</summary>
    internal static void Configure(ClientSession session)
    {
        var (traffic, observer) = (session.Host.Traffic, session.Lease.Observer);
        if (ReferenceEquals(observer?._traffic, traffic) || session.Identity.Replication.IsEnabled)
            return;

        observer?.End();
        session.Lease.Observer = traffic?.GetOrAddPool(session.DatabaseName, session.Pool!.User.Name) is { } pool
            ? new ClientObserver(session, traffic, pool)
            : null;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal void SetWaiting(bool isWaiting)
    {
        if (isWaiting == _isWaiting)
            return;

        _isWaiting = isWaiting;
        Counters.Waiting += isWaiting ? 1 : -1;
    }

    internal void OnLeaseBegun(ServerConnection server, long now)
    {
        SetWaiting(false);
        (_hasServer, _serverCountedAt) = (true, now);
        Counters.Servers++;

        // A comparison is cheaper than the garbage collector's write barrier.
        if (server.Application != Counters)
            server.Application = Counters;
    }

    internal void OnLeaseEnded()
    {
        if (_isInTransaction)
            OnTransactionEnded();
        ReleaseServer();
    }

    internal void CountServerTimeFrom(long startedAt) => _serverCountedAt = startedAt;

    /// <summary>Counts the present lease so far, so that a long one shows before it ends.</summary>
    internal void CountServerTime()
    {
        var now = _session.Reactor.Now;
        Counters.ServerTime += _hasServer ? now - _serverCountedAt : 0;
        _serverCountedAt = now;
    }

    /// <summary>Records a SET or a reset that dcp has answered without a server.</summary>
    internal void OnLocalSettings()
    {
        if (Application.Name.Length == 0)
            AdoptName(_session.Overrides[StartupCache.ApplicationName]);
    }

    /// <summary>Records a request to a server that had no pending replies.</summary>
    internal void OnQueryStarted()
    {
        if (_isInTransaction)
            return;

        _isInTransaction = true;
        ActiveApplication.Concurrency.OnTransactionBegun();
        _pool.Concurrency.OnTransactionBegun();
        if (_session.Reactor.Now >= _catalog.RefreshAt)
            RefreshCatalog();
    }

    /// <summary>Records the moment at which transaction pooling would release the server, or pin the client.</summary>
    internal void OnTransactionEnded()
    {
        if (!_isInTransaction)
            return;

        _isInTransaction = false;
        Application.Concurrency.OnTransactionEnded();
        _pool.Concurrency.OnTransactionEnded();
        if (_mayStateHaveChanged)
            ApplyPrediction();
    }

    /// <inheritdoc cref="StatementRecorder.OnStatementSent"/>
    internal void OnStatement(in SqlAnalysis analysis, ReadOnlySpan<byte> sql, ReadOnlySpan<byte> bind)
    {
        if (MayLeaveState(analysis))
            Examine(analysis, sql, bind);
    }

    /// <summary>Records a Parse of a client whose prepared statements are not tracked.</summary>
    internal void OnUntrackedParse(ReadOnlySpan<byte> name, ReadOnlySpan<byte> sql, in SqlAnalysis analysis)
    {
        if (!name.IsEmpty)
            ActiveApplication.Record(SessionStateKind.NamedStatement, sql);
        if (_statements is { IsEmpty: false })
            _statements.Remove(name);

        // Without room for the text, it counts as running once, now.
        if (MayLeaveState(analysis) && !(_statements ??= new()).TryAdd(name, sql, _session.LexerRules))
            Examine(analysis, sql, default);
    }

    /// <summary>Records a Parse that is too long to be read.</summary>
    internal void OnUnreadParse() => ActiveApplication.RecordUnchecked();

    /// <summary>Records a Bind of a client whose prepared statements are not tracked.</summary>
    internal void OnUntrackedBind(ReadOnlySpan<byte> name, ReadOnlySpan<byte> bind)
    {
        if (_statements is not { IsEmpty: false } || _statements.Find(name) is not { } statement)
            return;

        var analysis = statement.Analyze(_session);
        if (!MayLeaveState(analysis))
            _statements.Remove(name);
        OnStatement(analysis, statement.Sql, bind);
    }

    /// <summary>Analyzes a statement that has waited for the catalog. Any thread.</summary>
    internal void OnCatalogRefreshed(byte[] sql) =>
        _session.Reactor.Post(() =>
        {
            if (_catalog.Problem is not null)
                ActiveApplication.RecordUnchecked();
            ExamineCalledCode(sql);
            if (!_isInTransaction && !_hasEnded && _mayStateHaveChanged)
                ApplyPrediction();
        });

    /// <summary>Records the duration of the present pin so far, if there is one.</summary>
    internal void RecordPinDuration()
    {
        if (_pinnedAt is { } since)
            ActiveApplication.RecordPin(_session.Reactor.Now - since);
    }

    /// <summary>Stops observing. The client has disconnected, or observe_traffic was turned off.</summary>
    internal void End()
    {
        (_mayStateHaveChanged, _hasEnded) = (false, true);
        OnTransactionEnded();
        if (!_session.IsStateKnown)
            _pool.UntrackedUntil = _session.Reactor.Now;
        Leave();
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool MayLeaveState(in SqlAnalysis analysis) =>
        analysis.AllEffects != StateEffects.None || analysis.HasAny(SqlTraits.HasCatalogEffects) || _catalog.IsPending;

    private void Examine(in SqlAnalysis analysis, ReadOnlySpan<byte> sql, ReadOnlySpan<byte> bind)
    {
        if (sql.IsEmpty)
        {
            ActiveApplication.RecordUnchecked();
            return;
        }

        if (analysis.Effects != StateEffects.None)
        {
            _mayStateHaveChanged = true;
            Predictor.RecordText(analysis, sql, bind);
        }

        // A SET or a driver's reset consists of its steps, and calls no code.
        if (!analysis.HasAny(SqlTraits.LocallyAnswerable))
            ExamineCalledCode(sql);
    }

    private void ExamineCalledCode(ReadOnlySpan<byte> sql)
    {
        var (isPending, catalog) = (_catalog.IsPending, _catalog.Effects);
        var analysis = SqlAnalysis.Analyze(sql, _session.LexerRules, catalog);
        var unknownCalls = analysis.Details?.UnknownCalls ?? [];
        var needsCatalog = isPending || unknownCalls.Length > 0;
        if (needsCatalog && !_catalog.TryDefer(this, sql, unknownCalls))
            ActiveApplication.RecordUnchecked();

        if (needsCatalog || analysis.Details is { SchemaChanges.Length: > 0 })
            RefreshCatalog();

        if (needsCatalog || analysis.IndirectEffects == StateEffects.None)
            return;

        _mayStateHaveChanged = true;
        Predictor.RecordCalledCode(analysis, sql, catalog);
    }

    private void RefreshCatalog() => _catalog.Refresh(_session.Pool!, _session.Reactor);

    /// <summary>Counts the client as pinned or not. Between transactions.</summary>
    private void ApplyPrediction()
    {
        _mayStateHaveChanged = false;
        AdoptName(Predictor.ApplicationName);
        SetPinned(Predictor.IsPinned);
    }

    private void SetPinned(bool isPinned)
    {
        if (isPinned == _pinnedAt.HasValue)
            return;

        RecordPinDuration();
        _pinnedAt = isPinned ? _session.Reactor.Now : null;
        foreach (var concurrency in (ReadOnlySpan<Concurrency>)[Application.Concurrency, _pool.Concurrency])
        {
            if (isPinned)
                concurrency.Pinned.Increment();
            else
                concurrency.Pinned.Decrement();
        }
    }

    /// <summary>Some drivers send their name after the login. A client that has a name keeps it.</summary>
    private void AdoptName(string? name)
    {
        if (Application.Name.Length > 0 || string.IsNullOrEmpty(name))
            return;

        var (wasActive, wasPinned) = (_isActive, _pinnedAt.HasValue);
        Leave();
        Join(name);
        _predictor?.Application = Application;
        if (wasActive)
            Activate();
        SetPinned(wasPinned);
    }

    [MemberNotNull(nameof(Application), nameof(Counters))]
    private void Join(string name)
    {
        Application = _traffic.Join(_pool, _session.UserName, name);
        Counters = Application.GetCounters(_session.Reactor.Index);
        Counters.Clients++;
        SetWaiting(_session.State == ClientState.Waiting);
        if (_session.Lease.Server is { } server)
            OnLeaseBegun(server, _session.Reactor.Now);
    }

    private ObservedApplication ActivateFirst()
    {
        Activate();
        if (_session.ConnectedAt < _traffic.StartedAt)
            Application.RecordEarlierClient();
        return Application;
    }

    private void Activate()
    {
        _isActive = true;
        if (_hasEnded)
            return;

        Application.Concurrency.Clients.Increment();
        _pool.Concurrency.Clients.Increment();
    }

    private void Leave()
    {
        ReleaseServer();
        SetWaiting(false);
        Counters.Clients--;
        if (_isActive)
        {
            SetPinned(false);
            Application.Concurrency.Clients.Decrement();
            _pool.Concurrency.Clients.Decrement();
        }

        _traffic.Leave(Application);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void ReleaseServer()
    {
        if (!_hasServer)
            return;

        _hasServer = false;
        Counters.Servers--;
        Counters.ServerTime += _session.Reactor.Now - _serverCountedAt;
    }
}
