using System.Runtime.CompilerServices;
using Dcp.Server.Config;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Server.Telemetry;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>The paths by which a request and its response are forwarded.</summary>
internal enum RequestPath : byte
{
    /// <summary>Message by message, pipelined with other requests.</summary>
    Relay,

    /// <summary>Request and response are each forwarded in one piece.</summary>
    Fast,

    /// <summary>Alone on its server, with steps of dcp's own before and after it.</summary>
    Intercept,

    /// <summary>A follower's read runs, and its response has to pass the <see cref="FollowerGuard"/>.</summary>
    Guarded,
}

/// <summary>The progress of a lease, which decides whether another server would serve as well.</summary>
internal enum LeasePhase : byte
{
    /// <summary>The server may have answered the client. Also the phase between leases.</summary>
    Answered,

    /// <summary>The server has come from the pool, and has received nothing since.</summary>
    Unused,

    /// <summary>The server has received something, but has answered no request of the client.</summary>
    FirstRequest,
}

/// <summary>
/// A client's time with a server. It begins with a server from the pool and ends in one of two ways:
/// <see cref="Return"/> or <see cref="RollBack"/>, after which the server is clean for another client, or
/// <see cref="Discard"/>. Nothing else takes a server from a session. One object for each client, reused for every
/// lease. On the client's reactor.
/// </summary>
internal sealed class Lease(ClientSession session)
{
    /// <summary>
    /// A client gets an error after it has lost this many servers in a row. None of them had received a request of the
    /// client.
    /// </summary>
    internal const int MaxLostServers = 5;

    private long _queryStartedAt;
    private long _queryRequestedAt;
    private int _lastLossRequestNumber = -1;
    private int _lossCount;
    private bool _isQueryRunning;
    private PrependedSync? _prependedSync;

    internal SequenceTracker Sequences;

    /// <summary>Decides whether the running statements may be canceled if the client disconnects.</summary>
    internal PendingCommit PendingCommit;

    internal PendingProbes Probes;

    internal RequestJournal Journal;
    internal KnownPids Pids;
    internal UnawaitedWrites UnawaitedWrites;

    /// <summary>The version of the database's defaults that each lease gives the client; null while unknown.</summary>
    internal RoleDefaults? RoleDefaults { get; set; }

    /// <summary>Null until a server has another version, or the client changes one.</summary>
    internal KeptDefaults? KeptDefaults { get; set; }

    /// <summary>Null until a server's taints matter to the client.</summary>
    internal TaintTracker? Taints { get; set; }

    /// <summary>The transaction that has to begin on the client's next server; null if there is none.</summary>
    internal MovedTransaction? MovedTransaction { get; set; }

    /// <summary>The client's SQL statements that this server has not been asked to prepare yet; null if none.</summary>
    internal List<SqlPreparedStatement>? MissingSqlPrepared { get; set; }

    /// <summary>The client's server; null between leases.</summary>
    internal ServerConnection? Server { get; private set; }

