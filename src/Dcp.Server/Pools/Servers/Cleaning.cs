using System.Security.Cryptography;
using System.Text;
using Dcp.Server.Config;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Pools;

/// <summary>
/// Removes all session state that clients have left on a server, so that the next client finds it as after a new login.
/// For a server that is in sync and belongs to the caller. On the server's reactor.
/// </summary>
/// <remarks>
/// This is not DISCARD ALL, which would also remove dcp's prepared statements and has to be sent by itself. Only
/// closing the connection removes state of extensions and other languages: loaded libraries, dblink's connections,
/// globals.
/// </remarks>
internal static class Cleaning
{
    private const string Session =
        "RESET SESSION AUTHORIZATION;RESET ROLE;RESET ALL;CLOSE ALL;UNLISTEN *;"
        + "SELECT pg_catalog.pg_advisory_unlock_all();DISCARD TEMP;";

    private const string Prepared =
        "SELECT name::pg_catalog.text,''::pg_catalog.text FROM pg_catalog.pg_prepared_statements WHERE from_sql";

    /// <summary>
    /// The statements for the part of <see cref="Dirt.All"/> that is neither settings nor sequences. Statements that
    /// were prepared by SQL could only be removed after an answer, so the last one fails if there are any.
    /// </summary>
    internal static readonly string[] OfStranger =
    [
        "RESET SESSION AUTHORIZATION",
        "RESET ROLE",
        "CLOSE ALL",
        "UNLISTEN *",
        "DISCARD TEMP",
        "SELECT pg_catalog.pg_advisory_unlock_all(),(SELECT from_sql::pg_catalog.text::pg_catalog.int4 "
            + "FROM pg_catalog.pg_prepared_statement() WHERE from_sql)",
    ];

    /// <summary>Cleans the server. Returns an error if it can no longer be used; otherwise null.</summary>
    /// <param name="keepsSequences">The last client is still connected, and may ask for the sequence value that it has
    /// just taken. <see cref="ServerConnection.SequencesOf"/> keeps the value from other clients.</param>
    internal static async Task<ErrorFields?> RunAsync(ServerConnection server, bool keepsSequences = false)
    {
        var error = server.Dialect.CanPipelineReset
            ? await RunOnPostgresAsync(server, keepsSequences)
            : await CockroachCleaning.RunAsync(server);
        return error ?? await FinishAsync(server);
    }

    /// <summary>
    /// Gives the server back, after a cleaning if that is needed, and after a question about the database's functions
    /// and views if that is due. A server that cannot be cleaned is closed.
    /// </summary>
    /// <param name="keepsSequences">As for <see cref="RunAsync"/>.</param>
    /// <param name="audits">A server that needs no cleaning gets an <see cref="Audit"/>.</param>
    internal static async Task ReturnAsync(
        ServerConnection server,
        bool isNeeded,
        bool keepsSequences,
        bool audits = false
    )
    {
        var pool = server.Pool;
        pool.Testing(server);
        var error =
            isNeeded ? await RunAsync(server, keepsSequences)
            : audits ? await Audit.RunAsync(server)
            : null;
        if (error is not null)
            pool.Discard(server, $"session could not be reset: {error.Message}");
        else if (pool.Database.Effects.IsDue(pool, server.Reactor.Now) && !await pool.Database.Effects.AskAsync(server))
            pool.Discard(server, "not in sync");
        else
            pool.Return(server);
    }

    /// <summary>
    /// Gives the server back after running server_reset_query, if that is not empty. The query adds to dcp's own
    /// cleaning. If either fails, the server is closed.
    /// </summary>
    /// <param name="isNeeded">The last client may have left state that dcp has no record of.</param>
    /// <param name="readsCatalog">The catalog is due to be read.</param>
    internal static async Task ReturnAsync(
        ServerConnection server,
        string query,
        bool isNeeded = true,
        bool readsCatalog = false
    )
    {
        var pool = server.Pool;

        // In session pooling, an empty query leaves the state to the next client, as in PgBouncer.
        if (query.Length == 0 && pool.Settings.PoolMode == PoolMode.Session)
        {
            pool.Return(server);
            return;
        }

        pool.Testing(server);
        var error =
            query.Length > 0 ? await ResetAsync(server, query, isNeeded)
            : isNeeded ? await RunAsync(server)
            : null;
        if (error is not null)
            pool.Discard(server, $"reset query failed: {error.Message}");
        else if (readsCatalog && !await pool.Database.Effects.AskAsync(server))
            pool.Discard(server, "not in sync");
        else
            pool.Return(server);
    }

