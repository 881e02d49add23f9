using Dcp.Server.Config;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Server.Statements;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// The changes that a client whose server changes may have made to its session. This type only notes possible changes.
/// At the end of the transaction <see cref="StateQuery"/> asks the server which state has to follow the client. When
/// the lease ends in doubt, <see cref="Cleaning"/> removes the rest. One for each client; ordinary statements need only
/// a text search and no memory.
/// </summary>
internal sealed class StateWatch(ClientSession session, TransactionState mode)
{
    private const StateEffects AlwaysAsked =
        StateEffects.Leaves | StateEffects.Resets | StateEffects.Discards | StateEffects.Unknown | StateEffects.Calls;

    /// <summary>Effects that the server's answer may not show completely.</summary>
    private const StateEffects Doubtful =
        StateEffects.Unknown
        | StateEffects.HiddenName
        | StateEffects.Calls
        | StateEffects.Unsure
        | StateEffects.Lasts
        | StateEffects.Executes;

    /// <summary>
    /// Effects after which a name in a text may mean another table, because search_path may have changed.
    /// </summary>
    private const StateEffects Renames =
        StateEffects.Settings
        | StateEffects.Resets
        | StateEffects.Discards
        | StateEffects.Unknown
        | StateEffects.Calls
        | StateEffects.Executes
        | StateEffects.Rescopes;

    private long _renamings;
    private SoleSetting? _sole;
    private bool _hasSucceeded;
    private bool _isMixed;
    private StateEffects _prepared;
    private StateEffects _unfollowed;
    private StateEffects _doubt;
    private bool _hasChangedSchema;
    private bool _hasMadeFunction;
    private bool _usesLocks;
    private bool _asksForLock;

    internal TransactionState Mode => mode;

    /// <summary>The present lease may have taken a value from a sequence.</summary>
    internal bool HasDrawn { get; private set; }

    /// <summary>The effects of the present lease that the server was not asked about yet.</summary>
    internal StateEffects Seen { get; private set; }

    /// <summary>
    /// A number for the session's latest change that may alter the meaning of names, while the server was not asked
    /// about it; 0 if the known settings are correct.
    /// </summary>
    internal long ScopeChange => (Seen & Renames) == StateEffects.None ? 0 : _renamings;

    /// <summary>The effects that keep the client on its server.</summary>
    internal StateEffects Pins { get; set; }

    internal bool IsPinned => Pins != StateEffects.None || session.UsedStatements is { IsOnlyAtServer: true };

    /// <summary>The server has not answered a text that names an advisory lock function. Any thread.</summary>
    internal bool WaitsForLock => _asksForLock && session.Lease.Server is { Replies.IsBusy: true };

    /// <summary>The server has to be asked before another client gets it, or before this client continues.</summary>
    internal bool MustLook => Seen != StateEffects.None && (Seen & Asked) != StateEffects.None;

    /// <summary>
    /// The single successful SET, RESET or DISCARD ALL since the last question to the server; null if there was
    /// anything else.
    /// </summary>
    internal SoleSetting? Sole =>
        _hasSucceeded
        && !_isMixed
        && mode == TransactionState.Follow
        && (Pins & StateEffects.HiddenName) == 0
        && (Seen & ~Known) == 0
            ? _sole
            : null;

    private StateEffects Known =>
        StateEffects.Settings
        | StateEffects.Resets
        | StateEffects.Unsure
        | (_sole is { Discards: true } ? StateEffects.Discards : StateEffects.None);

    private StateEffects Asked =>
        AlwaysAsked
        | (
            session.Prepared.Count > 0 || session.Lease.Server is { Prepared.Count: > 0 }
                ? StateEffects.Deallocates
                : StateEffects.None
        )
        | (session.Channels.IsEmpty ? StateEffects.None : StateEffects.Unlistens)
        | (IsPinned ? StateEffects.Ends | StateEffects.Unlistens : StateEffects.None);