    /// <summary>The server, for code that only runs during a lease.</summary>
    internal ServerConnection ActiveServer
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => Server ?? ThrowNoServer();
    }

    /// <summary>The beginning of the present transaction, or of the lease.</summary>
    internal long StartedAt { get; private set; }

    /// <summary>
    /// A transaction of the client is running, even if it is a single statement. The server itself reports this only
    /// after the statement.
    /// </summary>
    internal bool IsInTransaction => _isQueryRunning || Server is { Replies.Status: not TransactionStatus.Idle };

    /// <summary>
    /// The time of the request for the present transaction, before any wait for a server; null between transactions.
    /// </summary>
    internal long? RequestedAt { get; set; }

    /// <summary>
    /// The server is in sync, but has sent only part of a notification. The lease continues until the rest has arrived.
    /// </summary>
    internal bool AwaitsNotification { get; set; }

    /// <summary>The path of the request that the server runs. Only the relay handles several at once.</summary>
    internal RequestPath Path { get; private set; }

    /// <summary>The steps of the request that is intercepted next.</summary>
    internal RequestSteps PlannedSteps { get; set; }

    internal bool IsIntercepting => Path == RequestPath.Intercept;

    internal LeasePhase Phase { get; private set; }

    internal bool IsUnused => Phase == LeasePhase.Unused;

    /// <summary>The position in the client's stream up to which requests are a <see cref="ReadOnlyRepeat"/>.</summary>
    internal long ReadOnlyRepeatEnd { get; private set; }

    /// <summary>Null unless such a read has run stored code, which a refresh has to show harmless.</summary>
    internal RepeatedCode? RepeatedCode { get; set; }

    /// <summary>The server's transaction is that of a <see cref="ReadOnlyRepeat"/>, and not the client's.</summary>
    internal bool IsInReadOnlyRepeat { get; set; }

    /// <summary>The server's last status, without dcp's own transaction.</summary>
    internal TransactionStatus ClientStatus =>
        IsInReadOnlyRepeat ? TransactionStatus.Idle : ActiveServer.Replies.Status;

    /// <summary>
    /// The statements before the lease's first request, until they are answered; otherwise null.
    /// </summary>
    internal PrependedSync? PrependedSync { get; set; }

    /// <summary>The server has committed the client's settings, so no rollback can bring back another's.</summary>
    internal bool HasClientSettings { get; set; }

    /// <summary>
    /// The client's next request has to wait until the present one and dcp's statements around it are answered.
    /// </summary>
    internal bool BlocksNextRequest =>
        PrependedSync is { HasSentRequest: true }
        || Probes.HasAny
        || ActiveServer
            is { Pipeline: not null }
                or { Replies: { IsResynchronizing: true } or { AwaitsAppended: true } }
        || session.StateTracker is { Seed.IsSent: true };

    /// <summary>Times the client's statements; null unless that is wanted.</summary>
    internal StatementTimer? StatementTimer { get; set; }

    /// <summary>Records the client's traffic; null without observe_traffic.</summary>
    internal ClientObserver? Observer { get; set; }

    /// <summary>The number of servers lost in a row before they received anything of the client.</summary>
    internal int LostServerCount { get; private set; }

    /// <summary>False once the server has failed to export the client's session.</summary>
    internal bool CanMigrate { get; private set; }

    /// <summary>The last attempt has met a transient error, and the next one is not due yet.</summary>
    internal bool IsMigrationPostponed { get; private set; }

    /// <summary>A number that changes with each response, in all leases of the client.</summary>
    internal int RequestNumber { get; private set; }

    /// <summary>The client's open transaction, from the loss of its server until another has it; else null.</summary>
    internal LostTransaction? LostTransaction { get; private set; }

    /// <summary>The status in a ReadyForQuery for which the client needs no server.</summary>
    internal TransactionStatus StatusWithoutServer => LostTransaction?.Status ?? TransactionStatus.Idle;

    /// <param name="transaction">Null if the transaction has a server again, or the client knows that it is
    /// over.</param>
    internal void SetLostTransaction(LostTransaction? transaction)
    {
        LostTransaction = transaction;
        if (transaction is { CanReplay: false })
            session.Retry?.StopRecording();
    }

    /// <summary>Begins a lease with this server.</summary>
    internal void Begin(ServerConnection server)
    {
        if (Server is not null)
            throw new InvalidOperationException("A client has one server at a time.");

        (Server, CanMigrate, session.Waiter.Kind) = (server, true, ServerKind.Shared);
        PendingCommit = default;
        Journal.OnAnswered();
        StartedAt = session.Reactor.Now;
        server.Connection!.Owner = session.Signal;

        server.Link(session.Id, session.RequestedAt);
        Observer?.OnLeaseBegun(server, StartedAt);
    }

    /// <summary>Counts the time for which the client has waited for its server.</summary>
    internal void CountWait(long ticks)
    {
        session.Counters.WaitTime += ticks;
        Observer?.Counters.WaitTime += ticks;
    }

    /// <summary>Lets the lease's first request bring the client's settings to the server.</summary>
    internal void SchedulePrependedSync() => PrependedSync = _prependedSync ??= new PrependedSync(session);

    /// <summary>Records that the new server is from the pool, and not from another process.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal void OnRented()
    {
        var server = ActiveServer;
        if (session.ToClient.IsReportedStandby && server.InRecovery == false)
            ReportedParameters.ReportPromotion(session);
        (Phase, Pids.IsFromThisLease, UnawaitedWrites.HasFailed) = (LeasePhase.Unused, false, false);
        Taints?.OnRented(server);
        server.MarkServed();
    }

    /// <summary>
    /// Switches between the relay and another path, which runs one request at a time.
    /// </summary>
    internal void ChangePath(RequestPath path)
    {
        if (path != RequestPath.Relay && (Path != RequestPath.Relay || Server is null))
            throw new InvalidOperationException("A request must end before the next one leaves the relay.");

        Path = path;
    }

    internal int CountLostServer() => ++LostServerCount;

    /// <summary>Records that the current request lost its server. Returns how often that has happened to it.</summary>
    internal int CountLoss()
    {
        _lossCount = _lastLossRequestNumber == RequestNumber ? _lossCount + 1 : 1;
        _lastLossRequestNumber = RequestNumber;
        return _lossCount;
    }

    internal void RepeatReadOnlyUpTo(long position) => ReadOnlyRepeatEnd = Math.Max(ReadOnlyRepeatEnd, position);

    /// <summary>Records that the running query, if there is one, gets no response from its server.</summary>
    internal void OnQueryLost()
    {
        if (_isQueryRunning)
            StatementTimer?.OnAbandoned(_queryStartedAt - _queryRequestedAt, session.Reactor.Now - _queryStartedAt);
        RequestNumber++;
    }

    internal void OnServerResponded() => LostServerCount = 0;

    internal void OnMigrationFailed() => CanMigrate = false;

    internal void PostponeMigration(TimeSpan delay)
    {
        IsMigrationPostponed = true;
        session.Reactor.Schedule(delay, () =>
        {
            IsMigrationPostponed = false;
            session.Signal.Set();
        });
    }

    /// <summary>Gives the client settings that were read from its server. This is the only way to do so.</summary>
    /// <inheritdoc cref="ClientSession.OnOverridesChanged"/>
    internal void AdoptOverrides(ParameterValues overrides, bool choosesRole = false)
    {
        if (!HasClientSettings)
            throw new InvalidOperationException("A client must not adopt the settings of an earlier client.");

        session.OnOverridesChanged(overrides, choosesRole);
    }

    /// <summary>Records that the server has answered one of dcp's own queries.</summary>
    internal void MarkUsed() => Phase = IsUnused ? LeasePhase.FirstRequest : Phase;

    /// <summary>
    /// Gives the server back. If the client may have left state there, the server is reset before its next client. A
    /// server that still owes replies is closed.
    /// </summary>
    /// <param name="isDisconnecting">The client disconnects.</param>
    internal void Return(bool isDisconnecting = false)
    {
        var server = ActiveServer;
        if (isDisconnecting)
            OnQueryLost();
        // With part of a message missing, the server would take the next client's query for its rest, for example for
        // data of a failed COPY.
        var isMidMessage = session.ToServer.IsMidMessage;
        if (isMidMessage)
            session.ToServer.DiscardRemainder();

        if (server.DedicatedStartupParameters is not null)
            Discard(CloseReason.ClientLeft);
        else if (!isMidMessage && server.IsUsable)
            ReturnToPool(server, isDisconnecting);
        else if (server.Pipeline is ReadPipeline pipeline)
            ReturnToPipeline(pipeline, isDisconnecting);
        else
            AbandonedServer.ReuseOrClose(session, End(), isMidMessage, isDisconnecting);
    }

    /// <summary>Gives the server back as soon as it has rolled back its transaction, and has been reset.</summary>
    internal void RollBack()
    {
        var server = End();
        _ = session.Host.Log.WatchAsync(ServerReset.RollBackAsync(server), server.LogName);
    }

    /// <summary>Closes the server, which cannot be used any more.</summary>
    internal void Discard(CloseReason reason)
    {
        var server = End();
        server.Pool.Discard(server, reason);
    }

    /// <summary>
    /// Ends the session with the server's error, because the server was lost or has refused one of dcp's statements.
    /// The client's state there is unknown.
    /// </summary>
    /// <param name="clientReason">The reason for the session, if the error is one of dcp's own.</param>
    internal StepOutcome Fail(CloseReason reason, ErrorFields? error, CloseReason? clientReason = null)
    {
        var lossError = ActiveServer.ConnectionLostError;
        Discard(error is null ? reason : reason.WithDetail(error.Message));
        return session.Fail(error?.WithSeverity("FATAL") ?? lossError, clientReason);
    }

    /// <summary>Ends the lease without giving the server back, because it gets a new owner.</summary>
    internal ServerConnection? Detach() => Server is null ? null : End();

    /// <summary>Records the end of a transaction.</summary>
    internal void OnServerInSync()
    {
        Probes.DropUnanswered();
        Sequences.OnTransactionEnded();
    }

    /// <summary>Records a request to a server that had no pending replies.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal void OnQueryStarted()
    {
        MarkUsed();
        _isQueryRunning = true;
        var (server, now) = (ActiveServer, session.Reactor.Now);
        _queryStartedAt = _queryRequestedAt = now;
        server.OnRequestSent(now);
        if (server.Replies.Status == TransactionStatus.Idle)
        {
            StartedAt = _queryStartedAt;
            _queryRequestedAt = RequestedAt ??= StartedAt;
        }

        session.BeginActivity(Activity.Query);
        Observer?.OnQueryStarted();
    }

    /// <summary>Records that the server has begun a follower's request before its lease.</summary>
    internal void Backdate(long startedAt)
    {
        _queryStartedAt = StartedAt = startedAt;
        Observer?.CountServerTimeFrom(startedAt);
    }

    /// <summary>Counts the queries that the server has answered, and the transactions that ended with them.</summary>
    internal void OnQueriesCompleted(int queryCount, int transactionCount)
    {
        (LostServerCount, Phase) = (0, LeasePhase.Answered);
        RequestNumber++;
        Journal.OnAnswered();
        var counters = session.Counters;
        var now = session.Reactor.Now;
        var isBusy = _isQueryRunning = ActiveServer.Replies.IsBusy;
        var serverTime = now - _queryStartedAt;
        counters.Queries += queryCount;
        counters.RoundTrips += isBusy ? 0 : 1;
        counters.QueryTime += serverTime;
        counters.ClientQueryTime += now - _queryRequestedAt;
        StatementTimer?.OnCompleted(queryCount, _queryStartedAt - _queryRequestedAt, serverTime);
        _queryStartedAt = _queryRequestedAt = now;
        session.BeginActivity(isBusy ? Activity.Query : Activity.None);
        if (transactionCount == 0)
        {
            if (!isBusy && session.SettingLog.AwaitsScopeValues)
                session.SettingLog.OnScopeValuesReported(ActiveServer);
            counters.Latencies.Record(LatencyKind.Server, serverTime, queryCount);
            return;
        }

        if (!isBusy)
            OnTransactionEnded();

        CountTransactions(counters, transactionCount, now - StartedAt, isBusy);
        var totalTime = now - (RequestedAt ?? StartedAt);
        counters.ClientTransactionTime += totalTime;
        if (queryCount == transactionCount && totalTime == serverTime)
        {
            counters.Latencies.RecordSingleQuery(serverTime, queryCount);
        }
        else
        {
            counters.Latencies.Record(LatencyKind.Server, serverTime, queryCount);
            counters.Latencies.Record(LatencyKind.Total, totalTime, transactionCount);
        }

        RequestedAt = isBusy ? now : null;
        StartedAt = now;
    }

    /// <summary>Counts the transaction of a repeated read, which dcp has ended.</summary>
    internal void OnReadOnlyRepeatEnded()
    {
        OnTransactionEnded();
        CountTransactions(session.Counters, 1, ticks: 0, isBusy: false);
        (IsInReadOnlyRepeat, RequestedAt) = (false, null);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void OnTransactionEnded()
    {
        session.SettingLog.OnTransactionEnded();
        PendingCommit.OnTransactionEnded(ActiveServer.Replies.Status);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void CountTransactions(Counters counters, int count, long ticks, bool isBusy)
    {
        counters.Transactions += count;
        counters.TransactionTime += ticks;
        if (Observer is not { } observer)
            return;

        observer.Counters.Transactions += count;
        observer.Counters.TransactionTime += ticks;
        if (!isBusy && ActiveServer.Replies.Status == TransactionStatus.Idle)
            observer.OnTransactionEnded();
    }

    private static ServerConnection ThrowNoServer() => throw new InvalidOperationException("The client has no server.");

    private ServerConnection End()
    {
        var server = ActiveServer;
        PrependedSync?.End();

        session.StateTracker?.OnTransactionEnded();
        Observer?.OnLeaseEnded();
        Sequences.EndLease(server);
        (HasClientSettings, Probes) = (false, default);
        (Server, MissingSqlPrepared) = (null, null);
        AwaitsNotification = IsInReadOnlyRepeat = _isQueryRunning = false;
        (Path, Phase) = (RequestPath.Relay, LeasePhase.Answered);
        session.ToClient.TakeEvents();
        session.InvalidateRequest();
        server.Unlink();
        session.ActiveStatements?.Aliases?.Clear();
        return server;
    }

    private void ReturnToPipeline(ReadPipeline pipeline, bool isDisconnecting)
    {
        var server = ActiveServer;

        // The responses cannot be told apart any more, so the server's reads are stopped, and it is closed.
        if (!session.ToClient.IsBetweenMessages || PrependedSync is { HasFailed: true })
        {
            pipeline.Abandon();
            AbandonedServer.ReuseOrClose(session, End(), isMidMessage: true, isDisconnecting);
            return;
        }

        // A plain read leaves no state, and no reset could run now.
        if (session.StateTracker!.EndLease(isDisconnecting) != ResetAction.None)
        {
            Discard(CloseReason.NotInSync);
            return;
        }

        if (server.HasNewReports && !server.TryReconcileReports())
            server.Residue.MarkDirty(DirtyState.Settings);
        var hasAccepted = Path != RequestPath.Guarded;
        End();
        pipeline.OnLeaseEnded(hasAccepted);
    }

    private void ReturnToPool(ServerConnection server, bool isDisconnecting)
    {
        if (server.HasNewReports && !server.MatchesReported(server.Overrides))
            server.Residue.MarkDirty(DirtyState.Settings);

        var cause = session.StateTracker?.Cause;
        var resetAction = session.StateTracker?.EndLease(isDisconnecting) ?? ResetAction.None;

        // The client has left before a probe could show whether its code has deallocated all statements.
        if (resetAction == ResetAction.Reset && server.Dialect.FunctionsCanDeallocate)
            server.Statements.Invalidate();

        if (resetAction == ResetAction.Deferred && !server.Dialect.CanPipelineReset)
            resetAction = ResetAction.Reset;
        else if (resetAction == ResetAction.Deferred)
            server.Residue.MarkDirty(DirtyState.Settings);

        if (resetAction == ResetAction.Close)
        {
            server.Pool.Replacements.Add(CloseReason.NotResettable.Text, cause);
            Discard(CloseReason.NotResettable);
            return;
        }

        End();
        var runsResetQuery = server.Pool.AlwaysRunsResetQuery || (isDisconnecting && session.Mode == PoolMode.Session);
        if (
            runsResetQuery
            || resetAction == ResetAction.Reset
            || server.Residue.MayHaveExtensionState
            || IsSchemaRefreshDue(server)
            || server.Pool.Freshness.IsCheckDue(server, session.Reactor.Now)
            || IsAuditDue(server)
        )
            _ = ResetAndReturnAsync(server, runsResetQuery, resetAction == ResetAction.Reset, isDisconnecting);
        else
            server.Pool.Return(server);
    }

    /// <summary>
    /// Returns a server that has to run something first. Not inlined, so that other transactions avoid its stack frame.
    /// </summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private Task ResetAndReturnAsync(
        ServerConnection server,
        bool runsResetQuery,
        bool needsReset,
        bool isDisconnecting
    ) =>
        session.Host.Log.WatchAsync(
            runsResetQuery
                ? ServerReset.ReturnAsync(
                    server,
                    session.Host.Settings.ServerResetQuery,
                    needsReset || session.Mode == PoolMode.Session,
                    IsSchemaRefreshDue(server)
                )
                : ServerReset.ReturnAsync(server, needsReset, keepSequences: !isDisconnecting, IsAuditDue(server)),
            server.LogName
        );

    private bool IsAuditDue(ServerConnection server) =>
        session.Reactor.Now >= server.Pool.NextAuditAt
        && session.StateTracker is not null
        && SessionAudit.CanRun(server);

    private bool IsSchemaRefreshDue(ServerConnection server) =>
        (session.StateTracker is not null || session.ReadRouter is not null)
        && server.Pool.Database.Schema.IsRefreshDue(server.Pool, session.Reactor.Now);
}
