using Dcp.Server.Config;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Server.Telemetry;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// The parameters of a client's startup packet. On a connection of its own they would be the session's defaults, which
/// RESET, SET TO DEFAULT and DISCARD ALL restore. dcp's servers were started without them. So dcp sets them again after
/// a RESET, before the client learns that its request is complete, and does not report any other value meanwhile.
/// Settings of connect_query count as startup parameters too.
/// </summary>
/// <param name="values">The client's overrides at the end of its login.</param>
/// <param name="canQueryServer">The server can be asked which parameters it has lost. Otherwise every parameter that it
/// may have lost is set again.</param>
internal sealed class StartupDefaults(ParameterValues values, bool canQueryServer)
{
    /// <summary>The effect of the present request if it changes a single setting.</summary>
    private SessionStep? _singleChange;
    private bool _requestMayReset;

    /// <summary>The server is known to have lost all the parameters.</summary>
    private bool _areAllLost;
    private string? _singleLostName;

    /// <summary>
    /// The parameters whose last change may be a RESET. Their values alone cannot show that: the client may have set
    /// one to the database's default, as in SET app.tenant = ''.
    /// </summary>
    private HashSet<string>? _resetNames;

    /// <summary>
    /// The parameters whose last change is a SET LOCAL … TO DEFAULT, which ends with the transaction.
    /// </summary>
    private HashSet<string>? _locallyResetNames;

    /// <summary>
    /// The server may have lost some of the parameters. They have to be set again before its next request.
    /// </summary>
    internal bool NeedsRestore { get; private set; }

    /// <summary>
    /// A statement that may reset parameters was sent, and no <see cref="InterceptedRequest"/> has ended since.
    /// </summary>
    internal bool HasPendingReset { get; set; }

    /// <summary>The parameters, in the database's spelling.</summary>
    internal ParameterValues Values => values;

    /// <summary>The statement may reset parameters, so dcp has to check them before its request ends.</summary>
    internal bool NeedsResetCheck(in SqlAnalysis analysis) => canQueryServer && MayReset(analysis);

    /// <summary>The statement may reset a parameter, or set one that pg_settings does not list.</summary>
    internal bool IsAffectedBy(in SqlAnalysis analysis) => MayReset(analysis) || SetsUnlisted(analysis);

    /// <summary>The query may reset parameters, and may have further statements that must see them.</summary>
    internal static bool MayNeedRewrite(in SqlAnalysis analysis) =>
        analysis.MayReset && !analysis.HasAny(SqlTraits.LocallyAnswerable);

    /// <summary>
    /// The text to send instead, if the query may reset parameters and has further statements, which must see them;
    /// null if the query can be sent as it is.
    /// </summary>
    /// <param name="schema">Settings that need a privilege are left for afterwards, because the role may lack
    /// it.</param>
    internal ResetRewrite? GetRewrite(
        ReadOnlySpan<byte> sql,
        in SqlAnalysis analysis,
        LexerRules rules,
        SchemaEffects schema
    ) =>
        MayNeedRewrite(analysis)
            ? ResetRewrite.Create(sql, rules, values.Where(name => !schema.NeedsPrivilege(name)))
            : null;

    /// <summary>
    /// Records that a rewritten query was sent. It sets these parameters again in the transaction of their RESET, so
    /// they are not lost, whether that commits or not.
    /// </summary>
    internal void OnRewrite(ResetRewrite rewrite)
    {
        // If a restore is due, a function may have reset them too.
        if (!NeedsRestore)
            _resetNames?.ExceptWith(rewrite.RestoredNames);
    }

    /// <summary>
    /// Records a request that has failed without a commit. If the client had set a parameter to the database's default
    /// before, that value is its own again, and not the result of a RESET.
    /// </summary>
    internal void OnRolledBack(ParameterValues overrides, ServerConnection server) =>
        _resetNames?.RemoveWhere(name => overrides[name] is { } value && server.Defaults.IsDefault(name, value));

