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
internal sealed class StartupDefaults(ParameterValues values, SettingLog log, bool canQueryServer)
{
    private bool _requestMayReset;
    private BatchReset? _batchReset;

    /// <summary>A local value hides the result of a RESET until the end of the present transaction block.</summary>
    private bool _hasHiddenReset;

    /// <summary>The parameters that the present request removes if it succeeds; null if that is unknown.</summary>
    private ParameterValues? _resetByRequest;

    /// <summary>The parameters that the server has lost; null if it has to be asked.</summary>
    private ParameterValues? _lost;

    /// <summary>
    /// The server may have lost some of the parameters. They have to be set again before its next request.
    /// </summary>
    internal bool NeedsRestore { get; private set; }

    /// <summary>
    /// A statement that may reset parameters was sent, and no <see cref="InterceptedRequest"/> has ended since.
    /// </summary>
    internal bool HasPendingReset { get; set; }

    internal bool HasBatchReset => _batchReset is not null;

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
    internal ResetRewrite? GetRewrite(ReadOnlySpan<byte> sql, in SqlAnalysis analysis, LexerRules rules, Pool pool) =>
        MayNeedRewrite(analysis)
            ? ResetRewrite.Create(sql, rules, StartupRestore.SelectInline(values, pool.Database.Schema.Effects))
            : null;

    /// <summary>Records a Bind. If it is that of a reset, the rest of its batch must see the parameters too.</summary>
    /// <param name="bind">Its body; empty if it has not arrived whole.</param>
    internal void OnBind(ServerConnection server, in SqlAnalysis analysis, ReadOnlySpan<byte> bind, LexerRules rules)
    {
        if (
            !(canQueryServer && analysis.MayReset && server.Dialect.HasTransactionalSet)
            || analysis.Steps is not [var step]
            || SettingChange.From(step, bind, rules) is not { IsDirectReset: true, IsSilentReset: false } reset
            || reset is { Kind: StepKind.Reset, Name: null }
        )
            return;

        var lost = StartupRestore
            .SelectInline(values, server.Pool.Database.Schema.Effects)
            .Where(name => reset.MayReset(name, server.Dialect));
        if (lost.Count == 0)
            return;

        // DISCARD ALL commits at once, so a later error must not undo these statements either.
        var sql = new StartupRestore(lost, _ => reset.IsLocal == true).Sql;
        var portal = bind[..(bind.IndexOf((byte)0) + 1)].ToArray();
        string[] restoreSql = reset.Kind == StepKind.DiscardAll ? ["BEGIN", .. sql, "COMMIT"] : [.. sql];
        _batchReset = new(server, portal, lost, restoreSql);
    }

    /// <summary>Must be called before each message of the client while <see cref="HasBatchReset"/>.</summary>
    internal void OnNextMessage(ServerConnection server, ReadOnlySpan<byte> input)
    {
        if (
            server.Replies is not { IsBatchOpen: true, IsIgnoringRequests: false }
            || !_batchReset!.OnNextMessage(input, this)
        )
            _batchReset = null;
    }

    /// <summary>
    /// Records that the present request sets these parameters again in the transaction of their RESET, so they are not
    /// lost, whether that commits or not.
    /// </summary>
    internal void OnRestoredInRequest(IEnumerable<string> names)
    {
        // If a restore is due, a function may have reset them too.
        foreach (var name in NeedsRestore ? [] : names)
            log.OnRestored(name);

        log.MarkIncomplete();
    }

    /// <summary>
    /// Records a request that has failed, before its events. If the client had set a parameter to the database's
    /// default, that value may be its own again, and not the result of a RESET.
    /// </summary>
    internal void OnRequestFailed(ParameterValues overrides, ServerConnection server, ServerEvents events)
    {
        var hasCommitted = (events & (ServerEvents.Committed | ServerEvents.DiscardedAll)) != 0;
        var hasReset = (events & (ServerEvents.Reset | ServerEvents.DiscardedAll)) != 0;
        var mayHaveLost = NeedsRestore || _hasHiddenReset || (hasCommitted && hasReset);
        foreach (var (name, _) in values.Items)
        {
            if (
                (!mayHaveLost && SettingNames.IsUnlisted(name) && StartupRestore.IsAscii(values, name))
                || (!hasCommitted && overrides[name] is { } value && server.Defaults.IsDefault(name, value))
            )
                log.OnRestored(name);
        }
    }

    /// <summary>Records a statement that is sent, and that changes settings.</summary>
    /// <param name="isOnlyRequest">The server runs nothing else until it has answered.</param>
    internal void OnStatement(in SqlAnalysis analysis, ReadOnlySpan<SettingChange> changes, bool isOnlyRequest)
    {
        HasPendingReset |= NeedsResetCheck(analysis);

        // No command tag will show these resets.
        if (analysis.CodeMayReset || HasSilentReset(changes))
            MarkLost(null);

        if (!analysis.MayReset)
            return;

        var isOnlyChange =
            isOnlyRequest
            && !_requestMayReset
            && analysis.HasAny(SqlTraits.LocallyAnswerable)
            && analysis.Steps.Length == 1;
        (_resetByRequest, _requestMayReset) = (isOnlyChange ? GetRemovedBy(changes[0].Name) : null, true);
    }

