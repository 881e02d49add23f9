using Dcp.Server.Config;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Tracks the session changes that a client on shared servers may have made, from the analysis of its statements. At
/// the end of the transaction <see cref="SessionStateCapture"/> captures the state to restore on its next server. If
/// the state is uncertain when the lease ends, the server is reset. One for each client; harmless statements need no
/// memory.
/// </summary>
internal sealed class SessionStateTracker(ClientSession session, SessionStateMode mode)
{
    private const StateEffects AlwaysCapturedEffects =
        StateEffects.AllSessionState
        | StateEffects.Resets
        | StateEffects.Discards
        | StateEffects.Unknown
        | StateEffects.AnySetting;

    /// <summary>Effects that the server's response may not show completely.</summary>
    private const StateEffects UnverifiableEffects =
        StateEffects.Unknown
        | StateEffects.UnknownSettingName
        | StateEffects.NotObservable
        | StateEffects.NotResettable;

    /// <summary>Effects after which a name in a text may mean another table, because search_path may differ.</summary>
    private const StateEffects ScopeEffects = StateEffects.Discards | StateEffects.Unknown | StateEffects.ChangesScope;

    /// <summary>The effects that a text's steps show more exactly, with the values of its parameters.</summary>
    private const StateEffects StepEffects =
        StateEffects.Settings | StateEffects.Resets | StateEffects.UnknownSettingName;

    private long _scopeVersion;
    private StateEffects _unverifiedEffects;

    /// <summary>
    /// The effects of the texts that were prepared by SQL in this lease, and by a Parse that is not tracked.
    /// </summary>
    private StateEffects _sqlPreparedEffects;
    private StateEffects _untrackedParseEffects;

    /// <summary>The effects that the client's temporary objects may give to any of its statements.</summary>
    private StateEffects _tempObjectEffects;

    private SchemaChanges? _schemaChanges;
    private bool _hasUnanalyzedSql;
    private bool _callsUnknownFunction;
    private bool _changesSchema;

    /// <summary>A statement that is not captured yet may have run SET LOCAL … TO DEFAULT.</summary>
    private bool _mayHaveLocalDefault;

    /// <summary>The last of the lease's steps that begin or end a transaction.</summary>
    private StepKind? _lastBlockStep;

    /// <summary>The begin or end step of a portal that is bound but not executed yet.</summary>
    private StepKind? _boundBlockStep;
    private bool _usesAdvisoryLocks;
    private bool _requestsAdvisoryLock;

    internal SessionStateMode Mode => mode;

    /// <summary>The PREPARE statements that are not captured yet.</summary>
    internal SqlPrepareTracker SqlPrepares;

    /// <summary>The settings that keep the client on its server, because dcp may not be allowed to set them.</summary>
    internal string[] UnrestorableSettings { get; set; } = [];

    /// <summary>The present lease may have taken a value from a sequence.</summary>
    internal bool UsedSequence { get; private set; }

    /// <summary>The effects of the present lease that are not captured yet.</summary>
    internal StateEffects PendingEffects { get; private set; }

    /// <summary>The setting changes that are not captured yet; null until the client makes one.</summary>
    internal PendingSettings? PendingSettings { get; private set; }

    /// <summary>The most expensive statement of the lease, and the reason.</summary>
    internal StateCause? Cause { get; private set; }

    /// <summary>A statement that is not captured yet may have changed the rules for reading texts.</summary>
    internal bool MayChangeLexerRules { get; private set; }

    /// <summary>A statement that is not captured yet may have run under a role that has ended since.</summary>
    internal bool MayHaveUsedLocalRole { get; private set; }

    /// <summary>
    /// The database has refused a probe about this session, so the client keeps its server for good.
    /// </summary>
    internal bool IsPinnedPermanently { get; private set; }

    /// <summary>
    /// The version of the latest uncaptured change that may alter name resolution; 0 if there is none.
    /// </summary>
    internal long ScopeVersion => (PendingEffects & ScopeEffects) == StateEffects.None ? 0 : _scopeVersion;

