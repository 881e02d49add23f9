using Dcp.Server.Config;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Server.Telemetry;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Gives currval and lastval the client's own value or an error. A call runs only on a server without other clients'
/// values. From a pool's first call on, each lease begins by discarding those, and ends by reading the client's new
/// <see cref="SequenceValues"/>. See docs/decisions/024-sequence-values.md.
/// </summary>
internal struct SequenceTracker
{
    /// <summary>Null if the client has not written since its values were read.</summary>
    private UnreadWrites? _unread;

    /// <summary>The writes that were read in the open transaction. They may fire a trigger at its end.</summary>
    private UnreadWrites? _dueAtCommit;

    /// <summary>Null stands for <see cref="LeaseScopes.Unchanged"/>.</summary>
    private LeaseScopes? _scopes;

    /// <summary>A statement of this lease has failed, perhaps between the lock of a sequence and its advance.</summary>
    private bool _hasFailed;

    /// <summary>The sequence values in a server's session, as one client sees them.</summary>
    private enum ServerValues : byte
    {
        /// <summary>There are none, or they are discarded before the client's request.</summary>
        None,

        /// <summary>All are the client's current ones.</summary>
        Own,

        /// <summary>Some are other clients', and dcp knows them. It keeps them because a sequence is cached.</summary>
        KnownForeign,

        /// <summary>Any of them may be another client's.</summary>
        UnknownForeign,
    }

    /// <summary>The query that has to precede a call.</summary>
    private enum Preparation : byte
    {
        None,
        Read,
        Discard,
    }

    /// <summary>The server of the client's last write; 0 if the client has discarded its values since.</summary>
    internal long ServerId { get; private set; }

    /// <summary>The client wrote while its pool did not read the values.</summary>
    internal bool HasUntrackedWrite { get; private set; }

    internal SequenceValues? Values { get; private set; }

    /// <summary>Begins a lease on a server that has sequence values.</summary>
    internal readonly void BeginLease(ClientSession session, ServerConnection server)
    {
        // Until the catalog arrives, any statement may reach a call.
        var calls = GetCalls(session);
        if (
            calls == SequenceCalls.None
            && !server.Pool.Database.Schema.IsLoading
            && !(server.Residue.HasRunWritingCode && MayReachHiddenCall(session))
        )
            return;

        // Stored code needs a server without other values, which is worth a gap in a sequence that cannot run out.
        var affordable = calls == SequenceCalls.InStatements ? SequenceCaching.None : SequenceCaching.Wide;
        var shouldDiscard = GetServerValues(session, server) switch
        {
            ServerValues.KnownForeign => server.Residue.KnownSequences!.Caching <= affordable,
            ServerValues.UnknownForeign => true,
            _ => false,
        };
        if (shouldDiscard)
            server.Residue.MarkDirty(DirtyState.Sequences);
    }

    /// <summary>Records a statement that may call nextval or setval.</summary>
    internal void OnWrite(
        ClientSession session,
        ServerConnection server,
        in SqlAnalysis analysis,
        ReadOnlySpan<byte> sql
    )
    {
        if (server.InRecovery == true)
            return;

        if (Values is not null && GetServerValues(session, server) != ServerValues.Own)
            Values.IsSpread = Values.ByOid.Count > 0;

        if (ReadsValues(session))
            Track(session, server, UnreadWrites.From(session, analysis, sql, _scopes?.GetScope(server, analysis)));
        else if (_unread != UnreadWrites.Untracked)
            (_unread, HasUntrackedWrite) = (UnreadWrites.Untracked, true);

        server.Residue.OnSequenceUsed(session.Id, hasCurrentValues: ServerId == server.Id);

        // A statement without an analysis has neither trait.
        server.Residue.HasRunWritingCode |= analysis.HasWritingCode || !analysis.HasAny(SqlTraits.CallsVolatile);
        ServerId = server.Id;
    }

    /// <summary>Records a statement that may change the meaning of names, or begin or end a transaction.</summary>
    internal void OnEffects(ClientSession session, in SqlAnalysis analysis, ReadOnlySpan<SettingChange> changes)
    {
        if (_unread is { MayHaveEnded: false } && analysis.BeginsOrEndsTransaction)
            _unread.OnTransactionBoundary();

        // The pool may begin to read values during this lease.
        if (_scopes is not null || !changes.IsEmpty || !analysis.IsPlain)
            _scopes = ReadsValues(session)
                ? (_scopes ?? LeaseScopes.Unchanged).After(session, analysis, changes)
                : LeaseScopes.Unknown;
    }

