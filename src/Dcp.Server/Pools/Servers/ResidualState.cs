namespace Dcp.Server.Pools;

/// <summary>The state that earlier clients may have left on a server, and that no query shows.</summary>
internal struct ResidualState
{
    /// <summary>The value of <see cref="SequenceOwnerId"/> after several clients, or unknown ones.</summary>
    private const long SeveralClientsId = -1;

    /// <summary>The login and the id of the last client that has run a request here; null before the first.</summary>
    private string? _lastLogin;
    private long _lastClientId;

    /// <inheritdoc cref="ServerStamp.CodeVersion"/>
    internal int CodeVersion { get; private set; }

    /// <summary>The state that has to be removed before the next client's request.</summary>
    internal DirtyState Dirty { get; private set; }

    /// <summary>
    /// The id of the only client that may have advanced a sequence since the last DISCARD SEQUENCES; 0 for none,
    /// negative for several.
    /// </summary>
    internal long SequenceOwnerId { get; private set; }

    /// <summary>Not only a function's volatility says that the session may have sequence values.</summary>
    internal bool HasRunWritingCode { get; set; }

    /// <summary>
    /// All sequence values of the session, to recognize new ones without a discard. Null if they are unknown, or if the
    /// database has no cached sequence.
    /// </summary>
    internal SequenceReading? KnownSequences { get; set; }

    /// <summary>A client may remember the server's process id as its own.</summary>
    internal bool HasToldPid { get; set; }

    /// <summary>A probe has found a temporary schema, which the session keeps even if it is empty.</summary>
    internal bool HasTempSchema { get; set; }

    /// <summary>A cached plan may contain a value of the last client's session.</summary>
    internal bool HasSessionInPlans { get; private set; }

    /// <summary>The settings with which cached plans have read dates and times; null if they have none.</summary>
    internal ParameterValues? PlanSettings { get; private set; }

    /// <summary>Some of those plans are from before the present lease.</summary>
    internal bool HasEarlierTimePlans { get; set; }

    /// <summary>Stored code or a foreign key may have a cached plan.</summary>
    internal bool HasStoredPlans { get; private set; }

    /// <summary>The enable_* settings of those plans; null for the defaults, and empty if they differ.</summary>
    internal string? PlannerKey { get; private set; }

    internal readonly bool NeedsPlanDiscard => HasSessionInPlans || (Dirty & DirtyState.Plans) != 0;

    /// <summary>An extension may have state that a reset does not remove.</summary>
    internal bool MayHaveExtensionState { get; set; }

    /// <summary>
    /// Records the login of the next client. Clients of different logins may be hostile to each other, so a server that
    /// passes between them is always reset, whatever their statements said.
    /// </summary>
    /// <param name="resetsBetweenClients">Resets between any two clients, even of one login
    /// (server_clean_always).</param>
    internal void OnNextClient(string login, long clientId, bool resetsBetweenClients)
    {
        var isOtherLogin = _lastLogin != login;
        if (_lastLogin is not null && (isOtherLogin || (resetsBetweenClients && _lastClientId != clientId)))
            Dirty = DirtyState.All;
        else if (HasSessionInPlans)
            Dirty |= DirtyState.Plans;

        _lastClientId = clientId;
        if (isOtherLogin)
            _lastLogin = login;
    }

    /// <summary>Marks what changed code has outdated, while no client holds the server.</summary>
    internal void OnCatalogChanges(SchemaCache schema)
    {
        if (schema.ChangeCount != CodeVersion)
            Apply(schema.Stamp);
    }

    /// <summary>Records that the server comes from another process, where any client may have used it.</summary>
    /// <param name="isShared">Clients of different logins share it.</param>
    internal void OnTakenOver(bool isShared) => _lastLogin = isShared ? "" : null;

    internal void MarkDirty(DirtyState state) => Dirty |= state;

    /// <summary>Records that the statements that remove <see cref="Dirty"/> have been sent.</summary>
    internal void OnReset()
    {
        if (NeedsPlanDiscard)
            (PlanSettings, HasEarlierTimePlans, HasStoredPlans, PlannerKey) = (null, false, false, null);
        (Dirty, HasSessionInPlans) = (DirtyState.None, false);
    }

    internal void OnStoredPlansUsed(string? plannerKey)
    {
        if (PlannerKey != plannerKey)
            PlannerKey = HasStoredPlans ? "" : plannerKey;
        HasStoredPlans = true;
    }

    internal void OnStoredPlansDiscarded() => (HasStoredPlans, HasEarlierTimePlans, PlannerKey) = (false, false, null);

    internal void OnSessionInPlans() => HasSessionInPlans = true;

    internal void OnTimeInPlans(ParameterValues settings) => PlanSettings ??= settings;

    /// <param name="hasCurrentValues">The client has neither written elsewhere nor discarded its values since.</param>
    internal void OnSequenceUsed(long clientId, bool hasCurrentValues) =>
        SequenceOwnerId =
            SequenceOwnerId == 0 || (SequenceOwnerId == clientId && hasCurrentValues) ? clientId : SeveralClientsId;

    internal void OnSequencesDiscarded() =>
        (SequenceOwnerId, KnownSequences, HasRunWritingCode, Dirty) = (0, null, false, Dirty & ~DirtyState.Sequences);

    /// <summary>No client may read the session's sequence values any more.</summary>
    internal void DisownSequences() =>
        (SequenceOwnerId, KnownSequences, HasRunWritingCode) = (SeveralClientsId, null, true);

    private void Apply(DatabaseStamp stamp)
    {
        var verdict = _lastLogin is null ? Verdict.Reuse : stamp.Judge(new(CodeVersion));
        CodeVersion = stamp.CodeVersion;
        if (verdict != Verdict.Reuse)
            Dirty |= DirtyState.Settings | DirtyState.Role | (verdict == Verdict.ResetWithPlans ? DirtyState.Plans : 0);
    }
}
