using Dcp.Server.Config;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// The changes that a client whose server changes may have made to its session, from the facts of its statements. At
/// the end of the transaction <see cref="StateQuery"/> settles which state has to follow the client. When the lease
/// ends in doubt, the server is cleaned. One for each client; harmless statements need no memory.
/// </summary>
internal sealed class StateWatch(ClientSession session, TransactionState mode)
{
    private const StateEffects AlwaysSettled =
        StateEffects.Leaves
        | StateEffects.Resets
        | StateEffects.Discards
        | StateEffects.Unknown
        | StateEffects.AnySetting;

    /// <summary>Effects that the server's answer may not show completely.</summary>
    private const StateEffects Doubtful =
        StateEffects.Unknown | StateEffects.HiddenName | StateEffects.Unsure | StateEffects.Lasts;

    /// <summary>Effects after which a name in a text may mean another table, because search_path may differ.</summary>
    private const StateEffects Renames = StateEffects.Discards | StateEffects.Unknown | StateEffects.Rescopes;

    /// <summary>The effects that a text's steps show more exactly, with the values of its parameters.</summary>
    private const StateEffects OfSteps = StateEffects.Settings | StateEffects.Resets | StateEffects.HiddenName;

    private long _renamings;
    private StateEffects _doubt;

    /// <summary>
    /// The effects of the texts that were prepared by SQL in this lease, and by a Parse that is not followed.
    /// </summary>
    private StateEffects _prepared;
    private StateEffects _unfollowed;

    /// <summary>The effects that the client's temporary objects may give to any of its statements.</summary>
    private StateEffects _ofTemporary;

    private SchemaChanges? _changes;
    private bool _hasUnread;
    private bool _callsNew;
    private bool _changesSchema;

    /// <summary>The last of the lease's steps that begin or end a transaction.</summary>
    private StepKind? _block;

    /// <summary>The same for a portal that is bound, and not executed yet.</summary>
    private StepKind? _boundBlock;
    private bool _usesLocks;
    private bool _asksForLock;

    internal TransactionState Mode => mode;

    /// <summary>The PREPARE statements that are not settled yet.</summary>
    internal PrepareWatch Prepares;

    /// <summary>The settings that keep the client on its server, because dcp may not be allowed to set them.</summary>
    internal string[] Unrestorable { get; set; } = [];

    /// <summary>The present lease may have taken a value from a sequence.</summary>
    internal bool HasDrawn { get; private set; }

    /// <summary>The effects of the present lease that are not settled yet.</summary>
    internal StateEffects Seen { get; private set; }

    /// <summary>The changes of settings among them; null before the client's first.</summary>
    internal SettingLedger? Ledger { get; private set; }

    /// <summary>The most expensive statement of the lease, and the reason.</summary>
    internal Cause? Cause { get; private set; }

    /// <summary>A statement that is not settled yet may have changed the rules for reading texts.</summary>
    internal bool MayChangeRules { get; private set; }

    /// <summary>
    /// The database has refused a question about this session, so the client keeps its server for good.
    /// </summary>
    internal bool IsBlind { get; private set; }

    /// <summary>
    /// A number for the session's latest change that may alter the meaning of names, while it is not settled; 0 if the
    /// known settings are correct.
    /// </summary>
    internal long ScopeChange => (Seen & Renames) == StateEffects.None ? 0 : _renamings;

    /// <summary>The effects that keep the client on its server.</summary>
    internal StateEffects Pins { get; set; }

    internal bool IsPinned => Pins != StateEffects.None || session.UsedStatements is { IsOnlyAtServer: true };

    /// <summary>The server has not answered a text that may wait for an advisory lock. Any thread.</summary>
    internal bool WaitsForLock => _asksForLock && session.Lease.Server is { Replies.IsBusy: true };

    /// <summary>The state has to be settled before another client gets the server, or this client continues.</summary>
    internal bool MustLook => Seen != StateEffects.None && (Seen & Settled) != StateEffects.None && !IsBlind;

