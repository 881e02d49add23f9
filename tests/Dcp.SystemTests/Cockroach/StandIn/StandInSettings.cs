using System.Text.RegularExpressions;

namespace Dcp.SystemTests.Cockroach.StandIn;

/// <summary>
/// Imitates the settings of a CockroachDB session (its vars.go) on PostgreSQL: those that only CockroachDB has become
/// custom ones, and those that only PostgreSQL has are refused.
/// </summary>
internal static partial class StandInSettings
{
    private const string Prefix = "crdb.";

    /// <summary>Prefix for the names of the values that a RESET restores.</summary>
    private const string AtLogin = "crdb_reset.";

    /// <summary>Prefix that makes a name unknown, so that PostgreSQL returns its error for that.</summary>
    private const string Unknown = "dcp_unknown_";

    internal const string FollowerReads = "default_transaction_use_follower_reads";
    internal const string UnsafeInternals = "allow_unsafe_internals";
    internal const string TemporaryTables = "experimental_enable_temp_tables";

    /// <summary>Only CockroachDB has them: name, default, and whether pg_settings leaves them out.</summary>
    private static readonly (string Name, string Default, bool IsHidden)[] s_own =
    [
        (FollowerReads, "off", false),
        (TemporaryTables, "off", false),
        ("default_transaction_quality_of_service", "regular", false),
        ("default_transaction_priority", "normal", false),
        ("prepared_statements_cache_size", "0 B", false),
        ("allow_prepare_as_opt_plan", "off", true),
        ("tracing", "off", true),
    ];

    /// <summary>Those of PostgreSQL that CockroachDB knows too.</summary>
    private static readonly HashSet<string> s_shared = new(StringComparer.OrdinalIgnoreCase)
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

    /// <summary>Not names of settings, where one could be.</summary>
    private static readonly HashSet<string> s_words = new(StringComparer.OrdinalIgnoreCase)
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

    private static IEnumerable<(string Name, string Default, bool IsHidden)> Own(StandInVersion version) =>
        version.KnowsUnsafeInternals
            ? s_own.Append((UnsafeInternals, version.ClosesInternals ? "off" : "on", false))
            : s_own;

    /// <summary>Startup options that define all of them, with the values that the client has requested.</summary>
    internal static string Options(StandInVersion version, IReadOnlyDictionary<string, string> asked) =>
        string.Join(
            ' ',
            Own(version)
                .Select(own => (own.Name, Value: Escape(asked.GetValueOrDefault(own.Name, own.Default))))
                .Select(own => $"-c {Prefix}{own.Name}={own.Value} -c {AtLogin}{own.Name}={own.Value}")
                // The past cannot be changed.
                .Append(asked.GetValueOrDefault(FollowerReads) == "on" ? "-c default_transaction_read_only=on" : "")
        );

    /// <summary>A parameter of a startup packet that CockroachDB passes over, with a line in its log.</summary>
    internal static bool IsForPostgres(string name) =>
        name.Contains('.', StringComparison.Ordinal) || s_shared.Contains(name);

    internal static bool IsOwn(StandInVersion version, string name) =>
        Own(version).Any(own => own.Name.Equals(name, StringComparison.OrdinalIgnoreCase));

    /// <summary>Translates the names for PostgreSQL, and the lists in which CockroachDB has other content.</summary>
    internal static string Change(StandInVersion version, string sql)
    {
        sql = Verb().Replace(sql, match => match.Groups["head"].Value + NameOf(version, match.Groups["name"].Value));
        sql = Quoted()
            .Replace(sql, match =>
                IsOwn(version, match.Groups["name"].Value)
                    ? $"({match.Groups["lead"].Value}'{Prefix}{match.Groups["name"].Value}'"
                    : match.Value
            );
        sql = BoundName().Replace(sql, match => Translated(version, match.Value));
        if (sql.Contains("pg_settings", StringComparison.Ordinal))
            sql = SettingsList()
                .Replace(
                    sql.Replace("pg_catalog.current_setting(name)", "shown", StringComparison.Ordinal),
                    List(version)
                );
        return Prepared().Replace(sql, PreparedList);
    }

