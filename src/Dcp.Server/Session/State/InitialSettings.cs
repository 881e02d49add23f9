using Dcp.Server.Sql;

namespace Dcp.Server.Session;

/// <summary>The settings that a client has from its login, or from another process.</summary>
internal static class InitialSettings
{
    /// <summary>Registers their names. If the server cannot be asked for one, the client keeps its server.</summary>
    internal static void Register(ClientSession session)
    {
        foreach (var (name, _) in session.Overrides.Items)
        {
            session.Pool!.Database.Schema.CustomSettings.AddRecent(name);

            // Its default has to be known before a RESET, because it cannot be queried within a transaction.
            if (
                SettingNames.IsUnlisted(name)
                && session.IsStateKnown
                && !session.TryDefineCustomSetting(name)
                && session.StateTracker is { } tracker
            )
                tracker.Pins |= StateEffects.UnknownSettingName;
        }
    }
}