    /// <summary>Records the events of a response, once no reply is pending.</summary>
    internal void OnEvents(ServerEvents events)
    {
        var hasReset = (events & ServerEvents.Reset) != 0 || (_requestMayReset && (events & ServerEvents.Set) != 0);

        // A COMMIT shows that the batch has continued after its DISCARD ALL, perhaps with a SET.
        if ((events & ServerEvents.DiscardedAll) != 0)
            MarkLost((events & ServerEvents.Committed) == 0 ? values : null);
        else if (hasReset && _resetByRequest is not { Count: 0 })
            MarkLost(_resetByRequest);

        if (_hasHiddenReset && (events & (ServerEvents.Committed | ServerEvents.RolledBack)) != 0)
            MarkLost(null);

        (_resetByRequest, _requestMayReset) = (null, false);
    }

    /// <summary>Records a statement with <see cref="SqlTraits.SetsComputedValue"/>, after it is in the log.</summary>
    internal void OnComputedValue(ClientSession session, ServerConnection server, in SqlAnalysis analysis)
    {
        if (
            !server.Dialect.CanQueryDefaults
            || (server.Replies is { Status: TransactionStatus.Failed, IsBusy: false } && !analysis.MayLeaveFailure)
        )
            return;

        foreach (var (name, _) in values.Items)
        {
            // A client that keeps an old default is far more likely to choose the new one than to compute a NULL.
            if (!analysis.MayCompute(name) || session.Lease.KeptDefaults?.Values[name] is not null)
                continue;

            // NULL resets a setting, and no query tells that from a change to the database's default. The startup value
            // returns, because the default may allow more. An empty custom value stays: no tenant is the safest one.
            var defaultValue = server.Defaults[name] ?? (SettingNames.IsCustom(name) ? "" : SettingNames.NoRole);
            if (
                defaultValue.Length > 0
                && (
                    (analysis.Computes(name) && !SetsListed(analysis, name))
                    || (SettingNames.IsUnlisted(name) && session.Overrides[name] != defaultValue)
                )
            )
                log.OnPossibleReset(name);
            else if (SettingNames.IsUnlisted(name))
                continue;

            log.MarkIncomplete();
            MarkLost(null);
            HasPendingReset = true;
        }
    }

    internal bool Has(string name) => values[name] is not null;

    /// <summary>
    /// The last change of this parameter may be a RESET. Its value alone cannot show that: the client may have set it
    /// to the database's default, as in SET app.tenant = ''.
    /// </summary>
    internal bool MayHaveReset(ServerConnection server, string name) =>
        NeedsRestore
        && Has(name)
        && log.MayHaveReset(name, server.Dialect, includeLocal: server.Replies.Status != TransactionStatus.Idle);

    /// <summary>A parameter that pg_settings does not list has this value because it was reset.</summary>
    internal bool WasReset(ServerConnection server, string name, string value) =>
        SettingNames.IsUnlisted(name) && MayHaveReset(server, name) && (server.Defaults[name] ?? value) == value;

    /// <summary>
    /// pg_settings lists a parameter as set if a SET LOCAL has followed its RESET in one transaction. So its value is
    /// compared with the default. For a server that is in no transaction.
    /// </summary>
    internal async ValueTask<bool> WasResetUnderLocalAsync(ServerConnection server, string name, string value)
    {
        if (SettingNames.IsUnlisted(name) || !IsResetHidden(server, name))
            return false;

        if (server.Defaults[name] != value)
            await server.Defaults.LoadAsync(name);

        return server.Defaults[name] == value;
    }

    /// <summary>No RESET can have removed this parameter, not even one that the log does not show.</summary>
    internal bool IsIntact(ServerConnection server, string name) =>
        !NeedsRestore || (!MayHaveReset(server, name) && (log.HasReset || log.FindLastSet(name) is not null));

    /// <summary>The parameters can be set on the server now.</summary>
    internal bool CanRestoreNow(ServerConnection server) =>
        NeedsRestore
        && server.CanRunQuery
        && server.Replies.Status is TransactionStatus.Idle or TransactionStatus.InTransaction;

