using System.Security.Cryptography;
using System.Text;
using Dcp.Server.Config;
using Dcp.Server.Sql;
using Dcp.Server.Telemetry;
using Dcp.Wire;

namespace Dcp.Server.Pools;

/// <summary>
/// Removes all session state that clients have left on a server, so that the next client finds it as after a new login.
/// For a server that is in sync and belongs to the caller. On the server's reactor.
/// </summary>
/// <remarks>
/// This is not DISCARD ALL, which would also remove dcp's prepared statements and has to be sent by itself. Only
/// closing the connection removes state of extensions and other languages: loaded libraries and globals.
/// </remarks>
internal static class ServerReset
{
    internal const string DiscardPlansSql = "DISCARD PLANS";
    internal const string DiscardSequencesSql = "DISCARD SEQUENCES";

    private const string UnlockSql = "SELECT pg_catalog.pg_advisory_unlock_all()";

    /// <summary>Fails if SQL has prepared a statement, because removing that would need a response first.</summary>
    private const string UnlockOrFailSql =
        UnlockSql
        + ",(SELECT from_sql::pg_catalog.text::pg_catalog.int4 FROM pg_catalog.pg_prepared_statement() WHERE from_sql)";

    private const string ListPreparedSql =
        "SELECT name::pg_catalog.text,''::pg_catalog.text FROM pg_catalog.pg_prepared_statements WHERE from_sql";

    /// <summary>Lists the statements that remove this state. The caller adds a seed.</summary>
    /// <param name="isPrepended">A request follows at once, and the restore of its settings resets all others.</param>
    internal static void AddSteps(DirtyState dirty, List<RestoreStep> steps, bool isPrepended)
    {
        if ((dirty & DirtyState.Role) != 0)
            steps.AddRange(new RestoreStep("RESET SESSION AUTHORIZATION"), new("RESET ROLE"));
        if ((dirty & DirtyState.Settings) != 0 && !isPrepended)
            steps.Add(new(SettingsRestore.ResetAllSql));
        if ((dirty & DirtyState.Objects) != 0)
            steps.AddRange(
                new RestoreStep("CLOSE ALL"),
                new("UNLISTEN *"),
                new("DISCARD TEMP"),
                new(isPrepended ? UnlockOrFailSql : UnlockSql)
            );
        if ((dirty & DirtyState.Sequences) != 0)
            steps.Add(new(DiscardSequencesSql));
        if ((dirty & DirtyState.Plans) != 0)
            steps.Add(new(DiscardPlansSql));
    }

    /// <summary>Resets the server. Returns an error if it can no longer be used; otherwise null.</summary>
    /// <param name="keepSequences">The last client is still connected, and may still call currval or lastval. <see
    /// cref="ResidualState.SequenceOwnerId"/> keeps the value from other clients.</param>
    internal static async Task<ErrorFields?> RunAsync(ServerConnection server, bool keepSequences = false)
    {
        var error = server.Dialect.CanPipelineReset
            ? await RunOnPostgresAsync(server, keepSequences)
            : await CockroachReset.RunAsync(server);
        return error ?? await RestoreLoginSettingsAsync(server);
    }

    /// <summary>Returns a clean server that no client holds, after the checks that are due.</summary>
    internal static void Return(ServerConnection server)
    {
        var (pool, now) = (server.Pool, server.Reactor.Now);
        var shouldAudit = now >= pool.NextAuditAt && SessionAudit.CanRun(server);
        if (
            server.IsUsable
            && (shouldAudit || pool.Database.Schema.IsRefreshDue(pool, now) || pool.Freshness.IsCheckDue(server, now))
        )
            _ = pool.PoolSet.Log.WatchAsync(
                ReturnAsync(server, false, keepSequences: true, shouldAudit),
                server.LogName
            );
        else
            pool.Return(server);
    }

    /// <summary>
    /// Returns the server to its pool, after a reset if that is needed, and after a query about the database's
    /// functions and views if that is due. A server that cannot be reset is closed.
    /// </summary>
    /// <param name="keepSequences">As for <see cref="RunAsync"/>.</param>
    /// <param name="shouldAudit">A server that needs no reset gets an <see cref="SessionAudit"/>.</param>
    internal static async Task ReturnAsync(
        ServerConnection server,
        bool needsReset,
        bool keepSequences,
        bool shouldAudit = false
    )
    {
        var pool = server.Pool;
        pool.MarkTesting(server);
        if (!await ExtensionState.RemoveOrCloseAsync(server))
            return;

        var error =
            needsReset ? await RunAsync(server, keepSequences)
            : shouldAudit ? await SessionAudit.RunAsync(server)
            : null;
        if (error is not null)
            CloseAfterFailure(server, CloseReason.ResetFailed, error);
        else
            await CheckAndReturnAsync(server, pool.Database.Schema.IsRefreshDue(pool, server.Reactor.Now));
    }

