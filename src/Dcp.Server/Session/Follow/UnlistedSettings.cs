using Dcp.Server.Pools;
using Dcp.Server.Sql;

namespace Dcp.Server.Session;

/// <summary>The settings that the question for all settings names, because the database does not list them.</summary>
internal static class UnlistedSettings
{
    /// <summary>
    /// No database lists custom settings. CockroachDB also omits a setting that has its default value, whether by SET
    /// or by RESET. A startup parameter that is missing from an answer counts as reset, so all others are named.
    /// </summary>
    internal static IReadOnlyList<string> Of(ClientSession session, ServerConnection server)
    {
        var custom = server.Pool.Database.Effects.Custom.All;
        if (server.Dialect.HasSettingSources || session.StartupValues is not { } startup)
            return custom;

        var ledger = session.FollowedState?.Ledger;
        return
        [
            .. custom,
            .. from name in startup.Values.Names
            where !ParameterValues.IsRole(name) && !SettingNames.IsCustom(name)
            where !startup.AreLost || ledger?.MayHaveReset(name, inCode: startup.MayHaveReset(name)) == false
            select name,
        ];
    }
}
