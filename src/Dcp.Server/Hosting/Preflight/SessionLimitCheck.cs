using Dcp.Server.Config;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Hosting;

/// <summary>Names the stored code that meets a limit of pooling, before an application does.</summary>
internal static class SessionLimitCheck
{
    private const int MaxNames = 10;

    /// <summary>Tells a missing custom setting from an empty one. Within nullif, both are the same.</summary>
    private const string NullTest =
        @"'coalesce\s*\([\s(]*current_setting\s*\(\s*''[^'']*[.]"
        + @"|current_setting\s*\(\s*''[^'']*[.][^()]*\)\s*is\s+(not\s+)?null'";

    private static readonly string s_sql =
        $"{CatalogQueries.SetupSql}SET LOCAL standard_conforming_strings=on;"
        + "(SELECT 'null',concat('policy ',quote_ident(polname),' on ',polrelid::regclass) FROM pg_policy "
        + $"WHERE concat(pg_get_expr(polqual,polrelid),' ',pg_get_expr(polwithcheck,polrelid))~*{NullTest} "
        + "UNION ALL SELECT 'null',concat('function ',oid::regprocedure) FROM pg_proc "
        + $"WHERE oid>=16384 AND prosrc~*{NullTest} ORDER BY 2 LIMIT {MaxNames}) UNION ALL "
        + $"(SELECT 'global',concat('function ',oid::regprocedure) FROM {ExtensionState.GlobalUsers} "
        + $"ORDER BY 2 LIMIT {MaxNames})";

    internal static async Task CheckAsync(DatabaseConfig entry, ServerConnection server, ProblemList problems)
    {
        var globalEffect =
            server.Pool.Settings.PoolMode == PoolMode.Session
                ? "so dcp closes each server connection after its client"
                : "so its callers are pinned, unless it only fills a cache";
        foreach (var row in (await CatalogReader.QueryAsync(server, s_sql)).Rows)
        {
            var subject = $"database \"{entry.Name}\": {Printable.Sanitize(row[1]!)}";
            if (row[0] == "global")
                problems.Note(entry.At, $"{subject} uses a global variable, {globalEffect}");
            else
                problems.Warning(
                    entry.At,
                    $"{subject} tests a custom setting for NULL, but it is empty once another client has set it: "
                        + "use nullif(current_setting(...), '')"
                );
        }
    }
}