    /// <summary>The effects that keep the client on its server.</summary>
    internal StateEffects Pins { get; set; }

    internal bool IsPinned => Pins != StateEffects.None || session.ActiveStatements is { IsUnnamedOnlyOnServer: true };

    /// <summary>The server has not answered a text that may wait for an advisory lock. Any thread.</summary>
    internal bool WaitsForLock => _requestsAdvisoryLock && session.Lease.Server is { Replies.IsBusy: true };

    /// <summary>The state has to be captured before another client gets the server, or this client continues.</summary>
    internal bool NeedsCapture =>
        PendingEffects != StateEffects.None
        && (PendingEffects & EffectsToCapture) != StateEffects.None
        && !IsPinnedPermanently;

    private SchemaCache Schema => session.Pool!.Database.Schema;

    private StateEffects EffectsToCapture =>
        AlwaysCapturedEffects
        | (
            session.SqlPrepared.Count > 0 || session.Lease.Server is { SqlPrepared.Count: > 0 }
                ? StateEffects.Deallocates
                : StateEffects.None
        )
        | (session.Channels.IsEmpty ? StateEffects.None : StateEffects.Unlistens)
        | (IsPinned ? StateEffects.ReleasesState | StateEffects.Unlistens : StateEffects.None);

    /// <summary>
    /// Records the settings that a client has from the beginning. If the server cannot be asked for one, the client
    /// keeps its server.
    /// </summary>
    internal static void RegisterInitialSettings(ClientSession session)
    {
        foreach (var (name, _) in session.Overrides.Items)
        {
            if (!session.Pool!.Database.Schema.CustomSettings.TryAdd(name) && session.StateTracker is { } tracker)
                tracker.Pins |= StateEffects.UnknownSettingName;

            // Its default has to be known before a RESET, because it cannot be queried within a transaction.
            if (SettingNames.IsUnlisted(name) && session.IsStateKnown)
                session.DefineCustomSettings(session.Pool.Database.Schema.CustomSettings.GetBit(name));
        }
    }

    /// <summary>Records a statement that is sent to the server.</summary>
    /// <param name="bind">The body of its Bind; empty for a Query, or if it has not arrived whole.</param>
    /// <param name="isBound">The statement only runs if an Execute follows.</param>
    internal void Record(
        in SqlAnalysis analysis,
        ReadOnlySpan<byte> sql = default,
        ReadOnlySpan<byte> bind = default,
        bool isBound = false
    )
    {
        session.Lease.PendingCommit.Add(analysis, session.Lease.Server!.Replies);
        if (analysis.HasAny(SqlTraits.UsesSequence))
        {
            UsedSequence = true;
            session.Lease.Sequences.OnWrite(session, session.Lease.Server!, sql);
        }

        if (_requestsAdvisoryLock || analysis.HasAny(SqlTraits.UsesAdvisoryLock))
            TrackAdvisoryLocks(analysis);

        if (
            analysis.Details is not null
            || (analysis.AllEffects | _tempObjectEffects | PendingEffects) != 0
            || analysis.HasAny(SqlTraits.ChangesSchema)
        )
            RecordSteps(analysis, bind, isBound);
    }

    /// <summary>Records a statement that may or may not run, and whose parameters are unknown.</summary>
    internal void RecordPossible(in SqlAnalysis analysis, ReadOnlySpan<byte> sql)
    {
        var hasSteps = analysis.Steps.Length > 0;
        Record(analysis, sql);
        if (hasSteps)
            PendingSettings?.MarkIncomplete();
    }

    /// <summary>Records an Execute.</summary>
    internal void OnExecute(bool isUnnamed)
    {
        PendingSettings?.OnExecute(isUnnamed);
        if (_boundBlockStep is { } kind && isUnnamed)
            RecordBlockStep(kind);

        _boundBlockStep = null;
    }

