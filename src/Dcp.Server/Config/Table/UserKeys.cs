namespace Dcp.Server.Config.Table;

/// <summary>The keys of an entry in [users].</summary>
internal static class UserKeys
{
    public static IReadOnlyList<Key<UserConfig>> All { get; } =
    [
        .. from setting in SettingsTable.Declared
        where setting.IsPerUser
        select new OwnKey<UserConfig>(
            setting,
            setting.IsPerDatabase ? "the database entry" : null,
            user => user.Own,
            (user, own) => user with { Own = own }
        ),
    ];
}