    private KnownEffects Known => session.Pool!.Database.Effects;

    private StateEffects Settled =>
        AlwaysSettled
        | (
            session.Prepared.Count > 0 || session.Lease.Server is { Prepared.Count: > 0 }
                ? StateEffects.Deallocates
                : StateEffects.None
        )
        | (session.Channels.IsEmpty ? StateEffects.None : StateEffects.Unlistens)
        | (IsPinned ? StateEffects.Ends | StateEffects.Unlistens : StateEffects.None);

    /// <summary>
    /// Notes the settings that a client has from the beginning. If the server cannot be asked for one, the client keeps
    /// its server.
    /// </summary>
    internal static void Brought(ClientSession session)
    {
        foreach (var (name, _) in session.Overrides.Items)
        {
            if (!session.Pool!.Database.Effects.Custom.Add(name) && session.FollowedState is { } state)
                state.Pins |= StateEffects.HiddenName;

            // Its default has to be known before a RESET, because it cannot be queried within a transaction.
            if (SettingNames.IsUnlisted(name) && session.KnowsState)
                session.DefinedNames |= session.Pool.Database.Effects.Custom.BitOf(name);
        }
    }

    /// <summary>Notes a statement that is sent to the server.</summary>
    /// <param name="bind">The body of its Bind; empty for a Query, or if it has not arrived whole.</param>
    /// <param name="isBound">The statement only runs if an Execute follows.</param>
    internal void Ran(in TextFacts facts, ReadOnlySpan<byte> bind = default, bool isBound = false)
    {
        session.Lease.Commit.Add(facts, session.Lease.Server!.Replies);
        if (facts.Has(TextTraits.Draws))
        {
            HasDrawn = true;
            session.Lease.Sequences.Writes(session, session.Lease.Server!);
        }

        if (_asksForLock || facts.Has(TextTraits.Advisory))
            Locks(facts);

        if (facts.Details is not null || (facts.All | _ofTemporary | Seen) != 0 || facts.Has(TextTraits.ChangesSchema))
            Note(facts, bind, isBound);
    }

    /// <summary>Notes a statement that may or may not run, and whose parameters are unknown.</summary>
    internal void MayRun(in TextFacts facts)
    {
        var hasSteps = facts.Steps.Length > 0;
        Ran(facts);
        if (hasSteps)
            Ledger?.Doubt();
    }

    /// <summary>Notes an Execute.</summary>
    internal void Executed(bool isUnnamed)
    {
        Ledger?.Executed(isUnnamed);
        if (_boundBlock is { } kind && isUnnamed)
            Steer(kind);

        _boundBlock = null;
    }

    /// <summary>Notes a Parse whose statement is not followed. Any Execute may run any of them from then on.</summary>
    internal void NoteUnfollowed(in TextFacts facts)
    {
        _unfollowed |= Lasting(facts);
        if (facts.Details is { } details)
            NoteSchema(details);
    }

    /// <inheritdoc cref="NoteUnfollowed"/>
    internal void RunUnfollowed() => Ran(_unfollowed);

    /// <summary>Notes changes that the server has reported.</summary>
    internal void Heard(RelayEvents news)
    {
        Ledger?.Heard(news);

        if ((news & (RelayEvents.Failed | RelayEvents.RolledBack)) != 0)
            Prepares.RollsBack();

        if ((news & RelayEvents.Loaded) != 0)
            Ran(StateEffects.Unknown | StateEffects.Keeps | StateEffects.Lasts);

        // A RESET has run that no text has shown.
        if ((news & RelayEvents.Reset) != 0 && (Seen & StateEffects.Resets) == 0)
            Ran(StateEffects.AnySetting);

        if ((news & RelayEvents.Discarded) != 0)
        {
            Seen |= StateEffects.Discards;
            Pins &= ~StateEffects.HiddenName;
        }

        if ((news & RelayEvents.ChangedSchema) != 0 && _hasUnread)
            _changes = Known.Touch(_changes, new SchemaChange([NameKey.Everything], StateEffects.Unknown, false));
    }

