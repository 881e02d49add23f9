namespace Dcp.Server.Config.Schema;

/// <summary>The keys of an entry in [databases] for passwords that expire.</summary>
internal static class PasswordKeys
{
    public static IReadOnlyList<Key<DatabaseConfig>> All { get; } =
    [
        Key(
            "password_command",
            new ParsedKind<string?>(
                "a command line, in which %h, %p, %d and %u expand to the host, port, database and user, and %% to %",
                text => CommandTemplate.Split(text) is null ? null : text
            ),
            (s, v) => s with { Command = v },
            "Command that prints a short-lived password for server connections. "
                + "See docs/managed-databases.md#short-lived-passwords."
        ),
        Key(
            "password_file",
            ValueKinds.CredentialFile,
            (s, v) => s with { File = v },
            "File from which each new server connection reads its password. `%u` expands to the user.",
            database => database.PasswordSource.File
        ),
        Key(
            "password_lifetime",
            ValueKinds.Period,
            (s, v) => s with { Lifetime = v },
            "How long the output of password_command is used. dcp refreshes it after 75% of this time. Default: 10min."
        ),
        Key(
            "password_timeout",
            ValueKinds.Period,
            (s, v) => s with { Timeout = v },
            "Timeout for password_command. Default: 10s."
        ),
    ];

    private static EntryKey<DatabaseConfig, T> Key<T>(
        string name,
        ValueKind<T> kind,
        Func<PasswordSource, T, PasswordSource> set,
        string description,
        Func<DatabaseConfig, string?>? getFile = null
    ) =>
        new(
            name,
            kind,
            (database, value) => database with { PasswordSource = set(database.PasswordSource, value) },
            description,
            getFile
        );
}
