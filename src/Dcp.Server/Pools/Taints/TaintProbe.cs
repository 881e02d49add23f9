using Dcp.Server.Sql;

namespace Dcp.Server.Pools;

/// <summary>Asks a server for the custom settings that its clients have defined, and records them as taints.</summary>
internal static class TaintProbe
{
    /// <summary>For a server that was reset, so that a value is a default. False if the query has failed.</summary>
    internal static Task<bool> RecordEmptyAsync(ServerConnection server, string[] names) =>
        RecordAsync(server, names, condition: "=''");

    /// <summary>
    /// For an idle server from another process, which may still have its last client's values. Without an answer, all
    /// <see cref="ServerTaints.SettingsToProbe"/> are taints. False if the server can no longer be used.
    /// </summary>
    internal static async Task<bool> RecordInheritedAsync(ServerConnection server)
    {
        var names = server.Taints.SettingsToProbe!;
        if (!server.Dialect.HasNativeCatalog || !await RecordAsync(server, names, condition: " IS NOT NULL"))
            Array.ForEach(names, server.Taints.OnSettingUsed);
        server.Taints.OnProbed();
        return server.IsUsable;
    }

    private static async Task<bool> RecordAsync(ServerConnection server, string[] names, string condition)
    {
        var timeout = server.Pool.Settings.EffectiveConnectTimeout;
        var result = await CatalogReader.QueryAsync(server, GetSql(names, condition), timeout);
        foreach (var row in result.Rows)
            server.Taints.OnSettingUsed(row[0]);
        return result.Error is null;
    }

    /// <summary>Asks for the settings whose value meets the condition, and is from no module and no default.</summary>
    private static string GetSql(string[] names, string condition) =>
        $"{CatalogQueries.SetupSql}SELECT n FROM unnest(ARRAY[{string.Join(',', names.Select(Quote.Literal))}]) n "
        + $"WHERE CASE WHEN current_setting(n,true){condition} "
        + "THEN NOT EXISTS(SELECT FROM pg_settings WHERE lower(name)=lower(n)) "
        + "AND NOT EXISTS(SELECT FROM pg_db_role_setting WHERE lower(n)||'='||current_setting(n,true)=ANY(setconfig) "
        + "AND setdatabase IN (0,(SELECT oid FROM pg_database WHERE datname=current_database())) "
        + "AND setrole IN (0,(SELECT oid FROM pg_roles WHERE rolname=session_user))) END";
}
