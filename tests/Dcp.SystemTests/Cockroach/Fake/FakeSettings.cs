using System.Text.RegularExpressions;

namespace Dcp.SystemTests.Cockroach.Fake;

/// <summary>
/// Imitates the settings of a CockroachDB session (its vars.go) on PostgreSQL: CockroachDB-only settings become custom
/// settings, and PostgreSQL-only settings are rejected.
/// </summary>
internal static partial class FakeSettings
{
    private const string CustomPrefix = "crdb.";

    /// <summary>Prefix for the names of the values that a RESET restores.</summary>
    private const string ResetValuePrefix = "crdb_reset.";

    /// <summary>Prefix that makes a name unknown, so that PostgreSQL returns its error for that.</summary>
    private const string UnknownPrefix = "dcp_unknown_";

    internal const string FollowerReadsName = "default_transaction_use_follower_reads";
    internal const string UnsafeInternalsName = "allow_unsafe_internals";
    internal const string DumpCompatibilityName = "pg_dump_compatibility";
    internal const string TempTablesName = "experimental_enable_temp_tables";

    /// <summary>CockroachDB-only settings: name, default, and whether pg_settings omits the setting.</summary>
    private static readonly (string Name, string Default, bool IsHidden)[] s_cockroachOnly =
    [
        (FollowerReadsName, "off", false),
        (TempTablesName, "off", false),
        ("default_transaction_quality_of_service", "regular", false),
        ("default_transaction_priority", "normal", false),
        ("prepared_statements_cache_size", "0 B", false),
        ("allow_prepare_as_opt_plan", "off", true),
        ("tracing", "off", true),
        ("database", "", true),
    ];

    /// <summary>Settings that both PostgreSQL and CockroachDB have.</summary>
    private static readonly HashSet<string> s_sharedSettings = new(StringComparer.OrdinalIgnoreCase)
    {
        "application_name",
        "bytea_output",
        "client_encoding",
        "client_min_messages",
        "datestyle",
        "default_transaction_isolation",
        "default_transaction_read_only",
        "extra_float_digits",
        "idle_in_transaction_session_timeout",
        "idle_session_timeout",
        "intervalstyle",
        "lock_timeout",
        "role",
        "row_security",
        "search_path",
        "server_version",
        "server_version_num",
        "session_authorization",
        "standard_conforming_strings",
        "statement_timeout",
        "synchronous_commit",
        "timezone",
        "transaction_isolation",
        "transaction_read_only",
    };

    /// <summary>Keywords that can stand in the position of a setting's name.</summary>
    private static readonly HashSet<string> s_keywords = new(StringComparer.OrdinalIgnoreCase)
    {
        "all",
        "transaction",
        "session",
        "local",
        "time",
        "cluster",
        "names",
        "authorization",
        "characteristics",
        "locality",
        "transfer",
    };

    private static IEnumerable<(string Name, string Default, bool IsHidden)> GetCockroachOnly(FakeVersion version)
    {
        foreach (var setting in s_cockroachOnly)
            yield return setting;
        if (version.HasUnsafeInternalsSetting)
            yield return (UnsafeInternalsName, version.RestrictsInternals ? "off" : "on", false);
        if (version.HasDumpCompatibility)
            yield return (DumpCompatibilityName, "off", false);
    }

    /// <summary>
    /// Formats startup options that define all CockroachDB-only settings, with the values that the client has
    /// requested.
    /// </summary>
    internal static string FormatOptions(FakeVersion version, IReadOnlyDictionary<string, string> requestedValues) =>
        string.Join(
            ' ',
            GetCockroachOnly(version)
                .Select(setting =>
                    (setting.Name, Value: Escape(requestedValues.GetValueOrDefault(setting.Name, setting.Default)))
                )
                .Select(setting =>
                    $"-c {CustomPrefix}{setting.Name}={setting.Value} -c {ResetValuePrefix}{setting.Name}={setting.Value}"
                )
                // Follower reads are read-only.
                .Append(
                    requestedValues.GetValueOrDefault(FollowerReadsName) == "on"
                        ? "-c default_transaction_read_only=on"
                        : ""
                )
        );

    /// <summary>
    /// Checks whether a startup parameter is passed to PostgreSQL. CockroachDB only logs unknown ones.
    /// </summary>
    internal static bool IsForPostgres(string name) =>
        name.Contains('.', StringComparison.Ordinal) || s_sharedSettings.Contains(name);

    internal static bool IsCockroachOnly(FakeVersion version, string name) =>
        GetCockroachOnly(version).Any(setting => setting.Name.Equals(name, StringComparison.OrdinalIgnoreCase));