    /// <summary>PostgreSQL's error for an unknown setting, with the name that the client used.</summary>
    internal static string Restore(string error) => error.Replace(Unknown, "", StringComparison.Ordinal);

    /// <summary>An expression that translates a name in a parameter. Only SET knows tracing.</summary>
    private static string Translated(StandInVersion version, string parameter)
    {
        var names = string.Join(',', Own(version).Select(own => own.Name).Where(name => name != "tracing"));
        return $"CASE WHEN {parameter}::text = ANY('{{{names}}}') THEN '{Prefix}' ELSE '' END || {parameter}";
    }

    private static string NameOf(StandInVersion version, string name)
    {
        var bare = name.Trim('"');
        if (IsOwn(version, bare))
            return Prefix + bare;
        return s_shared.Contains(bare) || s_words.Contains(bare) || bare.Contains('.', StringComparison.Ordinal)
            ? name
            : Unknown + bare;
    }

    /// <summary>
    /// pg_settings leaves out hidden and custom settings, and has some that tell of the running transaction
    /// (pg_catalog.go, vars.go).
    /// </summary>
    private static string List(StandInVersion version)
    {
        var reset = version.WritesTimeoutsTwoWays
            ? "CASE WHEN name LIKE '%timeout' AND reset_val='0' THEN '0s' ELSE reset_val END"
            : "reset_val";
        var own = string.Concat(
            Own(version)
                .Where(own => !own.IsHidden)
                .Select(own =>
                    $" UNION ALL SELECT '{own.Name}',current_setting('{Prefix}{own.Name}'),current_setting('{Prefix}{own.Name}'),current_setting('{AtLogin}{own.Name}'),'user'"
                )
        );
        if (version.ListsBackoff)
            own += " UNION ALL SELECT 'initial_retry_backoff_for_read_committed','2','2','2ms','user'";
        return $"(SELECT name,setting,pg_catalog.current_setting(name) AS shown,{reset} AS reset_val,'user' AS context FROM pg_catalog.pg_settings"
            + $" WHERE lower(name) IN ({string.Join(',', s_shared.Select(name => $"'{name}'"))}) AND name NOT IN ('transaction_read_only')"
            + $" UNION ALL SELECT 'transaction_read_only',current_setting('{Prefix}{FollowerReads}'),current_setting('{Prefix}{FollowerReads}'),'off','user'"
            + $"{own}) AS pg_settings";
    }

    /// <summary>
    /// CockroachDB reformats the text of a PREPARE, and writes its name without quotes (pg_catalog.go).
    /// </summary>
    private const string PreparedList =
        """(SELECT name,from_sql,'PREPARE '||name||regexp_replace(statement,'^\s*prepare\s+("([^"]|"")+"|[^\s(]+)','','i') AS statement FROM pg_catalog.pg_prepared_statements) AS pg_prepared_statements""";

    private static string Escape(string value) =>
        value.Replace("\\", "\\\\", StringComparison.Ordinal).Replace(" ", "\\ ", StringComparison.Ordinal);

    [GeneratedRegex(
        """(?<=^|;)(?<head>\s*(?:set|reset|show)\s+(?:(?:session|local)\s+)?)(?<name>"?[a-z_][\w.]*"?)""",
        RegexOptions.IgnoreCase
    )]
    private static partial Regex Verb();

    [GeneratedRegex("""\((?<lead>\s*)'(?<name>\w+)'""")]
    private static partial Regex Quoted();

    [GeneratedRegex(@"(?<=\bset_config\()\$\d+")]
    private static partial Regex BoundName();

    [GeneratedRegex(@"(?:pg_catalog\.)?pg_settings\b")]
    private static partial Regex SettingsList();

    [GeneratedRegex(@"(?<=from\s+)(?:pg_catalog\.)?pg_prepared_statements\b", RegexOptions.IgnoreCase)]
    private static partial Regex Prepared();
}