    /// <summary>Notes effects that no step describes.</summary>
    internal void Ran(StateEffects effects)
    {
        if (effects == StateEffects.None)
            return;

        if ((effects & StateEffects.Executes) != 0)
            effects = WithPrepared(effects);

        if ((effects & Renames) != 0)
            _renamings++;

        if ((effects & (StateEffects.Unknown | StateEffects.AnySetting)) != 0)
            MayChangeRules = true;

        if ((effects & (StateEffects.Temporary | StateEffects.Unknown)) != 0)
            session.Lease.Server!.HasUsedTemporary = true;

        if ((effects & StateEffects.Recalls) != 0)
            session.Lease.Sequences.Reads(session, HasDrawn);

        Seen |= effects;
        _doubt |= effects & Doubtful;
    }

    /// <summary>Adds the effects of the statements that were prepared by SQL, if a text executes one.</summary>
    internal StateEffects WithPrepared(StateEffects effects) =>
        (effects & StateEffects.Executes) == 0
            ? effects
            : effects
                | _prepared
                | (session.Prepared.EffectsFor(session.Reported.Rules, Known.Names, Lasting) & ~StateEffects.Prepares);

    /// <summary>Returns the effects that were not settled, and forgets them.</summary>
    internal StateEffects TakeSeen()
    {
        var seen = Seen;
        Seen = _prepared = StateEffects.None;
        Ledger?.Clear();
        _block = _boundBlock = null;
        Prepares = default;
        MayChangeRules = false;
        return seen;
    }

    /// <summary>Notes the state that keeps the client on its server after these effects.</summary>
    internal void Settle(StateEffects seen, StateEffects pins)
    {
        Pins = pins;
        const StateEffects passed = StateEffects.Unknown | StateEffects.Lasts | StateEffects.Rescopes;
        _ofTemporary =
            (pins & StateEffects.Temporary) == 0 ? StateEffects.None
            : (seen & (StateEffects.Temporary | StateEffects.Unknown)) == 0 ? _ofTemporary
            : _ofTemporary | (seen & passed);
    }

    /// <summary>Since the last call, a function may have run whose text dcp has not seen.</summary>
    internal bool TakeUnseenCall()
    {
        var result = _callsNew || !Known.KnowsSettings;
        _callsNew = false;
        return result && (Seen & StateEffects.Unknown) != 0;
    }

    /// <summary>
    /// Gives up following the session. The server is the client's own from now on, and closed after it.
    /// </summary>
    internal void GoBlind()
    {
        IsBlind = true;
        Pins |= StateEffects.Keeps;
        _doubt |= StateEffects.Lasts;
    }

    /// <summary>Ends the notes of a lease, and says which cleaning the server needs before the next client.</summary>
    /// <param name="isLeaving">The client disconnects, so its state was not asked for and is not needed.</param>
    internal CleaningNeed EndLease(bool isLeaving)
    {
        var isLeft = isLeaving && (IsPinned || MustLook);
        if (_usesLocks)
            AdvisoryLocks.Remove(session);

        _usesLocks = _asksForLock = HasDrawn = false;
        TakeSeen();
        TransactionOver();
        var doubt = _doubt;
        _doubt = StateEffects.None;
        var need =
            (doubt & StateEffects.Lasts) != 0 ? CleaningNeed.Close
            : isLeft || (isLeaving && doubt != StateEffects.None) ? CleaningNeed.Clean
            : doubt != StateEffects.None ? CleaningNeed.Later
            : CleaningNeed.None;
        if (need != CleaningNeed.None)
        {
            session.Counters.Cleanings++;
            Cost?.Cleaned();
        }

        Cause = null;
        return need;
    }