    /// <summary>Records a statement with <see cref="StateEffects.ReadsCurrval"/>. A definition is no call.</summary>
    internal static void OnCall(ClientSession session, in SqlAnalysis analysis, ReadOnlySpan<byte> sql = default)
    {
        var isDefinition =
            analysis.HasAny(SqlTraits.ChangesSchema) && !analysis.HasAny(SqlTraits.Dml | SqlTraits.CallsRoutine);
        if (!isDefinition && !IsOff(session))
            session.Pool!.Sequences.OnCalls(FindCalls(session, analysis), sql);
    }

    /// <summary>Records a statement that may be a <see cref="MayHideCall"/>.</summary>
    internal static void OnHiddenCall(ClientSession session, in SqlAnalysis analysis)
    {
        var (lease, status) = (session.Lease, session.Lease.ActiveServer.Replies.Status);
        if (MayHideCall(analysis) && (lease.PendingCommit.HasBegin || status != TransactionStatus.Idle))
            session.Pool!.Sequences.HasLateHiddenCalls = true;
    }

    /// <summary>Null if the client can get this error as it is.</summary>
    internal readonly ResponseRewriter? GetErrorRewriter(ReadOnlySpan<byte> body) =>
        HasUntrackedWrite && UntrackedSequenceHint.AppliesTo(body) ? new UntrackedSequenceHint() : Values?.EditedQuery;

    internal void OnRequestFailed() => _hasFailed = true;

    internal void OnTransactionEnded()
    {
        if (_dueAtCommit is not null)
            (_unread, _dueAtCommit) = (UnreadWrites.Join(_unread, _dueAtCommit), null);
    }

    internal void EndLease(ServerConnection server)
    {
        (_hasFailed, _scopes) = (false, null);
        if (Values is { } values)
        {
            values.EndLease();
            OnTransactionEnded();
        }

        if (_unread?.Sequences is null)
        {
            _unread = null;
            return;
        }

        // The values were not read, so any that dcp has may be out of date.
        if (_unread != UnreadWrites.Untracked)
            _unread = UnreadWrites.Untracked;
        (Values, server.Residue.KnownSequences) = (null, null);
    }

    /// <summary>Records the client's DISCARD.</summary>
    /// <param name="server">The server that runs it; null if dcp answers it.</param>
    internal void Discard(ServerConnection? server)
    {
        (Values, HasUntrackedWrite) = (null, false);
        if (server?.Id != ServerId)
            (ServerId, _unread) = (0, null);
    }

    /// <summary>Adopts the values that another process has read.</summary>
    internal void Restore(ClientSession session, IEnumerable<KeyValuePair<uint, long>> values)
    {
        foreach (var (oid, value) in values)
            (Values ??= new(session)).ByOid[oid] = value;
    }

    /// <summary>The client's new values have to be read before it leaves its server.</summary>
    internal readonly bool IsReadDue(ClientSession session) =>
        _unread is not null && ReadsValues(session) && _unread.Refresh(session) is not null;

    /// <summary>This statement makes a call, and the server's values are not exactly the client's.</summary>
    internal readonly bool NeedsStep(ClientSession session, ServerConnection server, in SqlAnalysis analysis)
    {
        var failsAnyway = server.Replies.IsTransactionFailed && !analysis.MayLeaveFailure;
        if (failsAnyway)
            return false;

        // Only the pool's first such call after a lease's first statement finds other values. After the client's own
        // write, a discard would take those away too.
        if (FindCalls(session, analysis) == SequenceCalls.None)
            return MayHideCall(analysis)
                && session.StateTracker is { HasWritten: false }
                && server.Residue.HasRunWritingCode
                && CanDiscardFreely(session)
                && GetServerValues(session, server) == ServerValues.UnknownForeign;

        return GetServerValues(session, server) switch
        {
            ServerValues.None => Values is { ByOid.Count: > 0 },
            ServerValues.Own => Values is { IsSpread: true },
            _ => true,
        };
    }

    /// <summary>The next statement needs <see cref="IsolateAsync"/> before <see cref="Supply"/>.</summary>
    internal bool NeedsQuery(ClientSession session, ServerConnection server) =>
        ChoosePreparation(session, server) != Preparation.None;