    /// <summary>
    /// Notes a setting that a client has from the beginning. If the server cannot be asked for it, the client keeps its
    /// server.
    /// </summary>
    internal static void Brought(ClientSession session, string setting)
    {
        if (!session.Host.CustomNames.Add(setting) && session.FollowedState is { } state)
            state.Pins |= StateEffects.HiddenName;
    }

    /// <summary>Notes the effects of a query that is sent to the server.</summary>
    /// <param name="isPlain">As <see cref="StateScan.IsPlain"/>.</param>
    internal void See(ReadOnlySpan<byte> sql, bool isPlain)
    {
        if (isPlain)
        {
            SeePlain(sql, calls: true);
            return;
        }

        var effects = EffectsOf(sql, whole: true);
        Draws(true);
        Locks(StateScan.NamesAdvisoryLock(sql));
        var sole = SoleOf(effects, sql);
        Ran(sole is null ? effects | Named(sql, isPlain: false) : effects, sole);
    }

    /// <summary>Notes a plain query that is sent to the server.</summary>
    /// <param name="calls">It may call functions.</param>
    internal void SeePlain(ReadOnlySpan<byte> sql, bool calls)
    {
        Draws(StateScan.MayDraw(sql, calls));
        Locks(calls && StateScan.NamesAdvisoryLock(sql));
        Ran(Named(sql, isPlain: true));
    }

    /// <summary>Notes a query that is too long to be read.</summary>
    internal void NoteUnread() => Ran(StateEffects.Unknown);

    /// <summary>The single setting that a text changes, if it is the only statement of its transaction.</summary>
    internal SoleSetting? SoleOf(StateEffects effects, ReadOnlySpan<byte> sql) =>
        effects is StateEffects.Settings or StateEffects.Resets or StateEffects.Discards
        && session.Lease.Server is { Replies.IsInSync: true }
            ? SoleSetting.Of(sql)
            : null;

    /// <summary>
    /// Notes a Parse whose statement is not followed. <see cref="RunUnfollowed"/> notes an Execute, which may run any
    /// of them.
    /// </summary>
    internal void NoteUnfollowed(ReadOnlySpan<byte> body)
    {
        var sql = body[(body.IndexOf((byte)0) + 1)..];
        _unfollowed |= EffectsOf(sql, !body.IsEmpty) | Named(sql, isPlain: false);
    }

    /// <inheritdoc cref="NoteUnfollowed"/>
    internal void RunUnfollowed() => Ran(_unfollowed);

    /// <summary>Notes changes that the server has reported.</summary>
    internal void Heard(RelayEvents news)
    {
        if ((news & RelayEvents.Reported) != 0)
        {
            // A setting has changed, by whatever means.
            Seen |= StateEffects.Settings;
            if (_sole is { Name: { } name } && session.Lease.Server?.IsReported(name) != true)
                _isMixed = true;
        }

        if ((news & RelayEvents.Discarded) != 0)
        {
            Seen |= StateEffects.Discards;
            Pins &= ~StateEffects.HiddenName;
        }

        if ((news & RelayEvents.ChangedSchema) != 0)
        {
            // The database may call a new function by itself, through an event trigger.
            _doubt |= StateEffects.Unsure;
            _hasChangedSchema = true;
            _hasMadeFunction |= (news & RelayEvents.MadeFunction) != 0;
            session.Pool!.Database.Effects.SchemaChanged(_hasMadeFunction);
        }

        if (_sole is null)
            return;
        _hasSucceeded |= (news & (RelayEvents.Set | RelayEvents.Reset | RelayEvents.Discarded)) != 0;
        _isMixed |= (news & RelayEvents.Failed) != 0;
    }

    internal StateEffects EffectsOf(ReadOnlySpan<byte> sql, bool whole)
    {
        if (!whole)
            return StateEffects.Unknown;
        return StateScan.IsPlain(sql) ? StateEffects.None : StateScan.Of(sql, HasBackslashes, session.Host.CustomNames);
    }

