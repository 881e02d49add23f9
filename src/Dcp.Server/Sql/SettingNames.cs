namespace Dcp.Server.Sql;

/// <summary>The names of settings that need special handling, and predicates for them.</summary>
internal static class SettingNames
{
    internal const string SearchPath = "search_path",
        Role = "role",
        SessionAuthorization = "session_authorization",
        ClientEncoding = "client_encoding",
        StandardStrings = "standard_conforming_strings",
        Seed = "seed",
        TempBuffers = "temp_buffers",
        Tracing = "tracing";

    /// <summary>The value of <see cref="Role"/> for the session's own user.</summary>
    internal const string NoRole = "none";

    /// <summary>These settings decide the meaning of "$user" in a search_path.</summary>
    internal static readonly string[] RoleSettings = [SessionAuthorization, Role];

    /// <summary>This setting decides the meaning of a comparison with NULL.</summary>
    internal static readonly string[] NullSettings = ["transform_null_equals"];

    /// <summary>These decide the meaning of a literal, which PostgreSQL reads when it prepares a statement.</summary>
    internal static readonly string[] LiteralSettings =
    [
        "TimeZone",
        "DateStyle",
        "IntervalStyle",
        StandardStrings,
        "array_nulls",
        "backslash_quote",
        "lc_monetary",
        "timezone_abbreviations",
        "xmloption",
    ];

    private static readonly HashSet<string> s_scopeSettings = new(
        [SearchPath, ClientEncoding, .. RoleSettings, .. NullSettings, .. LiteralSettings],
        StringComparer.OrdinalIgnoreCase
    );

    private static readonly HashSet<string> s_objectSettings = new(
        [
            .. RoleSettings,
            "database",
            "default_table_access_method",
            "default_tablespace",
            "default_text_search_config",
            "temp_tablespaces",
        ],
        StringComparer.OrdinalIgnoreCase
    );

    internal static bool AreEqual(string name, string other) => name.Equals(other, StringComparison.OrdinalIgnoreCase);

    /// <summary>
    /// The name has two parts. The database does not list such settings, unless a module defines them.
    /// </summary>
    internal static bool IsCustom(string name) => name.Contains('.', StringComparison.Ordinal);

    /// <summary>pg_settings does not show whether a session has set this setting, only its value does.</summary>
    internal static bool IsUnlisted(string name) =>
        IsCustom(name) || AreEqual(name, Role) || AreEqual(name, SessionAuthorization);

    /// <summary>The database looks the value up when it is set, and the object may be dropped or renamed.</summary>
    internal static bool ReferencesObject(string name) => s_objectSettings.Contains(name);

    /// <summary>The setting changes the value of a literal in a text.</summary>
    internal static bool AffectsLiterals(string name) =>
        LiteralSettings.Contains(name, StringComparer.OrdinalIgnoreCase);

    /// <summary>The setting changes the meaning of the texts that follow.</summary>
    internal static bool AffectsScope(string name) => s_scopeSettings.Contains(name);

    /// <summary>The setting forbids a kind of plan, and PostgreSQL keeps a cached plan when it changes.</summary>
    internal static bool AffectsPlans(string name) => name.StartsWith("enable_", StringComparison.OrdinalIgnoreCase);

    /// <summary>The setting decides which objects a text names.</summary>
    internal static bool AffectsNameLookup(string name) =>
        AreEqual(name, SearchPath) || AreEqual(name, Role) || AreEqual(name, SessionAuthorization);

    /// <summary>The setting ends with the transaction, even without LOCAL.</summary>
    internal static bool IsTransactionScoped(string name) =>
        AreEqual(name, "transaction_isolation")
        || AreEqual(name, "transaction_read_only")
        || AreEqual(name, "transaction_deferrable");

    /// <summary>The value is a list of names, which SET puts in quotes where they need them.</summary>
    internal static bool IsList(string name) =>
        AreEqual(name, SearchPath)
        || AreEqual(name, "temp_tablespaces")
        || (!IsCustom(name) && name.EndsWith("_preload_libraries", StringComparison.OrdinalIgnoreCase));

    /// <summary>The current name of a setting that PostgreSQL also knows by an older one.</summary>
    internal static string Canonicalize(string name) =>
        AreEqual(name, "sort_mem") ? "work_mem"
        : AreEqual(name, "vacuum_mem") ? "maintenance_work_mem"
        : name;
}