    /// <summary>
    /// Sets the parameters again that a RESET has removed. Values that the client has set since are kept; a probe finds
    /// out which these are.
    /// </summary>
    internal async Task<StepOutcome> RestoreAsync(ClientSession session, ServerConnection server)
    {
        if (!canQueryServer)
        {
            MarkRestored();
            return session.Overrides.Matches(server.Overrides) ? StepOutcome.Done : await SessionSync.RunAsync(session);
        }

        var (lost, error) = (_lost, (ErrorFields?)null);
        if (lost is null && FirstSnapshot.IsAwaited(server))
        {
            (lost, error) = await FindLostWithoutSnapshotAsync(server);
        }
        else if (lost is null)
        {
            (var result, error) = await SessionStateCapture.QuerySettingsAsync(session, server);
            lost = values.Where(name =>
                SettingNames.IsUnlisted(name)
                    ? WasReset(server, name, result.Settings.GetValueOrDefault(name, ""))
                    : !result.Settings.ContainsKey(name)
            );
            foreach (var (name, value) in server.Replies.Status == TransactionStatus.Idle ? result.Settings : [])
            {
                if (await WasResetUnderLocalAsync(server, name, value))
                    lost = lost.With(name, values[name]!);
            }
        }

        string[] hiddenNames =
        [
            .. values.Names.Where(name =>
                server.Replies.Status != TransactionStatus.Idle && lost[name] is null && IsResetHidden(server, name)
            ),
        ];

        // After a SET LOCAL … TO DEFAULT, the session's own value has to return at the end of the transaction.
        StartupRestore restore = new(lost, name =>
            MayHaveReset(server, name) && !log.MayHaveReset(name, server.Dialect, includeLocal: false)
        );
        error ??= await restore.RunAsync(server);

        // The server has them now, which no statement of the client shows.
        if (lost.Count > 0)
            log.MarkIncomplete();
        if (error is not null)
            return session.Lease.Fail(CloseReason.StartupRestoreFailed, error);

        MarkRestored(hiddenNames);
        return StepOutcome.Done;
    }

    /// <summary>Records that the client's next server will have all parameters.</summary>
    /// <param name="hiddenNames">The parameters that have to be checked again after the transaction.</param>
    internal void MarkRestored(params string[] hiddenNames)
    {
        (NeedsRestore, _hasHiddenReset) = (false, hiddenNames.Length > 0);
        foreach (var (name, _) in values.Items)
        {
            if (!hiddenNames.Contains(name))
                log.OnRestored(name);
        }
    }

    /// <summary>
    /// A query of pg_settings would take the snapshot, but SHOW does not. So a parameter counts as lost if it may have
    /// been reset, unless its value differs from its default.
    /// </summary>
    private async Task<(ParameterValues, ErrorFields?)> FindLostWithoutSnapshotAsync(ServerConnection server)
    {
        var lost = values.Where(name => MayHaveReset(server, name));
        string[] names = [.. lost.Names];
        if (names is [])
            return (lost, null);

        var statements = names
            .Select(SetSql.FormatName)
            .Select(name => $"SHOW {name};SET LOCAL {name} TO DEFAULT;SHOW {name}");
        var result = await ServerQuery.QueryAndUndoAsync(server, string.Join(';', statements));
        foreach (var (name, rows) in names.Zip(result.Rows.Chunk(2)))
        {
            if (rows is [[var value], [var defaultValue]] && value != defaultValue)
                lost = lost.Without(name);
        }

        return (lost, server.CanRunQuery ? null : result.Error ?? server.ConnectionLostError);
    }

    private bool IsResetHidden(ServerConnection server, string name) =>
        NeedsRestore && Has(name) && server.Dialect.HasSettingSources && log.MayHideReset(name, server.Dialect);

    private bool MayReset(in SqlAnalysis analysis)
    {
        if (analysis.MayReset || analysis.CodeMayReset)
            return true;

        foreach (var (name, _) in analysis.HasAny(SqlTraits.SetsComputedValue) ? values.Items : [])
        {
            if (analysis.MayCompute(name))
                return true;
        }

        return false;
    }

    /// <summary>After the text's own SET, pg_settings shows whether the default was chosen.</summary>
    private static bool SetsListed(in SqlAnalysis analysis, string name) =>
        !SettingNames.IsUnlisted(name)
        && Array.Exists(analysis.Details?.Steps ?? [], step =>
            step is { Tag: "SET", Name.Text: { } set } && SettingNames.AreEqual(set, name)
        );

    private bool SetsUnlisted(in SqlAnalysis analysis)
    {
        foreach (var step in analysis.Steps)
        {
            if (step.Name.Text is { } name && SettingNames.IsUnlisted(name) && Has(name))
                return true;
        }

        return false;
    }

    private bool HasSilentReset(ReadOnlySpan<SettingChange> changes)
    {
        foreach (var change in changes)
        {
            if (change.IsSilentReset && values.Names.Any(change.Targets))
                return true;
        }

        return false;
    }

    /// <summary>The parameters that a RESET removes; null if only the server can tell.</summary>
    /// <param name="name">Null for RESET ALL, which does not change a role.</param>
    private ParameterValues? GetRemovedBy(string? name) =>
        name is null ? (values.HasRoleSetting ? null : values)
        : ParameterValues.IsRoleSetting(name) || SettingNames.AreEqual(name, SettingNames.ClientEncoding) ? null
        : Has(name) ? values.Where(other => SettingNames.AreEqual(other, name))
        : ParameterValues.Empty;

    /// <param name="lost">Null if the server has to be asked.</param>
    private void MarkLost(ParameterValues? lost) =>
        (_lost, NeedsRestore) = (!NeedsRestore || lost?.Count == values.Count ? lost : null, true);
}