    /// <summary>Notes that no transaction is open, so changes of the schema are committed or rolled back.</summary>
    internal void TransactionOver()
    {
        if (_changes is not null)
            Known.Done(_changes);

        if (_changesSchema)
            Known.LookSoon();

        (_changes, _block) = (null, null);
        _hasUnread = _changesSchema = false;
    }

    /// <summary>The figures of the statement that is the reason for a question or a cleaning now.</summary>
    internal StateCost? Cost =>
        Cause is null ? null : session.Pool!.Database.StateCosts.Of(session.Pool.User.Name, Cause);

    /// <summary>
    /// The error for a statement that is refused; null for all others. In a failed transaction PostgreSQL's own error
    /// comes first.
    /// </summary>
    internal ErrorFields? RefusalOf(ServerConnection server, in TextFacts facts)
    {
        if (mode != TransactionState.Refuse || server.Replies.Status == TransactionStatus.Failed)
            return null;

        var leaves = facts.Effects & StateEffects.Leaves;
        return leaves == StateEffects.None ? null : StateRefusal.Of(leaves);
    }

    /// <summary>The effects of a text that runs at an unknown time, so that its steps are of no use.</summary>
    private static StateEffects Lasting(TextFacts facts)
    {
        var sets = (facts.All & (StateEffects.Settings | StateEffects.Resets | StateEffects.Discards)) != 0;
        return sets ? facts.All | StateEffects.AnySetting | StateEffects.Rescopes : facts.All;
    }

    private void Locks(in TextFacts facts)
    {
        // With several texts in one batch, any of them may be the one that waits.
        _asksForLock = facts.Has(TextTraits.WaitsForLock) || WaitsForLock;
        if (_usesLocks || (!_asksForLock && (facts.All & StateEffects.Locks) == 0))
            return;

        _usesLocks = true;
        AdvisoryLocks.Add(session, this);
    }

    private void Note(in TextFacts facts, ReadOnlySpan<byte> bind, bool isBound)
    {
        Ledger?.Next();
        _boundBlock = null;

        // Outside of a block, a procedure can roll back what the batch has done before it, without any error.
        if (facts.Has(TextTraits.Routine) && session.Lease.Server!.Replies.Status == TransactionStatus.Idle)
            Ledger?.Unconfirm();

        var effects = (facts.Effects & ~OfSteps) | facts.Indirect | _ofTemporary;
        _changesSchema |= facts.Has(TextTraits.ChangesSchema) && facts.Details is not { Changes.Length: > 0 };
        if (facts.Details is { } details)
        {
            var hasEntries = false;
            foreach (var step in details.Steps)
            {
                if (step.Kind == StepKind.Prepare)
                    Prepares.Prepares(facts);
                else if (step.Kind == StepKind.Begin && isBound && bind is [0, ..])
                    _boundBlock = StepKind.Begin;
                else if (step.Kind == StepKind.End || (step.Kind == StepKind.Begin && !isBound))
                    Steer(step.Kind);
                else
                    effects |= Note(step, bind, ref hasEntries);
            }

            foreach (var name in details.Settings)
            {
                Prepares.Changes(name, mayBeLocal: false);
                effects |= NoteSetting(new(StepKind.Set, name));
            }

            if (hasEntries && isBound)
                Ledger!.Bound(isUnnamed: bind is [0, ..]);

            // A statement that was prepared by SQL cannot prepare others.
            if ((facts.Effects & StateEffects.Prepares) != 0)
                _prepared |= Lasting(facts) & ~StateEffects.Prepares;

            var isWorse = (effects & ~Seen & StateEffects.Unknown) != 0 || (Seen & AlwaysSettled) == 0;
            Cause = isWorse ? details.Cause ?? Cause : Cause ?? details.Cause;
            _hasUnread |= ReferenceEquals(details, TextFacts.Unread.Details);
            NoteSchema(details);
        }

        Ran(effects);
    }