    /// <summary>The effects of the names in a text, such as functions.</summary>
    internal StateEffects Named(ReadOnlySpan<byte> sql, bool isPlain)
    {
        var known = session.Pool!.Database.Effects;
        var doubt = known.Doubt;
        var names = known.Names;
        return names.IsEmpty || (isPlain && names.OnlyCalls) ? doubt : doubt | names.EffectsOf(sql, isPlain);
    }

    /// <summary>Notes whether a text for the server names an advisory lock function.</summary>
    internal void Locks(bool isLock)
    {
        // With several texts in one batch, any of them may be the one that waits.
        _asksForLock = isLock || WaitsForLock;
        if (!isLock || _usesLocks)
            return;
        _usesLocks = true;
        AdvisoryLocks.Add(session, this);
    }

    /// <summary>Notes whether a statement may take a value from a sequence.</summary>
    internal void Draws(bool mayDraw) => HasDrawn |= mayDraw;

    /// <summary>Notes the Bind of a prepared statement.</summary>
    internal void Ran(Statement statement)
    {
        var known = session.Pool!.Database.Effects;
        var effects = statement.EffectsFor(session.Host.CustomNames);
        if (effects != StateEffects.None && HasBackslashes)
            effects = StateEffects.Unknown;
        Draws(statement.MayDraw);
        Ran(effects | known.Doubt | statement.NamedFor(known.Names));
    }

    internal void Ran(StateEffects effects, SoleSetting? sole = null)
    {
        _isMixed |= _sole is not null || (sole is not null && Seen != StateEffects.None);
        _sole ??= sole;
        HasDrawn |= (effects & StateEffects.Draws) != 0;
        if (effects == StateEffects.None)
            return;
        // A statement that was prepared by SQL cannot prepare others.
        if ((effects & StateEffects.Prepares) != 0)
            _prepared |= effects & ~StateEffects.Prepares;
        effects = WithPrepared(effects);
        if ((effects & Renames) != 0)
            _renamings++;
        Seen |= effects;
        _doubt |= effects & Doubtful;
    }

    /// <summary>Adds the effects of the statements that were prepared by SQL, if a text executes one.</summary>
    internal StateEffects WithPrepared(StateEffects effects) =>
        (effects & StateEffects.Executes) != 0 ? effects | _prepared : effects;

    internal StateEffects TakeSeen()
    {
        var seen = Seen;
        Seen = StateEffects.None;
        _sole = null;
        _hasSucceeded = _isMixed = false;
        return seen;
    }

    /// <summary>Ends the notes of a lease, and says which cleaning the server needs before the next client.</summary>
    /// <param name="isLeaving">The client disconnects, so its state was not asked for and is not needed.</param>
    internal CleaningNeed EndLease(bool isLeaving)
    {
        var isLeft = isLeaving && (IsPinned || MustLook);
        if (_usesLocks)
            AdvisoryLocks.Remove(session);
        _usesLocks = _asksForLock = false;
        TakeSeen();
        var doubt = _doubt;
        _doubt = StateEffects.None;
        if (_hasChangedSchema)
            session.Pool!.Database.Effects.SchemaChanged(_hasMadeFunction);
        _hasChangedSchema = _hasMadeFunction = HasDrawn = false;
        if ((doubt & StateEffects.Lasts) != 0)
            return CleaningNeed.Close;
        return isLeft || doubt != StateEffects.None ? CleaningNeed.Clean : CleaningNeed.None;
    }

    /// <summary>
    /// The error for a statement that is refused; null for all others. In a failed transaction PostgreSQL's own error
    /// comes first.
    /// </summary>
    internal ErrorFields? RefusalOf(ServerConnection server, ReadOnlySpan<byte> sql)
    {
        if (mode != TransactionState.Refuse || server.Replies.Status == TransactionStatus.Failed)
            return null;
        var leaves = EffectsOf(sql, whole: true) & StateEffects.Leaves;
        return leaves == StateEffects.None ? null : StateRefusal.Of(leaves);
    }

    private bool HasBackslashes => session.Parameters["standard_conforming_strings"] is "off";
}