    /// <summary>Returns these settings to their values after the login. The next client gets its own again.</summary>
    internal static async Task<ErrorFields?> ResetSettingsAsync(ServerConnection server, string[] names)
    {
        var wanted = server.Overrides;
        foreach (var name in names)
            wanted = server.Own[name] is { } own ? wanted.With(name, own) : wanted.Without(name);

        return (await SettingsRestore.RunAsync(server, wanted)).Error;
    }

    /// <summary>Gives a server back that is in a transaction, and owes no reply.</summary>
    internal static async Task RollBackAsync(ServerConnection server)
    {
        if (await ServerQuery.RunAsync(server, "ROLLBACK") is { } error)
            server.Pool.Discard(server, $"transaction could not be rolled back: {error.Message}");
        else
            await ReturnAsync(server, isNeeded: true, keepsSequences: true);
    }

    /// <summary>
    /// A new seed for random(), so that the next client's numbers do not follow from another's setseed().
    /// </summary>
    internal static string NewSeed() => $"{RandomNumberGenerator.GetInt32(1_000_000) / 1_000_000.0:F6}";

    /// <summary>Gives a server without settings those of its login.</summary>
    private static async Task<ErrorFields?> FinishAsync(ServerConnection server)
    {
        var error = server.IsUsable ? await SettingsRestore.SetAsync(server, server.Own) : null;
        if (error is not null || !server.IsUsable)
            return error ?? ErrorFields.Fatal(SqlState.ConnectionFailure, "not in sync");
        server.Cleaned();
        return null;
    }

    private static async Task<ErrorFields?> ResetAsync(ServerConnection server, string query, bool isNeeded)
    {
        var facts = TextFacts.Of(
            Encoding.UTF8.GetBytes(query),
            server.Reported.Rules,
            server.Pool.Database.Effects.Names
        );
        var discardsAll = facts.Has(TextTraits.Answerable) && facts.Steps is [{ Kind: StepKind.DiscardAll }];
        if (discardsAll && !server.Dialect.HasFastDiscardAll)
            return await RunAsync(server);

        if (await ServerQuery.RunAsync(server, query) is { } error)
            return error;

        if (discardsAll)
        {
            server.SequencesOf = 0;
            return await FinishAsync(server);
        }

        // dcp's record of the server is only still right if the query cannot have changed anything in it.
        var harmless = StateEffects.Ends | StateEffects.Passing;
        if (server is { Overrides.Count: 0, Prepared.Count: 0, Channels.IsEmpty: true })
            harmless |= StateEffects.Resets | StateEffects.Deallocates | StateEffects.Unlistens;

        return !server.IsUsable ? ErrorFields.Fatal(SqlState.ConnectionFailure, "not in sync")
            : isNeeded || (facts.All & ~harmless) != 0 ? await RunAsync(server)
            : null;
    }

    private static async Task<ErrorFields?> RunOnPostgresAsync(ServerConnection server, bool keepsSequences)
    {
        var sequences = keepsSequences ? "" : "DISCARD SEQUENCES;";
        var sql = $"{Session}{sequences}SELECT pg_catalog.setseed({NewSeed()});{Prepared}";
        var answer = await ServerQuery.AskAsync(server, sql);
        if (!keepsSequences)
            server.SequencesOf = 0;
        StringBuilder removal = new();
        // The earlier function calls return rows with one column.
        foreach (var row in answer.Rows)
        {
            if (row is [{ } name, _])
                removal.Append("DEALLOCATE ").Append(Quote.Name(name)).Append(';');
        }

        return answer.Error is not null || removal.Length == 0
            ? answer.Error
            : await ServerQuery.RunAsync(server, removal.ToString());
    }
}
