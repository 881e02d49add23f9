using Dcp.Wire;

namespace Dcp.Server.Pools;

/// <summary>
/// <see cref="Cleaning"/> for a CockroachDB server. DISCARD ALL is slow in some versions and fills the log of others.
/// RESET ALL resets custom and hidden settings, which no table lists, and fails while the session reads historical
/// data.
/// </summary>
internal static class CockroachCleaning
{
    /// <summary>
    /// Sent one by one, because CockroachDB runs several statements in one query as a transaction, and not all of these
    /// may be in one.
    /// </summary>
    private static readonly string[] s_statements = ["RESET ROLE", "RESET ALL", "CLOSE ALL", "DEALLOCATE ALL"];

    /// <summary>Cleans the server. Returns an error if that has failed; otherwise null.</summary>
    internal static async Task<ErrorFields?> RunAsync(ServerConnection server)
    {
        var isDefault = FollowerReads.AreAll(server.Pool.Database.Config);
        var present = isDefault ? $"SET {FollowerReads.Setting} = off" : $"RESET {FollowerReads.Setting}";
        var error = await ServerQuery.RunAsync(server, present);
        // A version that does not know the setting has nothing to reset.
        if (error?.SqlState == SqlState.UndefinedObject)
            error = null;
        foreach (var statement in s_statements)
            error ??= await ServerQuery.RunAsync(server, statement);
        // The schema is looked up in the session's present database, which is the right one again by now.
        error ??= await FindTemporaryTablesAsync(server);
        if (error is null)
            server.Replies.Deallocated(null);
        return error;
    }

    /// <summary>
    /// Finds out whether the session may have temporary tables, which only closing the connection removes reliably.
    /// From the first one on, the session has a schema for them, whatever the present value of the setting that allows
    /// them.
    /// </summary>
    private static async Task<ErrorFields?> FindTemporaryTablesAsync(ServerConnection server)
    {
        var answer = await ServerQuery.AskAsync(server, "SELECT pg_catalog.pg_my_temp_schema()");
        return answer.Error is null && answer.Value != "0"
            ? ErrorFields.Error(SqlState.FeatureNotSupported, "the session may have temporary tables")
            : answer.Error;
    }
}
