namespace Dcp.Server.Config.Schema;

/// <summary>The keys of an entry in [users].</summary>
internal static class UserKeys
{
    public static IReadOnlyList<Key<UserConfig>> All { get; } =
    [
        .. from setting in SettingsTable.Declared
        where setting.IsPerUser
        select new OverrideKey<UserConfig>(
            setting,
            setting.IsPerDatabase ? "the database entry" : null,
            user => user.Overrides,
            (user, overrides) => user with { Overrides = overrides }
        ),
    ];
}
