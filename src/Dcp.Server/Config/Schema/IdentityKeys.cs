namespace Dcp.Server.Config.Schema;

/// <summary>The keys of an entry in [databases] about the names of clients for row-level security.</summary>
internal static class IdentityKeys
{
    private static readonly ChoiceKind<IdentitySource> s_sourceKind = new(
        ("user", IdentitySource.User),
        ("certificate", IdentitySource.Certificate),
        ("principal", IdentitySource.Principal)
    );

    public static IReadOnlyList<Key<DatabaseConfig>> All { get; } =
    [
        Key(
            "identity_setting",
            ValueKinds.Text,
            (i, v) => i with { SettingName = v },
            "Parameter, such as `app.user`, that passes the client's signed identity to each transaction. See "
                + "docs/row-security.md."
        ),
        Key(
            "identity",
            s_sourceKind,
            (i, v) => i with { Source = v },
            "Source of the identity: the login user (default), the certificate name or the Kerberos principal."
        ),
        Key(
            "identity_key_file",
            new ParsedKind<SigningKey>("a readable file containing 64 to 128 hexadecimal digits", SigningKey.Read)
            {
                FileRole = FileRole.Shared,
            },
            (i, v) => i with { Key = v },
            "Key that signs the identity.",
            database => database.Identity.Key?.File
        ),
    ];

    private static EntryKey<DatabaseConfig, T> Key<T>(
        string name,
        ValueKind<T> kind,
        Func<IdentityConfig, T, IdentityConfig> set,
        string description,
        Func<DatabaseConfig, string?>? getFile = null
    ) =>
        new(
            name,
            kind,
            (database, value) => database with { Identity = set(database.Identity, value) },
            description,
            getFile
        );
}