    /// <summary>
    /// Returns the server to its pool after running server_reset_query, if that is not empty. The query adds to dcp's
    /// own reset. If either fails, the server is closed.
    /// </summary>
    /// <param name="needsReset">The last client may have left state that dcp has no record of.</param>
    /// <param name="shouldRefreshSchema">The catalog is due to be read.</param>
    internal static async Task ReturnAsync(
        ServerConnection server,
        string resetQuery,
        bool needsReset = true,
        bool shouldRefreshSchema = false
    )
    {
        var pool = server.Pool;

        // In session pooling, an empty query leaves the state to the next client, as in PgBouncer.
        if (resetQuery.Length == 0 && pool.Settings.PoolMode == PoolMode.Session)
        {
            pool.Return(server);
            return;
        }

        pool.MarkTesting(server);
        if (!await ExtensionState.RemoveOrCloseAsync(server))
            return;

        var error =
            resetQuery.Length > 0 ? await RunResetQueryAsync(server, resetQuery, needsReset)
            : needsReset ? await RunAsync(server)
            : null;
        if (error is not null)
            CloseAfterFailure(server, CloseReason.ResetQueryFailed, error);
        else if (await ExtensionState.RemoveAfterSessionAsync(server))
            await CheckAndReturnAsync(server, shouldRefreshSchema);
    }

    /// <summary>
    /// Returns these settings to their values after the login. The next client's settings are applied again later.
    /// </summary>
    internal static async Task<ErrorFields?> ResetSettingsAsync(ServerConnection server, string[] names)
    {
        var desired = server.Overrides;
        foreach (var name in names)
            desired = server.ConnectQueryParameters[name] is { } loginValue
                ? desired.With(name, loginValue)
                : desired.Without(name);

        return (await SettingsRestore.RunAsync(server, desired)).Error;
    }

    /// <summary>Removes the server's <see cref="DirtyState"/>.</summary>
    internal static async Task<ErrorFields?> CleanAsync(ServerConnection server)
    {
        var dirty = server.Residue.Dirty;
        var keepSequences = (dirty & DirtyState.Sequences) == 0;
        var error = dirty == DirtyState.Sequences ? null : await RunAsync(server, keepSequences);
        return error
            ?? (keepSequences || server.Residue.SequenceOwnerId == 0 ? null : await DiscardSequencesAsync(server));
    }

    /// <summary>After an error, the server has to be closed.</summary>
    internal static async Task<ErrorFields?> DiscardSequencesAsync(ServerConnection server)
    {
        server.Residue.OnSequencesDiscarded();
        return (await ServerQuery.QueryAsync(server, DiscardSequencesSql)).Error;
    }

    /// <summary>Rolls back an idle transaction, resets the server and returns it to its pool.</summary>
    internal static async Task RollBackAsync(ServerConnection server)
    {
        if (await ServerQuery.RunAsync(server, "ROLLBACK") is { } error)
            server.Pool.Discard(server, CloseReason.RollbackFailed.WithDetail(error.Message));
        else
            await ReturnAsync(server, needsReset: true, keepSequences: true);
    }

    /// <summary>
    /// A new seed for random(), so that the next client's numbers do not follow from another's setseed().
    /// </summary>
    /// <remarks>PostgreSQL uses the sign and 52 bits. With fewer, sessions would soon draw the same numbers.</remarks>
    internal static string GenerateSeed() =>
        $"{(RandomNumberGenerator.GetInt32(2) == 0 ? "-" : "+")}0.{RandomNumberGenerator.GetString("0123456789", 16)}";

    private static async Task CheckAndReturnAsync(ServerConnection server, bool shouldRefreshSchema)
    {
        var pool = server.Pool;
        if (!await pool.Database.Watch.CheckAsync(server, shouldRefreshSchema))
            pool.Discard(server, CloseReason.NotInSyncAfterReset);
        else
            pool.Return(server);
    }