    /// <summary>Records a statement that is sent.</summary>
    /// <param name="isOnlyRequest">The server runs nothing else until it has answered.</param>
    internal void OnStatement(in SqlAnalysis analysis, bool isOnlyRequest, Dialect dialect)
    {
        if (analysis.Details is null && !analysis.CodeMayReset)
            return;

        HasPendingReset |= NeedsResetCheck(analysis);
        foreach (var step in analysis.Steps)
            RecordStep(step, dialect);

        if (analysis.CodeMayReset)
        {
            (NeedsRestore, _singleLostName) = (true, null);
            foreach (var name in values.Names)
            {
                if (!CodeMayReset(analysis, name))
                    continue;

                // Its RESET outlasts an earlier SET LOCAL … TO DEFAULT.
                _locallyResetNames?.Remove(name);
                RecordReset(name);
            }
        }

        if (!analysis.MayReset)
            return;

        var isSingleChange =
            isOnlyRequest
            && !_requestMayReset
            && analysis.HasAny(SqlTraits.LocallyAnswerable)
            && analysis.Steps is [{ Kind: not StepKind.DiscardAll, Name.Text: var settingName }]
            && (
                settingName is null
                || !(
                    ParameterValues.IsRoleSetting(settingName)
                    || SettingNames.AreEqual(settingName, SettingNames.ClientEncoding)
                )
            );
        (_singleChange, _requestMayReset) = (isSingleChange ? analysis.Steps[0] : null, true);
    }

    /// <summary>Records a set_config with NULL, which resets a setting without a command tag that says so.</summary>
    internal void OnSilentReset(string name)
    {
        if (!Has(name))
            return;

        (NeedsRestore, _singleLostName) = (true, null);
        RecordReset(name);
    }

    /// <summary>Records the events of a response, once no reply is pending.</summary>
    internal void OnEvents(RelayEvents events)
    {
        var (singleChange, mayReset) = (_singleChange, _requestMayReset);
        (_singleChange, _requestMayReset) = (null, false);
        var isReset = (events & (RelayEvents.Reset | RelayEvents.DiscardedAll)) != 0;
        if (!isReset && !(mayReset && (events & RelayEvents.Set) != 0))
            return;

        var name = singleChange?.Name.Text;
        if (name is not null && !Has(name))
            return;

        // RESET ALL does not change a role.
        _areAllLost |=
            (events & RelayEvents.DiscardedAll) != 0
            || (singleChange is not null && name is null && !values.HasRoleSetting);
        (NeedsRestore, _singleLostName) = (true, NeedsRestore ? null : name);
    }

    internal bool Has(string name) => values[name] is not null;

    /// <summary>The last change of this parameter may be a RESET.</summary>
    internal bool MayHaveReset(string name) => NeedsRestore && _resetNames?.Contains(name) == true;

    /// <summary>A parameter that pg_settings does not list has this value because it was reset.</summary>
    internal bool WasReset(ServerConnection server, string name, string value) =>
        SettingNames.IsUnlisted(name)
        && MayHaveReset(name)
        && (server.Replies.Status != TransactionStatus.Idle || _locallyResetNames?.Contains(name) != true)
        && (server.Defaults[name] ?? value) == value;

    /// <summary>The parameters can be set on the server now.</summary>
    internal bool CanRestoreNow(ServerConnection server) =>
        NeedsRestore
        && server.CanRunQuery
        && server.Replies.Status is TransactionStatus.Idle or TransactionStatus.InTransaction;

