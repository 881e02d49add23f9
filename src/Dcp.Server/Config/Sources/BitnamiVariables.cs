using Dcp.Server.Config.Ini;
using Dcp.Server.Config.Schema;

namespace Dcp.Server.Config;

/// <summary>The variables of the image bitnami/pgbouncer, with that image's defaults.</summary>
internal static class BitnamiVariables
{
    private const string Prefix = "PGBOUNCER_";
    private const string HostVariable = "POSTGRESQL_HOST";
    private const string PasswordVariable = "POSTGRESQL_PASSWORD";
    private const string DatabaseVariable = "PGBOUNCER_DATABASE";

    /// <summary>Settings whose variable has another name.</summary>
    private static readonly (string Variable, string Setting)[] s_renamedSettings =
    [
        ("PGBOUNCER_PORT", "listen_port"),
        ("PGBOUNCER_LISTEN_ADDRESS", "listen_addr"),
        ("PGBOUNCER_LOG_FILE", "logfile"),
        ("PGBOUNCER_SOCKET_DIR", "unix_socket_dir"),
        ("PGBOUNCER_SOCKET_MODE", "unix_socket_mode"),
        ("PGBOUNCER_SOCKET_GROUP", "unix_socket_group"),
    ];

    /// <summary>
    /// Settings whose PGBOUNCER_ variable the image ignores, or uses differently. Projects use PGBOUNCER_USER for their
    /// application's login.
    /// </summary>
    private static readonly string[] s_ignoredSettings =
    [
        "user",
        "conffile",
        "auth_user",
        "listen_port",
        "listen_addr",
    ];

    /// <summary>
    /// Returns true if Bitnami's variables name the database. POSTGRESQL_HOST wins over DATABASE_URL, which in a shared
    /// env file may be the application's URL for dcp.
    /// </summary>
    internal static bool SpecifiesDatabase(EnvironmentVariables variables) =>
        variables.HasAny(HostVariable)
        || (
            variables.HasAny(PasswordVariable, DatabaseVariable, GetDsnVariable(0))
            && !EdoburuVariables.SpecifiesDatabase(variables)
        );

    /// <summary>Reads the whole configuration.</summary>
    internal static void Read(VariableEntries entries)
    {
        Position at = new("default of bitnami/pgbouncer", 0);
        entries.SetDefaults(
            at,
            ("listen_addr", "0.0.0.0"),
            ("auth_type", "scram-sha-256"),
            ("admin_users", GetUser(entries)),
            ("ignore_startup_parameters", "extra_float_digits"),
            ("server_tls_sslmode", "disable")
        );
        ImageFiles.UseUserList(ImageFiles.BitnamiDirectory, entries, at);
        foreach (var setting in SettingsTable.All.Select(known => known.Name).Except(s_ignoredSettings))
            entries.Set(setting, entries.Read(Prefix + setting.ToUpperInvariant()));
        foreach (var (variable, setting) in s_renamedSettings)
            entries.Set(setting, entries.Read(variable));
        ReadDatabases(entries, at);
        ReadUsers(entries);
        if (
            entries.ReadPassword(PasswordVariable) is null
            && entries.Find("auth_file") is null
            && !entries.Problems.HasErrors
        )
        {
            if (entries.Find("auth_type")?.Value == "trust")
                entries.AddUser(GetUser(entries), "");
            else
                entries.Problems.Error(
                    new Position(PasswordVariable, 0),
                    "this variable is required: set it or its _FILE variant"
                );
        }
    }

    /// <summary>Reads the users alone. The image adds them even if a pgbouncer.ini is mounted.</summary>
    internal static void ReadUsers(VariableEntries entries)
    {
        if (entries.ReadPassword(PasswordVariable) is { } password)
            entries.AddUser(GetUser(entries), password);
        entries.AddUsers(entries.Read("PGBOUNCER_USERLIST"));
    }

    private static void ReadDatabases(VariableEntries entries, Position at)
    {
        var entryName = entries.ReadUnquoted(DatabaseVariable, '"')?.Value ?? "postgres";
        if (entryName.Contains("://", StringComparison.Ordinal))
        {
            entries.Problems.Error(
                new Position(DatabaseVariable, 0),
                "expected a database name; put a URL in DATABASE_URL"
            );
            return;
        }

        var host = entries.ReadUnquoted(HostVariable) ?? new("postgresql", at);
        var dbName = entries.ReadUnquoted("POSTGRESQL_DATABASE")?.Value;
        entries.AddDatabase(
            entryName,
            host.At,
            [
                ("host", host.Value),
                ("port", entries.ReadUnquoted("POSTGRESQL_PORT")?.Value),
                ("dbname", entryName == WildcardEntry.CatchAll ? null : dbName),
                ("user", IsEnabled("PGBOUNCER_SET_DATABASE_USER") ? GetUser(entries) : null),
                (
                    "password",
                    IsEnabled("PGBOUNCER_SET_DATABASE_PASSWORD") ? entries.ReadPassword(PasswordVariable) : null
                ),
                ("auth_user", entries.ReadUnquoted("PGBOUNCER_AUTH_USER")?.Value),
                ("connect_query", ReadConnectQuery(entries)),
            ]
        );
        for (var i = 0; entries.Read(GetDsnVariable(i)) is { } dsn; i++)
            entries.AddLines(Sections.Databases, dsn);

        bool IsEnabled(string variable) => entries.Read(variable)?.Value.ToLowerInvariant() is "yes" or "true" or "1";
    }

    /// <summary>
    /// Reads the connect query. The image wraps it in single quotes without escaping, so users double the quotes
    /// inside. A query that would be invalid in the image is taken literally.
    /// </summary>
    private static string? ReadConnectQuery(VariableEntries entries)
    {
        var query = entries.Read("PGBOUNCER_CONNECT_QUERY")?.Value;
        var rest = $"'{query}'".AsSpan();
        return QuotedText.TryRead(ref rest, out var text) && rest.IsEmpty && text.Count('\'') % 2 == 0 ? text : query;
    }

    private static string GetUser(VariableEntries entries) => entries.Read("POSTGRESQL_USERNAME")?.Value ?? "postgres";

    private static string GetDsnVariable(int number) => $"{Prefix}DSN_{number}";
}