    /// <summary>Puts the client's values into its next statement, as far as that is possible.</summary>
    internal readonly void Supply(ClientSession session, ServerConnection server)
    {
        // The Bind after a Parse is planned too.
        var request = session.PeekRequest();
        if (
            request.FirstMessageType is not (FrontendCode.Query or FrontendCode.Bind)
            || Substitute(session, server) is not { } text
        )
            return;

        // The new text may have no call left to record.
        OnCall(session, request.Analysis, request.Sql);
        Values!.ReplaceStatement(text);
    }

    /// <summary>
    /// Reads the client's new values, or discards those of others, unless the request will fail before its call.
    /// </summary>
    internal static async Task<StepOutcome> IsolateAsync(ClientSession session, ServerConnection server)
    {
        var status = server.Replies.Status;
        ErrorFields? error = null;
        if (session.Lease.Sequences.ChoosePreparation(session, server) == Preparation.Read)
        {
            await ReadAsync(session, server);
        }
        else
        {
            await FailedTransaction.LeaveAsync(session, server);
            if (server is { CanRunQuery: true, Replies.Status: TransactionStatus.Failed })
                return StepOutcome.NotHandled;

            // The client then wastes cached values once, as its own connection would.
            if (
                (IsOff(session) ? GetCaching(session) : server.Residue.KnownSequences?.Caching)
                == SequenceCaching.Narrow
            )
                session.StateTracker!.Pins |= StateEffects.ReadsCurrval;

            error = await ServerReset.DiscardSequencesAsync(server);
        }

        if (error is not null || !await ServerQuery.TrySetStatusAsync(server, status))
            return ServerSwitch.OrFail(session, server, CloseReason.SequenceResetFailed, error);

        session.Lease.MarkUsed();
        return StepOutcome.PlanAgain;
    }

    /// <summary>Reads the values of the client's writes, and forgets any that may be out of date.</summary>
    internal static async Task ReadAsync(ClientSession session, ServerConnection server)
    {
        // An async method of a struct would change a copy.
        var reading = await session.Lease.Sequences.StartRead(session, server);
        session.Lease.Sequences.OnRead(session, server, reading);
    }

    /// <summary>The statement runs code that dcp cannot read, or that a migration may have changed.</summary>
    private static bool MayHideCall(in SqlAnalysis analysis) =>
        analysis.HasAny(SqlTraits.RunsUserCode) || (analysis.IndirectEffects & StateEffects.Unknown) != 0;

    /// <summary>The lease's first request has such a statement, or begins a transaction that is likely to.</summary>
    private static bool MayReachHiddenCall(ClientSession session)
    {
        var request = session.PeekRequest();
        return (
                MayHideCall(request.Analysis)
                || (
                    session.Pool!.Sequences.HasLateHiddenCalls
                    && !(request.IsSingleStatement && request.Analysis.HasAny(SqlTraits.Dml))
                )
            ) && CanDiscardFreely(session);
    }

    private static bool CanDiscardFreely(ClientSession session) =>
        !IsOff(session) && session.Pool!.Database.Schema.Effects.Sequences is { CanDiscardFreely: true };

    private static bool IsOff(ClientSession session) => session.Settings!.TrackSequences == SequenceTracking.Off;

    private static SequenceCalls GetCalls(ClientSession session) =>
        session.Settings!.TrackSequences switch
        {
            SequenceTracking.Auto => session.Pool!.Sequences.Calls,
            SequenceTracking.Always => session.Pool!.Sequences.Calls | SequenceCalls.InStatements,
            _ => SequenceCalls.None,
        };

    private static SequenceCaching GetCaching(ClientSession session) =>
        session.Pool!.Database.Schema.Effects.Sequences?.Caching ?? default;

    /// <summary>Stored code needs no values, but only a read shows which servers can afford a discard.</summary>
    private static bool ReadsValues(ClientSession session) =>
        GetCalls(session) switch
        {
            SequenceCalls.None => false,
            SequenceCalls.InStoredCode => GetCaching(session) == SequenceCaching.Narrow,
            _ => true,
        };

    private static SequenceCalls FindCalls(ClientSession session, in SqlAnalysis analysis)
    {
        if (session.StateTracker is not { } tracker)
            return SequenceCalls.None;

        var calls = (analysis.Effects & StateEffects.ReadsCurrval) != 0 ? SequenceCalls.InStatements : default;
        var codeEffects = analysis.IndirectEffects | tracker.GetExecutedEffects(analysis);
        return (codeEffects & StateEffects.ReadsCurrval) != 0 ? calls | SequenceCalls.InStoredCode : calls;
    }

