namespace Dcp.Server.Config.Table;

/// <summary>The keys of an entry in [databases] for passwords that expire.</summary>
internal static class PasswordKeys
{
    public static IReadOnlyList<Key<DatabaseConfig>> All { get; } =
    [
        Key(
            "password_command",
            new ParsedKind<string?>(
                "a command line, in which %h, %p, %d and %u expand to the host, port, database and user, and %% to %",
                text => CommandWords.Split(text) is null ? null : text
            ),
            (s, v) => s with { Command = v },
            "Command that prints a short-lived password for server connections. See docs/expiring-passwords.md."
        ),
        Key(
            "password_file",
            Kinds.File,
            (s, v) => s with { File = v },
            "File from which each new server connection reads its password. `%u` expands to the user."
        ),
        Key(
            "password_lifetime",
            Kinds.Period,
            (s, v) => s with { Lifetime = v },
            "How long the output of password_command is used. dcp refreshes it after 75% of this time. Default: 10min."
        ),
        Key(
            "password_timeout",
            Kinds.Period,
            (s, v) => s with { Limit = v },
            "Timeout for password_command. Default: 10s."
        ),
    ];

    private static EntryKey<DatabaseConfig, T> Key<T>(
        string name,
        ValueKind<T> kind,
        Func<PasswordSource, T, PasswordSource> set,
        string meaning
    ) =>
        new(
            name,
            kind,
            (database, value) => database with { PasswordSource = set(database.PasswordSource, value) },
            meaning
        );
}