    /// <summary>
    /// Records a Parse whose statement is not tracked. From then on, any Execute may run any such statement.
    /// </summary>
    internal void OnUntrackedParse(in SqlAnalysis analysis)
    {
        _untrackedParseEffects |= GetDeferredEffects(analysis);
        if (analysis.Details is { } details)
            RecordSchemaChanges(details);
    }

    /// <inheritdoc cref="OnUntrackedParse"/>
    internal void OnUntrackedExecute() => Record(_untrackedParseEffects);

    /// <summary>Records changes that the server has reported.</summary>
    internal void OnEvents(RelayEvents events)
    {
        PendingSettings?.OnEvents(events);

        if ((events & (RelayEvents.Failed | RelayEvents.RolledBack)) != 0)
            SqlPrepares.OnRollback();

        if ((events & RelayEvents.LibraryLoaded) != 0)
            Record(StateEffects.Unknown | StateEffects.NotRestorable | StateEffects.NotResettable);

        // A RESET has run that the SQL analysis did not find.
        if ((events & RelayEvents.Reset) != 0 && (PendingEffects & StateEffects.Resets) == 0)
            Record(StateEffects.AnySetting);

        if ((events & RelayEvents.DiscardedAll) != 0)
        {
            PendingEffects |= StateEffects.Discards;
            Pins &= ~StateEffects.UnknownSettingName;
        }

        if ((events & RelayEvents.SchemaChanged) != 0 && _hasUnanalyzedSql)
            _schemaChanges = Schema.RecordChange(
                _schemaChanges,
                new SchemaChange([NameKey.EveryStatement], StateEffects.Unknown, false)
            );
    }

    /// <summary>Records effects that no step describes.</summary>
    internal void Record(StateEffects effects)
    {
        if (effects == StateEffects.None)
            return;

        if ((effects & StateEffects.Executes) != 0)
            effects = AddPreparedEffects(effects);

        if ((effects & ScopeEffects) != 0)
            _scopeVersion++;

        if ((effects & (StateEffects.Unknown | StateEffects.AnySetting)) != 0)
            MayChangeLexerRules = true;

        if ((effects & (StateEffects.TempObjects | StateEffects.Unknown)) != 0)
            session.Lease.Server!.Residue.OnTempTableUsed();

        if ((effects & StateEffects.ReadsCurrval) != 0)
            session.Lease.Sequences.OnCurrval(session, UsedSequence);

        PendingEffects |= effects;
        _unverifiedEffects |= effects & UnverifiableEffects;
    }

    /// <summary>Adds the effects of the statements that were prepared by SQL, if a text executes one.</summary>
    internal StateEffects AddPreparedEffects(StateEffects effects) =>
        (effects & StateEffects.Executes) == 0
            ? effects
            : effects
                | _sqlPreparedEffects
                | (
                    session.SqlPrepared.GetEffects(session.Reported.Rules, Schema.Effects, GetDeferredEffects)
                    & ~StateEffects.Prepares
                );

    /// <summary>Returns the effects that were not captured, and forgets them.</summary>
    internal StateEffects TakePendingEffects()
    {
        var effects = PendingEffects;
        PendingEffects = _sqlPreparedEffects = StateEffects.None;
        PendingSettings?.Clear();
        _lastBlockStep = _boundBlockStep = null;
        SqlPrepares = default;
        MayChangeLexerRules = MayHaveUsedLocalRole = _mayHaveLocalDefault = false;
        return effects;
    }

    /// <summary>Records the state that keeps the client on its server after these effects.</summary>
    internal void SetPins(StateEffects effects, StateEffects pins)
    {
        Pins = pins;
        const StateEffects inheritedEffects =
            StateEffects.Unknown | StateEffects.NotResettable | StateEffects.ChangesScope;
        _tempObjectEffects =
            (pins & StateEffects.TempObjects) == 0 ? StateEffects.None
            : (effects & (StateEffects.TempObjects | StateEffects.Unknown)) == 0 ? _tempObjectEffects
            : _tempObjectEffects | (effects & inheritedEffects);
    }

