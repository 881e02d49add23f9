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
        var custom = server.Pool.Database.Schema.CustomSettings.All;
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
}