    private void NoteSchema(TextDetails details)
    {
        foreach (var change in details.Changes)
            _changes = Known.Touch(_changes, change);

        if (details.Unknown.Length > 0)
            _callsNew |= Known.Missed(details.Unknown);
    }

    private void Steer(StepKind kind) => _block = _block == StepKind.End ? StepKind.End : kind;

    private StateEffects Note(in SessionStep step, ReadOnlySpan<byte> bind, ref bool hasEntries)
    {
        if (step.Kind is StepKind.ResetAll or StepKind.DiscardAll)
        {
            hasEntries = MayChangeRules = true;
            Prepares.Changes(null, mayBeLocal: false);
            Enter(new(step.Kind, IsDirect: true));
            return StateEffects.Resets | StateEffects.Rescopes;
        }

        if (step.Kind is not (StepKind.Set or StepKind.Reset))
            return StateEffects.None;

        var rules = session.Reported.Rules | (MayChangeRules ? SqlRules.Unsure : SqlRules.Standard);
        var name = step.Name.TextIn(bind, rules);
        var isLocal = step.IsLocal.TruthIn(bind);
        Prepares.Changes(name, mayBeLocal: isLocal != false);
        MayChangeRules |=
            name is null || SettingNames.Is(name, SettingNames.Strings) || SettingNames.Is(name, SettingNames.Encoding);
        if (name is not null && isLocal == true)
            session.Uses(name);

        if (isLocal == true || (name is not null && SettingNames.IsOfTransaction(name)))
            return StateEffects.None;

        if (name is null)
            return StateEffects.Settings | StateEffects.AnySetting | StateEffects.HiddenName | StateEffects.Rescopes;

        if (SettingNames.Is(name, "seed"))
            return StateEffects.Unsure;

        if (SettingNames.Is(name, SettingNames.Tracing) && session.Lease.Server!.Dialect.HasSessionTracing)
            return StateEffects.Settings | StateEffects.Keeps | StateEffects.Lasts;

        hasEntries = true;
        var isDirect = !step.IsUncertain && isLocal is not null;
        var resets = step.Kind == StepKind.Reset || step.Value.IsNullIn(bind);
        if (resets && step.Kind == StepKind.Set)
            session.StartupValues?.ResetsSilently(name);

        // Only a list shows whether a set_config that may not run has reset a setting.
        return NoteSetting(
                new(
                    resets && isDirect ? StepKind.Reset : StepKind.Set,
                    SettingNames.Present(name),
                    isDirect ? step.Value.TextIn(bind, rules) : null,
                    isDirect
                )
            ) | (resets && !isDirect && !SettingNames.IsUnlisted(name) ? StateEffects.AnySetting : StateEffects.None);
    }

    private StateEffects NoteSetting(in SettingLedger.Entry entry)
    {
        var name = entry.Name!;
        Enter(entry);
        session.Uses(name);
        MayChangeRules |= SettingNames.Is(name, SettingNames.Strings) || SettingNames.Is(name, SettingNames.Encoding);
        return (entry.Kind == StepKind.Set ? StateEffects.Settings : StateEffects.Resets)
            | (SettingNames.Rescopes(name) ? StateEffects.Rescopes : StateEffects.None)
            | (Known.Custom.Add(name) ? StateEffects.None : StateEffects.HiddenName | StateEffects.AnySetting);
    }

    private void Enter(in SettingLedger.Entry entry)
    {
        var replies = session.Lease.Server!.Replies;
        var isInBlock =
            _block != StepKind.End
            && !replies.HasEarlier
            && (_block == StepKind.Begin || replies.Status != TransactionStatus.Idle);
        (Ledger ??= new SettingLedger()).Add(entry, isInBlock);

        // The error that makes the server skip this statement has already been heard.
        if (replies.IsIgnoring)
            Ledger.Unconfirm();
    }
}