    /// <summary>Since the last call, a function may have run whose text dcp has not seen.</summary>
    internal bool TakeUnknownCallFlag()
    {
        var mayCallUnknown = _callsUnknownFunction || !Schema.HasScannedFunctionSettings;
        _callsUnknownFunction = false;
        return mayCallUnknown && (PendingEffects & StateEffects.Unknown) != 0;
    }

    /// <summary>
    /// Stops tracking the session. The server is the client's own from now on, and closed after it.
    /// </summary>
    internal void PinPermanently()
    {
        IsPinnedPermanently = true;
        Pins |= StateEffects.NotRestorable;
        _unverifiedEffects |= StateEffects.NotResettable;
    }

    /// <summary>
    /// Clears the tracking of a lease, and returns which reset the server needs before the next client.
    /// </summary>
    /// <param name="isDisconnecting">The client disconnects, so its state was not asked for and is not needed.</param>
    internal ResetAction EndLease(bool isDisconnecting)
    {
        var leavesState = isDisconnecting && (IsPinned || NeedsCapture);
        if (_usesAdvisoryLocks)
            AdvisoryLocks.Remove(session);

        _usesAdvisoryLocks = _requestsAdvisoryLock = UsedSequence = false;
        TakePendingEffects();
        OnTransactionEnded();
        var unverified = _unverifiedEffects;
        _unverifiedEffects = StateEffects.None;
        var action =
            (unverified & StateEffects.NotResettable) != 0 ? ResetAction.Close
            : leavesState || (isDisconnecting && unverified != StateEffects.None) ? ResetAction.Reset
            : unverified != StateEffects.None ? ResetAction.Deferred
            : ResetAction.None;
        if (action != ResetAction.None)
        {
            session.Counters.ServerResets++;
            CauseCost?.RecordReset();
        }

        Cause = null;
        return action;
    }

    /// <summary>Records that no transaction is open, so changes of the schema are committed or rolled back.</summary>
    internal void OnTransactionEnded()
    {
        if (_schemaChanges is not null)
            Schema.CompleteChanges(_schemaChanges);

        if (_changesSchema)
            Schema.ScheduleRefresh();

        (_schemaChanges, _lastBlockStep) = (null, null);
        _hasUnanalyzedSql = _changesSchema = false;
    }

    /// <summary>The statistics of the statement that is the reason for a probe or a reset now.</summary>
    internal StateCost? CauseCost =>
        Cause is null ? null : session.Pool!.Database.StateCosts.GetOrAdd(session.Pool.User.Name, Cause);

    /// <summary>
    /// The error for a statement that is refused; null for all others. In a failed transaction PostgreSQL's own error
    /// comes first.
    /// </summary>
    internal ErrorFields? GetRejection(ServerConnection server, in SqlAnalysis analysis)
    {
        if (mode != SessionStateMode.Refuse || server.Replies.Status == TransactionStatus.Failed)
            return null;

        var sessionState = analysis.Effects & StateEffects.AllSessionState;
        return sessionState == StateEffects.None ? null : StateMessages.CreateRejection(sessionState);
    }

    /// <summary>
    /// The effects of SQL that runs at an unknown time, so that its individual steps cannot be tracked.
    /// </summary>
    private static StateEffects GetDeferredEffects(SqlAnalysis analysis)
    {
        var changesSettings =
            (analysis.AllEffects & (StateEffects.Settings | StateEffects.Resets | StateEffects.Discards)) != 0;
        return changesSettings
            ? analysis.AllEffects | StateEffects.AnySetting | StateEffects.ChangesScope
            : analysis.AllEffects;
    }