    /// <summary>
    /// Sets the parameters again that a RESET has removed. Values that the client has set since are kept; a probe finds
    /// out which these are. False if the session has ended; the server is then closed.
    /// </summary>
    internal async Task<bool> RestoreAsync(ClientSession session)
    {
        var server = session.Lease.Server!;
        if (!canQueryServer)
        {
            MarkRestored();
            return session.Overrides.Matches(server.Overrides) || await SessionSync.RunAsync(session);
        }

        var (lost, error) = (
            values.Where(name => _areAllLost || SettingNames.AreEqual(name, _singleLostName ?? "")),
            (ErrorFields?)null
        );
        if (!_areAllLost && _singleLostName is null)
        {
            (var result, error) = await SessionStateCapture.QuerySettingsAsync(session, server);
            lost = values.Where(name =>
                SettingNames.IsUnlisted(name)
                    ? WasReset(server, name, result.Settings.GetValueOrDefault(name, ""))
                    : !result.Settings.ContainsKey(name)
            );
        }

        var isInBlock = server.Replies.Status != TransactionStatus.Idle;
        error ??= await SettingsRestore.SetAsLoginAsync(server, lost, name =>
            isInBlock && _locallyResetNames?.Contains(name) == true
        );
        // The server has them now, which no statement of the client shows.
        if (lost.Count > 0)
            session.StateTracker?.PendingSettings?.MarkIncomplete();
        if (error is not null)
            return session.Lease.Fail(CloseReason.StartupRestoreFailed, error);

        MarkRestored();
        return true;
    }

    /// <summary>Records that the client's next server will have all parameters.</summary>
    internal void MarkRestored()
    {
        NeedsRestore = _areAllLost = false;
        _singleLostName = null;
        _resetNames?.Clear();
        _locallyResetNames?.Clear();
    }

    private static bool MayReset(in SqlAnalysis analysis) => analysis.MayReset || analysis.CodeMayReset;

    private bool SetsUnlisted(in SqlAnalysis analysis)
    {
        foreach (var step in analysis.Steps)
        {
            if (step.Name.Text is { } name && SettingNames.IsUnlisted(name) && Has(name))
                return true;
        }

        return false;
    }

    /// <summary>
    /// Called code may reset this setting. The analysis only records the names of settings that pg_settings does not
    /// list.
    /// </summary>
    private static bool CodeMayReset(in SqlAnalysis analysis, string name)
    {
        var mayChangeAny = (analysis.IndirectEffects & StateEffects.AnySetting) != 0;
        if (!SettingNames.IsUnlisted(name))
            return mayChangeAny;

        return (analysis.IndirectEffects & StateEffects.Resets) != 0
            && (
                (mayChangeAny && !ParameterValues.IsRoleSetting(name))
                || analysis.Details?.SettingsChangedByCode.Contains(name, StringComparer.OrdinalIgnoreCase) == true
            );
    }

    private void RecordStep(in SessionStep step, Dialect dialect)
    {
        // Any change of the session's user changes its role.
        var name =
            step.Name.Text is { } stepName && ParameterValues.IsRoleSetting(stepName)
                ? SettingNames.Role
                : step.Name.Text;
        if (
            name is not null
            && step is { Kind: StepKind.Reset, IsLocal.Text: "true" }
            && Has(name)
            && _resetNames?.Contains(name) != true
        )
            (_locallyResetNames ??= new(StringComparer.OrdinalIgnoreCase)).Add(name);
        else if (step.Kind is StepKind.Reset or StepKind.ResetAll or StepKind.DiscardAll)
            _locallyResetNames?.RemoveWhere(other => name is null || SettingNames.AreEqual(other, name));

        if (name is not null && step is { Kind: StepKind.Reset, IsUncertain: true })
            OnSilentReset(name);
        else if (name is not null && step.Kind == StepKind.Reset)
            RecordReset(name);
        else if (name is not null && step is { Kind: StepKind.Set, IsUncertain: false })
            _resetNames?.Remove(name);

        if (step.Kind is not (StepKind.ResetAll or StepKind.DiscardAll))
            return;

        foreach (var other in values.Names)
        {
            if (
                step.Kind == StepKind.DiscardAll
                || dialect.ResetAllMayResetRole
                || !ParameterValues.IsRoleSetting(other)
            )
                RecordReset(other);
        }
    }

    private void RecordReset(string name)
    {
        if (Has(name))
            (_resetNames ??= new(StringComparer.OrdinalIgnoreCase)).Add(name);
    }
}
