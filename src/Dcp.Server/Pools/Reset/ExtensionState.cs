using Dcp.Server.Telemetry;

namespace Dcp.Server.Pools;

/// <summary>
/// Removes the state of extensions that a statement could have reached. Often it has not, as in an error handler, and
/// one query costs the database far less than a new connection. On the server's reactor.
/// </summary>
internal static class ExtensionState
{
    /// <summary>
    /// Closes dblink's connections, and returns whether hypopg or orafce is loaded. Each defines its settings then.
    /// </summary>
    private const string Sql =
        "SET LOCAL search_path=pg_catalog,pg_temp;"
        + "DO $$DECLARE s text:=(SELECT extnamespace::regnamespace FROM pg_extension WHERE extname='dblink');"
        + "BEGIN IF s IS NULL THEN RETURN;END IF;"
        + "EXECUTE format('SELECT %1$s.dblink_disconnect(c) FROM unnest(%1$s.dblink_get_connections()) c',s);"
        + "BEGIN EXECUTE format('SELECT %s.dblink_disconnect()',s);"
        + "EXCEPTION WHEN connection_does_not_exist THEN END;END$$;"
        + "SELECT coalesce(current_setting('hypopg.enabled',true),current_setting('orafce.timezone',true)) IS NOT NULL";

    /// <summary>For an in-sync server that the caller owns. False if the server had to be closed.</summary>
    internal static async ValueTask<bool> RemoveOrCloseAsync(ServerConnection server)
    {
        if (!server.Residue.MayHaveExtensionState)
            return true;

        server.Residue.MayHaveExtensionState = false;
        if (await CatalogReader.QueryAsync(server, Sql) is { Error: null, FirstValue: "f" } && server.IsUsable)
            return true;

        server.Pool.Replacements.Add("an extension has state that no reset removes");
        server.Pool.Discard(server, CloseReason.NotResettable);
        return false;
    }
}
