using System.Security.Cryptography;
using System.Text;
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
    private const string DiscardAll = "DISCARD ALL";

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
        var error = server.IsCockroach
            ? await CockroachCleaning.RunAsync(server)
            : await RunOnPostgresAsync(server, keepsSequences);
        if (error is not null || !server.IsUsable)
            return error ?? ErrorFields.Fatal(SqlState.ConnectionFailure, "not in sync");
        server.Cleaned();
        return null;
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
    /// Gives the server back after running server_reset_query, if that is not empty. If the query fails, the server is
    /// closed.
    /// </summary>
    internal static async Task ReturnAsync(ServerConnection server, string query)
    {
        var pool = server.Pool;
        if (query.Length > 0)
        {
            pool.Testing(server);
            if (await ResetAsync(server, query) is { } error)
            {
                pool.Discard(server, $"reset query failed: {error.Message}");
                return;
            }
        }

        pool.Return(server);
    }

    /// <summary>Returns these settings to their values after the login. The next client gets its own again.</summary>
    internal static async Task<ErrorFields?> ResetSettingsAsync(ServerConnection server, string[] names)
    {
        var wanted = server.Parameters;
        foreach (var name in names)
            wanted = server.Own[name] is { } own ? wanted.With(name, own) : wanted.Without(name);

        if (ReferenceEquals(wanted, server.Parameters))
            return null;

        var error = await ServerQuery.RunAsync(server, wanted.ChangesFrom(server.Parameters));
        if (error is null)
            server.Parameters = wanted;

        return error;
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

    private static async Task<ErrorFields?> ResetAsync(ServerConnection server, string query)
    {
        if (query == DiscardAll && server.IsCockroach)
            return await RunAsync(server);
        var error = await ServerQuery.RunAsync(server, query);
        if (server.Own.Count > 0)
            error ??= await ServerQuery.RunAsync(server, server.Own.ChangesFrom(ParameterValues.Empty));
        if (error is not null || !server.IsUsable)
            return error ?? ErrorFields.Fatal(SqlState.ConnectionFailure, "not in sync");
        if (query == DiscardAll)
        {
            server.Cleaned();
            server.SequencesOf = 0;
            return null;
        }

        server.ForgetUnreported();
        if (!server.Channels.IsEmpty)
            server.Channels = ChannelSet.Unknown;
        return null;
    }

    private static async Task<ErrorFields?> RunOnPostgresAsync(ServerConnection server, bool keepsSequences)
    {
        var own = server.Own.ChangesFrom(ParameterValues.Empty);
        var sequences = keepsSequences ? "" : "DISCARD SEQUENCES;";
        var sql = $"{Session}{sequences}SELECT pg_catalog.setseed({NewSeed()});{own}{Prepared}";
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
