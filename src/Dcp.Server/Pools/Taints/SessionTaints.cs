using Dcp.Server.Sql;

namespace Dcp.Server.Pools;

/// <summary>
/// Finds the taints that a client in session pooling has left. dcp does not follow its calls, so it asks the server. It
/// reads the catalog only if a client or a function sets a custom setting at all.
/// </summary>
internal static class SessionTaints
{
    /// <summary>A column that says whether a function may set a custom setting.</summary>
    internal const string HasDefiningCodeColumn =
        "EXISTS(SELECT FROM pg_proc WHERE oid>=16384 AND prosrc~*"
        + "'set_config|[[:<:]]set[[:space:]]+((local|session)[[:space:]]+)?[a-z0-9_\"]+[.]')";

    /// <summary>PL/pgSQL defines its settings when a backend first uses it.</summary>
    private const string LacksPlpgsqlSql =
        "SELECT pg_catalog.current_setting('plpgsql.variable_conflict',true) IS NULL";

    /// <summary>For a server that was reset after its client. False if the taints are unknown.</summary>
    internal static async ValueTask<bool> RecordAsync(ServerConnection server)
    {
        var schema = server.Pool.Database.Schema;
        if (
            (server.Taints.HasDefinedSettings || schema.Taints.HasDefiningCode)
            && schema.IsRefreshDue(server.Pool, server.Reactor.Now)
            && !await schema.RefreshAsync(server)
        )
            return false;

        await RecordLayoutAsync(server, schema.Taints.Layouts);
        if (schema.Taints is not { HasDefiningCode: true, TestedSettings: [_, ..] names })
            return true;

        var result = await CatalogReader.QueryAsync(
            server,
            GetSql(names),
            server.Pool.Settings.EffectiveConnectTimeout
        );
        foreach (var row in result.Rows)
            server.Taints.OnSettingUsed(row[0]);
        return result.Error is null;
    }

    /// <summary>A session may have used any path, but only PL/pgSQL keeps a row type.</summary>
    private static async ValueTask RecordLayoutAsync(ServerConnection server, RowLayouts? layouts)
    {
        var timeout = server.Pool.Settings.EffectiveConnectTimeout;
        var isBlank =
            layouts is { ConstantSettings: [] }
            && await CatalogReader.QueryAsync(server, LacksPlpgsqlSql, timeout) is { Error: null, FirstValue: "t" };
        server.Taints.TrackLayouts(isBlank ? layouts : null);
    }

    /// <summary>Asks for the settings that are empty, although neither a module nor a default defines them.</summary>
    private static string GetSql(string[] names) =>
        $"{CatalogQueries.SetupSql}SELECT n FROM unnest(ARRAY[{string.Join(',', names.Select(Quote.Literal))}]) n "
        + "WHERE CASE WHEN current_setting(n,true)='' THEN NOT EXISTS(SELECT FROM pg_settings WHERE lower(name)=lower(n)) "
        + "AND NOT EXISTS(SELECT FROM pg_db_role_setting WHERE lower(n)||'='=ANY(setconfig) "
        + "AND setdatabase IN (0,(SELECT oid FROM pg_database WHERE datname=current_database())) "
        + "AND setrole IN (0,(SELECT oid FROM pg_roles WHERE rolname=session_user))) END";
}