    private static void CloseAfterFailure(ServerConnection server, CloseReason reason, ErrorFields error)
    {
        reason = reason.WithDetail(error.Message);
        if (!error.IsFatal)
            server.Pool.Replacements.Add(reason.Text);

        server.Pool.Discard(server, reason);
    }

    /// <summary>Applies the settings of connect_query again after a reset.</summary>
    private static async Task<ErrorFields?> RestoreLoginSettingsAsync(ServerConnection server)
    {
        var error = server.IsUsable ? await SettingsRestore.SetAsync(server, server.ConnectQueryParameters) : null;
        if (error is not null || !server.IsUsable)
            return error ?? ErrorFields.Fatal(SqlState.ConnectionFailure, "not in sync");
        server.OnReset();
        return null;
    }

    private static async Task<ErrorFields?> RunResetQueryAsync(
        ServerConnection server,
        string resetQuery,
        bool needsReset
    )
    {
        var analysis = SqlAnalysis.Analyze(
            Encoding.UTF8.GetBytes(resetQuery),
            server.Reported.Rules,
            server.Pool.Database.Schema.Effects
        );
        var discardsAll =
            analysis.HasAny(SqlTraits.LocallyAnswerable) && analysis.Steps is [{ Kind: StepKind.DiscardAll }];
        if (discardsAll && !server.Dialect.HasFastDiscardAll)
            return await RunAsync(server);

        // DISCARD ALL needs a transaction of its own, whose modes only the session's defaults decide.
        var mayBeDeferred = OwnTransaction.MayBeDeferred(server);
        var error = mayBeDeferred ? await ServerQuery.RunAsync(server, "SET default_transaction_deferrable=off") : null;
        if ((error ??= await ServerQuery.RunAsync(server, resetQuery)) is not null)
            return error;

        if (discardsAll)
        {
            server.Residue.OnSequencesDiscarded();
            return await RestoreLoginSettingsAsync(server);
        }

        // The tracked state of the server stays valid only if the query cannot have changed any of it.
        var harmlessEffects = StateEffects.ReleasesState | StateEffects.Transient;
        if (server is { Overrides.Count: 0, SqlPrepared.Count: 0, Channels.IsEmpty: true })
            harmlessEffects |= StateEffects.Resets | StateEffects.Deallocates | StateEffects.Unlistens;

        return !server.IsUsable ? ErrorFields.Fatal(SqlState.ConnectionFailure, "not in sync")
            : needsReset || mayBeDeferred || (analysis.AllEffects & ~harmlessEffects) != 0 ? await RunAsync(server)
            : null;
    }

    private static async Task<ErrorFields?> RunOnPostgresAsync(ServerConnection server, bool keepSequences)
    {
        var kept =
            (keepSequences ? DirtyState.Sequences : DirtyState.None)
            | (server.Residue.NeedsPlanDiscard ? DirtyState.None : DirtyState.Plans);
        List<RestoreStep> steps = [];
        AddSteps(DirtyState.All & ~kept, steps, isPrepended: false);
        var resetSql = string.Join(';', steps.Select(step => step.Sql));

        // Each SET would be another text in the database's statement statistics.
        var usesSet = server.Pool.Refusals.Has(PoolRefusals.SetConfig);
        var seedSql = usesSet
            ? $"SET seed={GenerateSeed()}"
            : $"SELECT pg_catalog.set_config('seed','{GenerateSeed()}',false)";
        var result = await ServerQuery.QueryAsync(server, $"{resetSql};{seedSql};{ListPreparedSql}");
        if (!usesSet && result.Error?.SqlState == SqlState.InsufficientPrivilege && server.IsUsable)
        {
            server.Pool.Refusals.Add(PoolRefusals.SetConfig, result.Error);
            return await RunOnPostgresAsync(server, keepSequences);
        }

        if (!keepSequences)
            server.Residue.OnSequencesDiscarded();
        StringBuilder deallocateSql = new();
        // The earlier function calls return rows with one column.
        foreach (var row in result.Rows)
        {
            if (row is [{ } name, _])
                deallocateSql.Append("DEALLOCATE ").Append(Quote.Identifier(name)).Append(';');
        }

        return result.Error is not null || deallocateSql.Length == 0
            ? result.Error
            : (await ServerQuery.QueryAsync(server, deallocateSql.ToString())).Error;
    }
}
