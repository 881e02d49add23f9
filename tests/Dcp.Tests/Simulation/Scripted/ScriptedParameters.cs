using System.Diagnostics.CodeAnalysis;

namespace Dcp.Tests.Simulation.Scripted;

/// <summary>The settings of one scripted session: names without regard to case, some of them reported.</summary>
internal sealed class ScriptedParameters
{
    private static readonly string[] s_reportedNames =
    [
        "server_version",
        "server_encoding",
        "client_encoding",
        "application_name",
        "is_superuser",
        "session_authorization",
        "DateStyle",
        "IntervalStyle",
        "TimeZone",
        "integer_datetimes",
        "standard_conforming_strings",
        "in_hot_standby",
        "default_transaction_read_only",
    ];

    /// <summary>CockroachDB reports these at login, but not when they change.</summary>
    private static readonly string[] s_cockroachReportedAtLogin = ["crdb_version", "search_path"];

    private static readonly string[] s_cockroachReportedOnChange =
    [
        "application_name",
        "DateStyle",
        "IntervalStyle",
        "is_superuser",
        "TimeZone",
    ];

    private const string FollowerReadsSetting = "default_transaction_use_follower_reads";

    private Dictionary<string, string> _values;
    private Dictionary<string, string>? _valuesAtBegin;

    /// <summary>Names of the settings that the session has set, even to their defaults.</summary>
    private HashSet<string> _changedNames = new(StringComparer.OrdinalIgnoreCase);

    private HashSet<string>? _changedNamesAtBegin;

    /// <summary>Values that RESET restores.</summary>
    private readonly Dictionary<string, string> _defaults;

    internal ScriptedParameters(IReadOnlyDictionary<string, string> defaults)
    {
        _values = new(defaults, StringComparer.OrdinalIgnoreCase);
        _defaults = new(_values, StringComparer.OrdinalIgnoreCase);
    }

    /// <summary>A database's usual parameters.</summary>
    internal static Dictionary<string, string> CreateDefaults() =>
        new(StringComparer.OrdinalIgnoreCase)
        {
            ["server_version"] = "15.4",
            ["server_encoding"] = "UTF8",
            ["client_encoding"] = "UTF8",
            ["application_name"] = "",
            ["is_superuser"] = "off",
            ["session_authorization"] = "nobody",
            ["DateStyle"] = "ISO, MDY",
            ["IntervalStyle"] = "postgres",
            ["TimeZone"] = "UTC",
            ["integer_datetimes"] = "on",
            ["standard_conforming_strings"] = "on",
            ["search_path"] = "\"$user\", public",
            ["statement_timeout"] = "0",
            ["idle_session_timeout"] = "0",
            ["tcp_keepalives_idle"] = "0",
            ["tcp_keepalives_interval"] = "0",
            ["tcp_keepalives_count"] = "0",
            ["tcp_user_timeout"] = "0",
        };

    /// <summary>Additional parameters of CockroachDB.</summary>
    internal static Dictionary<string, string> CockroachDefaults { get; } =
        new()
        {
            ["crdb_version"] = "CockroachDB CCL v25.4.0",
            [FollowerReadsSetting] = "off",
            ["default_transaction_read_only"] = "off",
            ["experimental_enable_temp_tables"] = "off",
            ["default_transaction_quality_of_service"] = "regular",
        };

    /// <summary>True if the session simulates CockroachDB.</summary>
    internal bool IsCockroach => _defaults.ContainsKey("crdb_version");

    /// <summary>True if the session has created a temporary table.</summary>
    internal bool HasTemporaryTables { get; private set; }

    /// <summary>True if the current transaction uses follower reads, and so cannot become read-write.</summary>
    internal bool UsesFollowerReads { get; private set; }

    internal static bool IsReported(string name) => s_reportedNames.Contains(name, StringComparer.OrdinalIgnoreCase);

    /// <summary>
    /// The settings reported at login. Leaving in_hot_standby and default_transaction_read_only unset simulates a
    /// version too old to report them.
    /// </summary>
    internal IEnumerable<(string Name, string Value)> ReportedAtLogin =>
        (IsCockroach ? s_reportedNames.Concat(s_cockroachReportedAtLogin) : s_reportedNames)
            .Where(_values.ContainsKey)
            .Select(name => (name, _values[name]));

    /// <summary>The settings whose changes are reported.</summary>
    internal IEnumerable<(string Name, string Value)> ReportedOnChange =>
        IsCockroach ? ReportedAtLogin.Where(item => s_cockroachReportedOnChange.Contains(item.Name)) : ReportedAtLogin;

    /// <summary>Settings that the session has changed.</summary>
    internal IEnumerable<(string Name, string Value)> ChangedSettings =>
        from item in _values
        where _changedNames.Contains(item.Key)
        select (item.Key, item.Value);

    internal bool TryGet(string name, [NotNullWhen(true)] out string? value) => _values.TryGetValue(name, out value);

    /// <summary>
    /// Sets a value, and returns an error's SQLSTATE or null. A startup value becomes the default for RESET.
    /// </summary>
    internal string? Set(string name, string value, bool atStartup = false)
    {
        // SET TRANSACTION, whose modes end with the transaction, and the seed, which cannot be read.
        if (name.Equals("transaction", StringComparison.OrdinalIgnoreCase) || name == "seed")
            return null;
        if (!_values.ContainsKey(name) && !name.Contains('.', StringComparison.Ordinal))
            return "42704";
        if (value == "nowhere")
            return "22023";
        _values[name] = value;
        if (atStartup)
            _defaults[name] = value;
        else
            _changedNames.Add(name);
        return null;
    }

    internal void Reset(string name)
    {
        if (_defaults.TryGetValue(name, out var value))
            _values[name] = value;
        else
            _values.Remove(name);
        _changedNames.Remove(name);
    }

    internal void ResetAll()
    {
        _values = new(_defaults, StringComparer.OrdinalIgnoreCase);
        _changedNames = new(StringComparer.OrdinalIgnoreCase);
    }

    /// <summary>Starts a Query message. Outside of a transaction block, it is an implicit transaction.</summary>
    internal void BeginQuery()
    {
        if (_valuesAtBegin is null)
            UsesFollowerReads = _values.GetValueOrDefault(FollowerReadsSetting) == "on";
    }

    /// <summary>Returns false if temporary tables are disabled, as they are by default on CockroachDB.</summary>
    internal bool TryCreateTemporaryTable()
    {
        var isAllowed = _values.GetValueOrDefault("experimental_enable_temp_tables", "on") == "on";
        HasTemporaryTables |= isAllowed;
        return isAllowed;
    }

    /// <summary>CockroachDB keeps the schema, which is what dcp asks for.</summary>
    internal void DiscardTemporaryTables() => HasTemporaryTables &= IsCockroach;

    internal void BeginTransaction()
    {
        _valuesAtBegin = new(_values, StringComparer.OrdinalIgnoreCase);
        _changedNamesAtBegin = new(_changedNames, StringComparer.OrdinalIgnoreCase);
    }

    /// <summary>Ends a transaction; a rollback also undoes its settings.</summary>
    internal void EndTransaction(bool committed)
    {
        if (!committed && _valuesAtBegin is not null)
        {
            _values = _valuesAtBegin;
            _changedNames = _changedNamesAtBegin!;
        }

        _valuesAtBegin = null;
        _changedNamesAtBegin = null;
    }

    internal Dictionary<string, string> CopyValues() => new(_values, StringComparer.OrdinalIgnoreCase);
}
