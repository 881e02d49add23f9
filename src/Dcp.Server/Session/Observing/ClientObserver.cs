using System.Runtime.CompilerServices;
using Dcp.Server.Sql;

namespace Dcp.Server.Session;

/// <summary>
/// Records one client's transactions and session state for the advice (observe_traffic). It only reads: it sends
/// nothing, and changes no other part of the session. Harmless statements need no memory. On the client's reactor.
/// </summary>
internal sealed class ClientObserver
{
    private readonly ClientSession _session;
    private readonly ObservedTraffic _traffic;
    private readonly ObservedPool _pool;
    private readonly ObservedCatalog _catalog;

    /// <summary>Null before the first request, so that health checks do not count as applications.</summary>
    private ObservedApplication? _application;
    private StatePredictor? _predictor;
    private ObservedStatements? _statements;
    private long? _pinnedAt;
    private bool _isInTransaction;
    private bool _mayStateHaveChanged;
    private bool _hasEnded;

    private ClientObserver(ClientSession session, ObservedTraffic traffic, ObservedPool pool) =>
        (_session, _traffic, _pool, _catalog) = (session, traffic, pool, pool.Catalog);

    /// <inheritdoc cref="ObservedCatalog.ClientSchema"/>
    internal SchemaEffects Schema => _catalog.ClientSchema;

    private ObservedApplication Application => _application ?? JoinFirst();

    private StatePredictor Predictor => _predictor ??= new StatePredictor(_session, Application);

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

    /// <summary>Records a request to a server that had no pending replies.</summary>
    internal void OnQueryStarted()
    {
        if (_isInTransaction)
            return;

        _isInTransaction = true;
        Application.Concurrency.OnTransactionBegun();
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
        _application!.Concurrency.OnTransactionEnded();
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
            Application.Record(SessionStateKind.NamedStatement, sql);
        if (_statements is { IsEmpty: false })
            _statements.Remove(name);

        // Without room for the text, it counts as running once, now.
        if (MayLeaveState(analysis) && !(_statements ??= new()).TryAdd(name, sql, _session.LexerRules))
            Examine(analysis, sql, default);
    }

    /// <summary>Records a Parse that is too long to be read.</summary>
    internal void OnUnreadParse() => Application.RecordUnchecked();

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
                Application.RecordUnchecked();
            ExamineCalledCode(sql);
            if (!_isInTransaction && !_hasEnded && _mayStateHaveChanged)
                ApplyPrediction();
        });

    /// <summary>Records the duration of the present pin so far, if there is one.</summary>
    internal void RecordPinDuration()
    {
        if (_pinnedAt is { } since)
            Application.RecordPin(_session.Reactor.Now - since);
    }

    /// <summary>Stops observing. The client has disconnected, or observe_traffic was turned off.</summary>
    internal void End()
    {
        (_mayStateHaveChanged, _hasEnded) = (false, true);
        OnTransactionEnded();
        if (!_session.IsStateKnown)
            _pool.UntrackedUntil = _session.Reactor.Now;
        if (_application is not null)
            Leave();
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool MayLeaveState(in SqlAnalysis analysis) =>
        analysis.AllEffects != StateEffects.None || analysis.HasAny(SqlTraits.HasCatalogEffects) || _catalog.IsPending;

    private void Examine(in SqlAnalysis analysis, ReadOnlySpan<byte> sql, ReadOnlySpan<byte> bind)
    {
        if (sql.IsEmpty)
        {
            Application.RecordUnchecked();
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
            Application.RecordUnchecked();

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

        // Some drivers send their name after the login.
        if (Application.Name.Length == 0 && Predictor.ApplicationName is { Length: > 0 } name)
        {
            Leave();
            Predictor.Application = Join(name);
        }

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

    private ObservedApplication JoinFirst()
    {
        var application = Join(QueueTimeouts.GetApplicationName(_session));
        if (_session.ConnectedAt < _traffic.StartedAt)
            application.RecordEarlierClient();
        return application;
    }

    private ObservedApplication Join(string name)
    {
        _application = _traffic.GetOrAddApplication(_pool, _session.UserName, name);
        if (!_hasEnded)
        {
            _application.Concurrency.Clients.Increment();
            _pool.Concurrency.Clients.Increment();
        }

        return _application;
    }

    private void Leave()
    {
        SetPinned(false);
        Application.Concurrency.Clients.Decrement();
        _pool.Concurrency.Clients.Decrement();
    }
}
