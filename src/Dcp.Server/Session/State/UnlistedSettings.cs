using Dcp.Server.Pools;
using Dcp.Server.Sql;

namespace Dcp.Server.Session;

/// <summary>The settings that a full probe must query by name, because pg_settings does not list them.</summary>
internal static class UnlistedSettings
{
    /// <summary>
    /// No database lists custom settings. CockroachDB also omits a setting that has its default value, whether by SET
    /// or by RESET. A startup parameter that is missing from a response counts as reset, so all others are named.
    /// </summary>
    internal static IReadOnlyList<string> GetNames(ClientSession session, ServerConnection server)
    {
        var custom = GetCustomNames(session, server.Pool.Database);
        if (server.Dialect.HasSettingSources || session.StartupDefaults is not { } startup)
            return custom;

        return
        [
            .. custom,
            .. from name in startup.Values.Names
            where !ParameterValues.IsRoleSetting(name) && !SettingNames.IsCustom(name)
            where startup.IsIntact(server, name)
            select name,
        ];
    }

    /// <summary>The database's names and the client's own. The identity is never one of a client's settings.</summary>
    private static IReadOnlyList<string> GetCustomNames(ClientSession session, Database database)
    {
        var (shared, identity) = (database.Schema.CustomSettings.All, database.Config.Identity.SettingName);
        if (session is { DefinedCustomSettings: [], Overrides.Count: 0 } && identity is null)
            return shared;

        return
        [
            .. shared
                .Union(session.DefinedCustomSettings.Concat(session.Overrides.Names), StringComparer.OrdinalIgnoreCase)
                .Where(name => SettingNames.IsCustom(name) && !SettingNames.AreEqual(name, identity ?? ""))
                .Order(StringComparer.Ordinal),
        ];
    }
}
