using Dcp.Server.Config.Schema;

namespace Dcp.Server.Config;

/// <summary>Warns about variables and scripts that were meant for an image of PgBouncer, and have no effect.</summary>
internal static class IgnoredVariables
{
    private const string InitScriptsDirectory = "/docker-entrypoint-initdb.d";

    private static readonly string[] s_imagePrefixes = ["PGBOUNCER_", "POSTGRESQL_", "BITNAMI_", "DATABASES_"];

    private static readonly string[] s_databaseVariables =
    [
        "DATABASE_URL",
        "DATABASE_URLS",
        "DB_HOST",
        "DB_PORT",
        "DB_NAME",
        "DB_USER",
        "DB_PASSWORD",
    ];

    /// <summary>Call this after all variables have been read.</summary>
    /// <param name="file">The configuration file; null for none.</param>
    internal static void Report(VariableEntries entries, string? file)
    {
        foreach (var name in entries.UnreadNames.Where(name => entries.Variables[name] != ""))
        {
            if (GetIgnoreReason(name, file) is { } reason)
                entries.Problems.Warning(new Position(name, 0), $"this variable is ignored: {reason}");
        }

        var scriptsDirectory = entries.Variables.RootDirectory + InitScriptsDirectory;
        if (Directory.Exists(scriptsDirectory))
            entries.Problems.Warning(new Position(scriptsDirectory, 0), "dcp does not run init scripts");
    }

    /// <summary>Null if the variable has nothing to do with a pooler.</summary>
    private static string? GetIgnoreReason(string name, string? file)
    {
        var unprefixed = name.StartsWith(s_imagePrefixes[0], StringComparison.Ordinal)
            ? name[s_imagePrefixes[0].Length..]
            : name;
        var setting = unprefixed is "USER" or "CONFFILE" ? null : SettingsTable.Find(unprefixed.ToLowerInvariant());
        var isImageVariable =
            s_imagePrefixes.Any(prefix => name.StartsWith(prefix, StringComparison.Ordinal))
            || s_databaseVariables.Contains(VariableEntries.WithoutFileSuffix(name));
        return name switch
        {
            "PGBOUNCER_EXTRA_FLAGS" => "for --verbose, set DCP_VERBOSE=1",
            "PGBOUNCER_INIT_SLEEP_TIME" or "PGBOUNCER_INIT_MAX_RETRIES" =>
                "dcp starts immediately and connects to the database when a client needs it",
            "PGBOUNCER_DAEMON_USER" or "PGBOUNCER_DAEMON_GROUP" => "dcp runs as the container's user",
            "PGBOUNCER_FORCE_INITSCRIPTS" => "dcp does not run init scripts",
            "PGBOUNCER_FAIL_ON_INVALID_DSN_FILE" => "a file that cannot be read is always an error",
            _ when setting is not null => $"to set {setting.Name}, use {DcpVariables.GetVariableName(setting.Name)}",
            _ when !isImageVariable => null,
            _ when file is not null => $"the configuration is in {file}",
            _ => "'dcp help containers' lists the variables that can be combined",
        };
    }
}