    private void TrackAdvisoryLocks(in SqlAnalysis analysis)
    {
        // With several texts in one batch, any of them may be the one that waits.
        _requestsAdvisoryLock = analysis.HasAny(SqlTraits.WaitsForAdvisoryLock) || WaitsForLock;
        if (_usesAdvisoryLocks || (!_requestsAdvisoryLock && (analysis.AllEffects & StateEffects.AdvisoryLocks) == 0))
            return;

        _usesAdvisoryLocks = true;
        AdvisoryLocks.Add(session, this);
    }

    private void RecordSteps(in SqlAnalysis analysis, ReadOnlySpan<byte> bind, bool isBound)
    {
        PendingSettings?.OnStatement();
        _boundBlockStep = null;

        // Outside of a block, a procedure can roll back what the batch has done before it, without any error.
        if (analysis.HasAny(SqlTraits.CallsRoutine) && session.Lease.Server!.Replies.Status == TransactionStatus.Idle)
            PendingSettings?.MarkUnconfirmed();

        var effects = (analysis.Effects & ~StepEffects) | analysis.IndirectEffects | _tempObjectEffects;
        if (analysis.HasAny(SqlTraits.CalledCodeSetsLocal) || (effects & StateEffects.Unknown) != 0)
            MayHaveUsedLocalRole = _mayHaveLocalDefault = true;

        _changesSchema |=
            analysis.HasAny(SqlTraits.ChangesSchema) && analysis.Details is not { SchemaChanges.Length: > 0 };
        if (analysis.Details is { } details)
        {
            var hasPendingSettings = false;
            foreach (var step in details.Steps)
            {
                if (step.Kind == StepKind.Prepare)
                    SqlPrepares.OnPrepare(analysis);
                else if (step.Kind == StepKind.Begin && isBound && bind is [0, ..])
                    _boundBlockStep = StepKind.Begin;
                else if (step.Kind == StepKind.End || (step.Kind == StepKind.Begin && !isBound))
                    RecordBlockStep(step.Kind);
                else
                    effects |= RecordSteps(step, bind, ref hasPendingSettings);
            }

            foreach (var name in details.SettingsChangedByCode)
            {
                SqlPrepares.OnSettingChanged(name, mayBeLocal: false);
                effects |= RecordSetting(new(StepKind.Set, name));
            }

            if (hasPendingSettings && isBound)
                PendingSettings!.OnBind(isUnnamedPortal: bind is [0, ..]);

            // A statement that was prepared by SQL cannot prepare others.
            if ((analysis.Effects & StateEffects.Prepares) != 0)
                _sqlPreparedEffects |= GetDeferredEffects(analysis) & ~StateEffects.Prepares;

            var isCostlier =
                (effects & ~PendingEffects & StateEffects.Unknown) != 0
                || (PendingEffects & AlwaysCapturedEffects) == 0;
            Cause = isCostlier ? details.StateCause ?? Cause : Cause ?? details.StateCause;
            _hasUnanalyzedSql |= ReferenceEquals(details, SqlAnalysis.TooLong.Details);
            RecordSchemaChanges(details);
        }

        if (!analysis.HasAny(SqlTraits.LocallyAnswerable))
            PendingSettings?.OnOtherStatement();

        Record(effects);
    }

    private void RecordSchemaChanges(SqlDetails details)
    {
        foreach (var change in details.SchemaChanges)
            _schemaChanges = Schema.RecordChange(_schemaChanges, change);

        if (details.UnknownCallKeys.Length > 0)
            _callsUnknownFunction |= Schema.RecordUnknownCalls(details.UnknownCallKeys);
    }

    private void RecordBlockStep(StepKind kind) =>
        _lastBlockStep = _lastBlockStep == StepKind.End ? StepKind.End : kind;

