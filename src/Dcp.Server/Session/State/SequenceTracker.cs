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
    /// <summary>The sequences that the client may have advanced since its values were read; null if none.</summary>
    private SequenceSet? _pending;

    /// <summary>The sequences that were read in the open transaction. A trigger may advance them at its end.</summary>
    private SequenceSet? _readInTransaction;

    /// <summary>A statement of this lease has failed, perhaps between the lock of a sequence and its advance.</summary>
    private bool _hasFailed;

    /// <summary>The server of the client's last write; 0 if the client has discarded its values since.</summary>
    internal long ServerId { get; private set; }

    /// <summary>The client wrote before its pool read the values.</summary>
    internal bool HasUntrackedWrite { get; private set; }

    internal SequenceValues? Values { get; private set; }

    /// <summary>The sequences that this part of a text may advance; null if there are none.</summary>
    internal static SequenceSet? FindAdvanced(ClientSession session, in SqlAnalysis analysis, ReadOnlySpan<byte> sql)
    {
        var isOpaque =
            (analysis.AllEffects & (StateEffects.Unknown | StateEffects.Executes)) != 0
            || session.StateTracker is { MayHaveTempObjects: true };
        var index = isOpaque ? null : session.Pool!.Database.Schema.CurrentSequences;
        return sql.IsEmpty ? SequenceSet.Any : SequenceIndex.Find(index, sql, session.LexerRules);
    }

    /// <summary>Begins a lease on a server that has sequence values.</summary>
    internal readonly void BeginLease(ClientSession session, ServerConnection server)
    {
        // Until the catalog arrives, any statement may reach a call.
        var calls = GetCalls(session);
        if ((calls == SequenceCalls.None && !server.Pool.Database.Schema.IsLoading) || IsOwner(session, server))
            return;

        // Stored code needs a server without other values, which is worth a gap in a sequence that cannot run out.
        var affordable = calls == SequenceCalls.InStatements ? SequenceCaching.None : SequenceCaching.Wide;
        if (!(server.Residue.KnownSequences?.Caching > affordable))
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

        if (!IsOwner(session, server))
            Values?.IsSpread = Values.ByOid.Count > 0;

        if (ReadsValues(session))
        {
            if (server.Residue.SequenceOwnerId == 0 && GetCaching(session) != SequenceCaching.None)
                server.Residue.KnownSequences = new();

            _pending = SequenceSet.Union(_pending, FindAdvanced(session, analysis, sql));
        }
        else if (_pending is not { IsOpen: true })
        {
            (_pending, HasUntrackedWrite) = (SequenceSet.Any, true);
        }

        server.Residue.OnSequenceUsed(session.Id, hasCurrentValues: ServerId == server.Id);
        ServerId = server.Id;
    }

    /// <summary>Records a statement with <see cref="StateEffects.ReadsCurrval"/>. A definition is no call.</summary>
    internal static void OnCall(ClientSession session, in SqlAnalysis analysis)
    {
        if (analysis.HasAny(SqlTraits.Dml | SqlTraits.CallsRoutine) || !analysis.HasAny(SqlTraits.ChangesSchema))
            session.Pool!.Sequences.OnCalls(FindCalls(session, analysis));
    }

    /// <summary>Null if the client can get this error as it is.</summary>
    internal readonly ResponseRewriter? GetErrorRewriter(ReadOnlySpan<byte> body) =>
        HasUntrackedWrite && UntrackedSequenceHint.AppliesTo(body) ? new UntrackedSequenceHint() : Values?.EditedQuery;

    internal void OnRequestFailed() => _hasFailed = true;

    internal void OnTransactionEnded()
    {
        if (_readInTransaction is not null)
            (_pending, _readInTransaction) = (SequenceSet.Union(_pending, _readInTransaction), null);
    }

    internal void EndLease(ServerConnection server)
    {
        _hasFailed = false;
        if (Values is { } values)
        {
            values.EndLease();
            OnTransactionEnded();
        }

        if (_pending is null)
            return;

        Values = null;
        server.Residue.KnownSequences = null;
    }

    /// <summary>Records the client's DISCARD.</summary>
    /// <param name="server">The server that runs it; null if dcp answers it.</param>
    internal void Discard(ServerConnection? server)
    {
        (Values, HasUntrackedWrite) = (null, false);
        if (server?.Id != ServerId)
            (ServerId, _pending) = (0, null);
    }

    /// <summary>Adopts the values that another process has read.</summary>
    internal void Restore(ClientSession session, IEnumerable<KeyValuePair<uint, long>> values)
    {
        foreach (var (oid, value) in values)
            (Values ??= new(session)).ByOid[oid] = value;
    }

    /// <summary>The client's new values have to be read before it leaves its server.</summary>
    internal readonly bool IsReadDue(ClientSession session) => _pending is not null && ReadsValues(session);

    /// <summary>This statement makes a call, and the server's values are not exactly the client's.</summary>
    internal readonly bool NeedsStep(ClientSession session, ServerConnection server, in SqlAnalysis analysis) =>
        FindCalls(session, analysis) != SequenceCalls.None
        && (!server.Replies.IsTransactionFailed || analysis.MayLeaveFailure)
        && (
            IsOwner(session, server) ? Values is { IsSpread: true } : !IsEmpty(server) || Values is { ByOid.Count: > 0 }
        );

    /// <summary>The next statement needs <see cref="IsolateAsync"/> before <see cref="Supply"/>.</summary>
    internal bool NeedsQuery(ClientSession session, ServerConnection server) =>
        CanReadNow(session, server) || NeedsDiscard(session, server);

    /// <summary>Puts the client's values into its next statement, as far as that is possible.</summary>
    internal readonly void Supply(ClientSession session, ServerConnection server)
    {
        // The Bind after a Parse is planned too.
        if (
            session.PeekRequest().FirstMessageType is FrontendCode.Query or FrontendCode.Bind
            && Values?.Substitute(_pending, IsShared(session, server) ? server.Residue.KnownSequences : null) is { } sql
        )
            Values.ReplaceStatement(sql);
    }

    /// <summary>
    /// Reads the client's new values, or discards those of others. Null if the request will fail before its call.
    /// </summary>
    internal static async Task<RelayResult?> IsolateAsync(ClientSession session, ServerConnection server)
    {
        var status = server.Replies.Status;
        ErrorFields? error = null;
        if (session.Lease.Sequences.CanReadNow(session, server))
        {
            await ReadAsync(session, server);
        }
        else
        {
            await FailedTransaction.LeaveAsync(session, server);
            if (server is { CanRunQuery: true, Replies.Status: TransactionStatus.Failed })
                return null;

            // The client then wastes cached values once, as its own connection would.
            if (server.Residue.KnownSequences is { Caching: SequenceCaching.Narrow })
                session.StateTracker!.Pins |= StateEffects.ReadsCurrval;

            error = await ServerReset.DiscardSequencesAsync(server);
        }

        if (error is not null || !await ServerQuery.TrySetStatusAsync(server, status))
            return ServerSwitch.OrFail(session, server, CloseReason.SequenceResetFailed, error);

        session.Lease.MarkUsed();
        return RelayResult.NextRequest;
    }

    /// <summary>Reads the values of the client's writes, and forgets any that may be out of date.</summary>
    internal static async Task ReadAsync(ClientSession session, ServerConnection server)
    {
        var (tracker, known) = (session.Lease.Sequences, server.Residue.KnownSequences);
        var (pending, isOwner) = (tracker._pending ?? SequenceSet.Any, tracker.IsOwner(session, server));
        var record = session.Lease.Sequences.Values ??= new(session);
        var values = record.ByOid;
        SequenceReading reading = new();
        if (isOwner || known is not null)
        {
            // A new lastval from an unexpected sequence shows that the schema has changed.
            reading = await SequenceReading.ReadAsync(server, pending);
            var last = reading.Values.GetValueOrDefault(SequenceSet.Lastval);
            var previous = isOwner
                ? values.GetValueOrDefault(SequenceSet.Lastval)
                : known!.Values.GetValueOrDefault(SequenceSet.Lastval);
            if (!pending.IsOpen && !reading.ExplainsLastval && last != previous && server.CanRunQuery)
                reading = await SequenceReading.ReadAsync(server, SequenceSet.Any);

            // Unknown code may have called only setval, which leaves lastval undefined.
            if (pending.IsOpen && reading is { IsComplete: true, Values.Count: 0 } && values.Count > 0)
                reading = await SequenceReading.ReadAsync(
                    server,
                    new([.. values.Keys.Except([SequenceSet.Lastval])], MayCallSetval: true)
                );
        }
        else if (server.Replies.Status == TransactionStatus.InTransaction && !tracker._hasFailed)
        {
            reading = await SequenceReading.ReadTransactionAsync(server);
        }

        var changes = known?.Update(reading);
        known?.Caching = server.Pool.Database.Schema.Effects.Sequences?.GetCaching(known.Values.Keys) ?? default;
        if (!reading.IsComplete)
        {
            values.Clear();
            server.Residue.KnownSequences = null;
        }

        record.Apply(isOwner || changes is null ? reading.Values : changes);

        session.Lease.Sequences._pending = null;
        if (
            server.Replies.Status != TransactionStatus.Idle
            && (pending.IsOpen || server.Pool.Database.Schema.CurrentSequences is not { HasDeferredTriggers: false })
        )
            session.Lease.Sequences._readInTransaction = SequenceSet.Union(tracker._readInTransaction, pending);
    }

    private static SequenceCalls GetCalls(ClientSession session) =>
        session.Pool!.Sequences.Calls
        | (session.Settings!.TrackSequences == SequenceTracking.Always ? SequenceCalls.InStatements : default);

    private static SequenceCaching GetCaching(ClientSession session) =>
        session.Pool!.Database.Schema.Effects.Sequences?.Caching ?? default;

    private static bool ReadsValues(ClientSession session) =>
        GetCalls(session) is var calls and not SequenceCalls.None
        && (calls != SequenceCalls.InStoredCode || GetCaching(session) == SequenceCaching.Narrow);

    private static SequenceCalls FindCalls(ClientSession session, in SqlAnalysis analysis) =>
        session.StateTracker is not { } tracker
            ? SequenceCalls.None
            : ((analysis.Effects & StateEffects.ReadsCurrval) != 0 ? SequenceCalls.InStatements : default)
                | (
                    ((analysis.IndirectEffects | tracker.GetExecutedEffects(analysis)) & StateEffects.ReadsCurrval) != 0
                        ? SequenceCalls.InStoredCode
                        : default
                );

    private static bool IsEmpty(ServerConnection server) =>
        server.Residue.SequenceOwnerId == 0 || (server.Residue.Dirty & DirtyState.Sequences) != 0;

    /// <summary>The server has values, and all are the client's current ones.</summary>
    private readonly bool IsOwner(ClientSession session, ServerConnection server) =>
        server.Residue.SequenceOwnerId == session.Id && ServerId == server.Id && !IsEmpty(server);

    private readonly bool IsShared(ClientSession session, ServerConnection server) =>
        !IsEmpty(server) && !IsOwner(session, server);

    private readonly bool CanReadNow(ClientSession session, ServerConnection server) =>
        _pending is not null
        && server.Replies is { IsBusy: false, Status: not TransactionStatus.Failed and var status }
        && (status == TransactionStatus.Idle || SequenceReading.CanCatchErrors(server))
        && (ReadsValues(session) || SequenceCall.FindAll(session.PeekRequest().Sql, session.LexerRules).Count > 0);

    private bool NeedsDiscard(ClientSession session, ServerConnection server) =>
        IsShared(session, server)
        && (
            server.Residue.KnownSequences is not { } foreign
            || FindCalls(session, session.PeekRequest().Analysis) != SequenceCalls.InStatements
            || (Values ??= new(session)).Substitute(_pending, foreign) is null
        );
}