    private readonly ServerValues GetServerValues(ClientSession session, ServerConnection server) =>
        server.Residue.SequenceOwnerId == 0 || (server.Residue.Dirty & DirtyState.Sequences) != 0 ? ServerValues.None
        : server.Residue.SequenceOwnerId == session.Id && ServerId == server.Id ? ServerValues.Own
        : server.Residue.KnownSequences is not null ? ServerValues.KnownForeign
        : ServerValues.UnknownForeign;

    private void Track(ClientSession session, ServerConnection server, UnreadWrites write)
    {
        if (server.Residue.SequenceOwnerId == 0)
        {
            if (GetCaching(session) != SequenceCaching.None)
                server.Residue.KnownSequences = new();

            // Earlier writes have left nothing to read here, and no value that they could have outdated.
            if (Values is null)
                _unread = null;
        }

        _unread = UnreadWrites.Join(_unread, write);
    }

    private Preparation ChoosePreparation(ClientSession session, ServerConnection server)
    {
        var request = session.PeekRequest();
        var canRead = server.Replies switch
        {
            { IsBusy: true } or { Status: TransactionStatus.Failed } => false,
            { Status: TransactionStatus.InTransaction } => SequenceQueries.CanCatchErrors(server),
            _ => true,
        };
        if (
            canRead
            && _unread?.Refresh(session) is not null
            && (ReadsValues(session) || SequenceCall.FindAll(request.Sql, session.LexerRules).Count > 0)
        )
            return Preparation.Read;

        switch (GetServerValues(session, server))
        {
            case ServerValues.None or ServerValues.Own:
                return Preparation.None;
            case ServerValues.KnownForeign when FindCalls(session, request.Analysis) == SequenceCalls.InStatements:
                Values ??= new(session);
                return Substitute(session, server) is null ? Preparation.Discard : Preparation.None;
            default:
                return Preparation.Discard;
        }
    }

    private readonly EditedText? Substitute(ClientSession session, ServerConnection server) =>
        Values?.Substitute(
            _unread?.Refresh(session),
            GetServerValues(session, server) == ServerValues.KnownForeign ? server.Residue.KnownSequences : null
        );

    private Task<SequenceReading> StartRead(ClientSession session, ServerConnection server)
    {
        Values ??= new(session);
        var knowsNewValues = GetServerValues(session, server) is ServerValues.Own or ServerValues.KnownForeign;
        var locksShowNewValues = server.Replies.Status == TransactionStatus.InTransaction && !_hasFailed;
        if (!knowsNewValues && !locksShowNewValues)
            return Task.FromResult(new SequenceReading());

        var pool = session.Pool!;
        session.Counters.StateProbes++;
        pool.Database.StateCosts.GetOrAdd(pool.User.Name, pool.Sequences.Cause).RecordProbe();
        return knowsNewValues
            ? new SequenceReader(server, _unread!, _scopes ?? LeaseScopes.Unchanged, Values.ByOid).ReadAsync(_hasFailed)
            : SequenceQueries.ReadTransactionAsync(server);
    }

    private void OnRead(ClientSession session, ServerConnection server, SequenceReading reading)
    {
        var (schema, ownValues) = (server.Pool.Database.Schema, reading.Values);
        if (server.Residue.KnownSequences is { } known)
        {
            var changes = known.Update(reading, Values!.ByOid, _unread!.IsOnlySet);
            known.Caching = schema.Effects.Sequences?.GetCaching(known.Values.Keys) ?? default;
            if (GetServerValues(session, server) != ServerValues.Own)
                ownValues = changes;
        }

        if (!reading.IsComplete)
        {
            Values!.ByOid.Clear();
            server.Residue.KnownSequences = null;
        }

        Values!.Apply(ownValues);
        if (GetServerValues(session, server) == ServerValues.Own && Values.ByOid.Keys.All(reading.Values.ContainsKey))
            Values.IsSpread = false;

        var mayFireAtCommit = _unread!.Sequences!.IsOpen || schema.Sequences is not { HasDeferredTriggers: false };
        if (server.Replies.Status != TransactionStatus.Idle && mayFireAtCommit)
            _dueAtCommit = UnreadWrites.Join(_dueAtCommit, _unread);
        _unread = null;
    }
}