    /// <summary>
    /// Translates setting names for PostgreSQL, and replaces the catalog views whose content differs in CockroachDB.
    /// </summary>
    internal static string Rewrite(FakeVersion version, string sql)
    {
        sql = SetResetShowRegex()
            .Replace(sql, match => match.Groups["head"].Value + TranslateName(version, match.Groups["name"].Value));
        sql = QuotedNameRegex()
            .Replace(sql, match =>
                IsCockroachOnly(version, match.Groups["name"].Value)
                    ? $"({match.Groups["lead"].Value}'{CustomPrefix}{match.Groups["name"].Value}'"
                    : match.Value
            );
        sql = BoundNameRegex().Replace(sql, match => TranslateParameter(version, match.Value));
        if (sql.Contains("pg_settings", StringComparison.Ordinal))
            sql = PgSettingsRegex()
                .Replace(
                    sql.Replace("pg_catalog.current_setting(name)", "shown", StringComparison.Ordinal),
                    BuildSettingsView(version)
                );
        return PreparedListRegex().Replace(sql, PreparedListSql);
    }

    /// <summary>PostgreSQL's error for an unknown setting, with the name that the client used.</summary>
    internal static string RestoreName(string error) => error.Replace(UnknownPrefix, "", StringComparison.Ordinal);

    /// <summary>
    /// Builds an expression that translates a setting name in a bind parameter, except tracing, which only SET can
    /// change.
    /// </summary>
    private static string TranslateParameter(FakeVersion version, string parameter)
    {
        var names = string.Join(
            ',',
            GetCockroachOnly(version).Select(setting => setting.Name).Where(name => name != "tracing")
        );
        return $"CASE WHEN {parameter}::text = ANY('{{{names}}}') THEN '{CustomPrefix}' ELSE '' END || {parameter}";
    }

    private static string TranslateName(FakeVersion version, string name)
    {
        var unquoted = name.Trim('"');
        if (IsCockroachOnly(version, unquoted))
            return CustomPrefix + unquoted;
        return
            s_sharedSettings.Contains(unquoted)
            || s_keywords.Contains(unquoted)
            || unquoted.Contains('.', StringComparison.Ordinal)
            ? name
            : UnknownPrefix + unquoted;
    }

    /// <summary>
    /// pg_settings leaves out hidden and custom settings, and has some that describe the current transaction
    /// (pg_catalog.go, vars.go).
    /// </summary>
    private static string BuildSettingsView(FakeVersion version)
    {
        var resetValueSql = version.HasTwoTimeoutFormats
            ? "CASE WHEN name LIKE '%timeout' AND reset_val='0' THEN '0s' ELSE reset_val END"
            : "reset_val";
        var setting = string.Concat(
            GetCockroachOnly(version)
                .Where(setting => !setting.IsHidden)
                .Select(setting =>
                    $" UNION ALL SELECT '{setting.Name}',current_setting('{CustomPrefix}{setting.Name}'),current_setting('{CustomPrefix}{setting.Name}'),current_setting('{ResetValuePrefix}{setting.Name}'),'user'"
                )
        );
        if (version.ListsRetryBackoff)
            setting += " UNION ALL SELECT 'initial_retry_backoff_for_read_committed','2','2','2ms','user'";
        return $"(SELECT name,setting,pg_catalog.current_setting(name) AS shown,{resetValueSql} AS reset_val,'user' AS context FROM pg_catalog.pg_settings"
            + $" WHERE lower(name) IN ({string.Join(',', s_sharedSettings.Select(name => $"'{name}'"))}) AND name NOT IN ('transaction_read_only')"
            + $" UNION ALL SELECT 'transaction_read_only',current_setting('{CustomPrefix}{FollowerReadsName}'),current_setting('{CustomPrefix}{FollowerReadsName}'),'off','user'"
            + $"{setting}) AS pg_settings";
    }

    /// <summary>
    /// CockroachDB reformats the text of a PREPARE, and writes its name without quotes (pg_catalog.go).
    /// </summary>
    private const string PreparedListSql =
        """(SELECT name,from_sql,'PREPARE '||name||regexp_replace(statement,'^\s*prepare\s+("([^"]|"")+"|[^\s(]+)','','i') AS statement FROM pg_catalog.pg_prepared_statements) AS pg_prepared_statements""";

    private static string Escape(string value) =>
        value.Replace("\\", "\\\\", StringComparison.Ordinal).Replace(" ", "\\ ", StringComparison.Ordinal);

    [GeneratedRegex(
        """(?<=^|;)(?<head>\s*(?:set|reset|show)\s+(?:(?:session|local)\s+)?)(?<name>"?[a-z_][\w.]*"?)""",
        RegexOptions.IgnoreCase
    )]
    private static partial Regex SetResetShowRegex();

    [GeneratedRegex("""\((?<lead>\s*)'(?<name>\w+)'""")]
    private static partial Regex QuotedNameRegex();

    [GeneratedRegex(@"(?<=\bset_config\()\$\d+")]
    private static partial Regex BoundNameRegex();

    [GeneratedRegex(@"(?:pg_catalog\.)?pg_settings\b")]
    private static partial Regex PgSettingsRegex();

    [GeneratedRegex(@"(?<=from\s+)(?:pg_catalog\.)?pg_prepared_statements\b", RegexOptions.IgnoreCase)]
    private static partial Regex PreparedListRegex();
}