    private StateEffects RecordSteps(in SessionStep step, ReadOnlySpan<byte> bind, ref bool hasPendingSettings)
    {
        if (step.Kind is StepKind.ResetAll or StepKind.DiscardAll)
        {
            hasPendingSettings = MayChangeLexerRules = true;
            SqlPrepares.OnSettingChanged(null, mayBeLocal: false);
            AddPendingSetting(new(step.Kind, IsDirect: true));

            // RESET ALL skips a setting that has its default at present, so the session's value returns at the commit.
            if (_mayHaveLocalDefault)
                PendingSettings!.MarkIncomplete();

            return StateEffects.Resets | StateEffects.ChangesScope;
        }

        if (step.Kind is not (StepKind.Set or StepKind.Reset))
            return StateEffects.None;

        var rules = session.Reported.Rules | (MayChangeLexerRules ? LexerRules.Uncertain : LexerRules.Standard);
        var name = step.Name.GetText(bind, rules);
        var isLocal = step.IsLocal.GetBoolean(bind);
        SqlPrepares.OnSettingChanged(name, mayBeLocal: isLocal != false);
        MayChangeLexerRules |=
            name is null
            || SettingNames.AreEqual(name, SettingNames.StandardStrings)
            || SettingNames.AreEqual(name, SettingNames.ClientEncoding);
        MayHaveUsedLocalRole |= isLocal != false && (name is null || ParameterValues.IsRoleSetting(name));
        _mayHaveLocalDefault |=
            isLocal != false && (step.Kind == StepKind.Reset || step.IsUncertain || step.Value.IsNull(bind));
        if (name is not null && isLocal == true)
            session.RecordSettingUse(name);

        if (isLocal == true || (name is not null && SettingNames.IsTransactionScoped(name)))
            return StateEffects.None;

        if (name is null)
            return StateEffects.Settings
                | StateEffects.AnySetting
                | StateEffects.UnknownSettingName
                | StateEffects.ChangesScope;

        if (SettingNames.AreEqual(name, "seed"))
            return StateEffects.NotObservable;

        if (SettingNames.AreEqual(name, SettingNames.Tracing) && session.Lease.Server!.Dialect.HasSessionTracing)
            return StateEffects.Settings | StateEffects.NotRestorable | StateEffects.NotResettable;

        hasPendingSettings = true;
        var isDirect = !step.IsUncertain && isLocal is not null;
        var isReset = step.Kind == StepKind.Reset || step.Value.IsNull(bind);
        if (isReset && step.Kind == StepKind.Set)
            session.StartupDefaults?.OnSilentReset(name);

        // Only the full list of settings shows whether a set_config that may not run has reset a setting.
        return RecordSetting(
                new(
                    isReset && isDirect ? StepKind.Reset : StepKind.Set,
                    SettingNames.Canonicalize(name),
                    isDirect ? step.Value.GetText(bind, rules) : null,
                    isDirect
                )
            ) | (isReset && !isDirect && !SettingNames.IsUnlisted(name) ? StateEffects.AnySetting : StateEffects.None);
    }

    private StateEffects RecordSetting(in PendingSettings.Entry entry)
    {
        var name = entry.Name!;
        AddPendingSetting(entry);
        session.RecordSettingUse(name);
        MayChangeLexerRules |=
            SettingNames.AreEqual(name, SettingNames.StandardStrings)
            || SettingNames.AreEqual(name, SettingNames.ClientEncoding);
        return (entry.Kind == StepKind.Set ? StateEffects.Settings : StateEffects.Resets)
            | (SettingNames.AffectsScope(name) ? StateEffects.ChangesScope : StateEffects.None)
            | (
                Schema.CustomSettings.TryAdd(name)
                    ? StateEffects.None
                    : StateEffects.UnknownSettingName | StateEffects.AnySetting
            );
    }

    private void AddPendingSetting(in PendingSettings.Entry entry)
    {
        var replies = session.Lease.Server!.Replies;
        var isInBlock =
            _lastBlockStep != StepKind.End
            && !replies.HasEarlierBatch
            && (_lastBlockStep == StepKind.Begin || replies.Status != TransactionStatus.Idle);
        (PendingSettings ??= new PendingSettings()).Add(entry, isInBlock);

        // The error that makes the server skip this statement has already been received.
        if (replies.IsIgnoringRequests)
            PendingSettings.MarkUnconfirmed();
    }
}
