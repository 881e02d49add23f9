using System.Text;
using Dcp.Server.Sql;

namespace Dcp.Server.Pools;

/// <summary>
/// The session parameters of a client or server that dcp keeps equal when a client changes servers: an immutable map
/// from name to value. Equal sets are replaced by one object when they are compared, so that the next comparison only
/// compares references.
/// </summary>
internal sealed class ParameterValues
{
    internal static readonly ParameterValues Empty = new([]);

    internal const string Superuser = "is_superuser";

    /// <summary>
    /// Parameters in which PgBouncer describes itself at a login. A client of dcp gets dcp's own values, even if the
    /// server is a PgBouncer.
    /// </summary>
    internal const string PoolerVersion = "pgbouncer.version",
        PoolerMode = "pgbouncer.pool_mode",
        PoolerStatements = "pgbouncer.max_prepared_statements";

    /// <summary>
    /// Parameters that servers report, but that are facts and not settings. They are never set and never compared.
    /// </summary>
    private static readonly string[] s_facts =
    [
        "server_version",
        "server_encoding",
        Superuser,
        "session_authorization",
        "in_hot_standby",
        "integer_datetimes",
        "crdb_version",
        "scram_iterations",
        PoolerVersion,
        PoolerMode,
        PoolerStatements,
    ];

    /// <summary>The settings whose changes CockroachDB reports.</summary>
    private static readonly string[] s_reportedByCockroach =
    [
        "application_name",
        "DateStyle",
        "IntervalStyle",
        "TimeZone",
    ];

    /// <summary>
    /// The results of SET SESSION AUTHORIZATION and SET ROLE; absent while the session has its original user.
    /// </summary>
    private const string SessionUser = "session_authorization",
        Role = "role";

    /// <summary>Parameters whose values are not case-sensitive.</summary>
    private static readonly string[] s_anyCase =
    [
        "client_encoding",
        "DateStyle",
        "TimeZone",
        "standard_conforming_strings",
        "IntervalStyle",
    ];

    private static long s_made;

    private readonly KeyValuePair<string, string>[] _items;

    /// <summary>
    /// The place of this set in the order of creation. Of two sets, the older one has the smaller number.
    /// </summary>
    private readonly long _number = Interlocked.Increment(ref s_made);

    /// <summary>
    /// Unsure until they are needed. Not nullable, because another reactor could see the flag without the value.
    /// </summary>
    private SqlRules _rules = SqlRules.Unsure;

    private ParameterValues(KeyValuePair<string, string>[] items) => _items = items;

    internal int Count => _items.Length;

    /// <summary>The rules by which a session with these parameters reads texts.</summary>
    internal SqlRules Rules => _rules is var known and not SqlRules.Unsure ? known : _rules = FindRules();

    internal string? this[string name]
    {
        get
        {
            foreach (var item in _items)
            {
                if (NamesEqual(item.Key, name))
                    return item.Value;
            }

            return null;
        }
    }

    internal ReadOnlySpan<KeyValuePair<string, string>> Items => _items;

    internal static bool IsFact(string name) => Array.Exists(s_facts, fact => NamesEqual(fact, name));

    internal static bool IsReportedByCockroach(string name) =>
        Array.Exists(s_reportedByCockroach, reported => NamesEqual(reported, name));

    /// <summary>The set with one changed value; the same object if it already has that value.</summary>
    internal ParameterValues With(string name, string value)
    {
        for (var i = 0; i < _items.Length; i++)
        {
            if (!NamesEqual(_items[i].Key, name))
                continue;
            if (_items[i].Value == value)
                return this;
            var changed = (KeyValuePair<string, string>[])_items.Clone();
            changed[i] = new(_items[i].Key, value);
            return new ParameterValues(changed);
        }

        return new ParameterValues([.. _items, new(name, value)]);
    }

    internal ParameterValues Without(string name) =>
        this[name] is null ? this : new ParameterValues(Array.FindAll(_items, item => !NamesEqual(item.Key, name)));

    /// <summary>The parameters that <paramref name="which"/> selects.</summary>
    internal ParameterValues Where(Predicate<string> which) =>
        Array.TrueForAll(_items, item => which(item.Key))
            ? this
            : new ParameterValues(Array.FindAll(_items, item => which(item.Key)));

    /// <summary>Both sets have the same parameters with the same values, in any order.</summary>
    internal bool Matches(ParameterValues other)
    {
        if (ReferenceEquals(this, other))
            return true;

        if (_items.Length != other._items.Length)
            return false;

        // Clients' own settings are at the end.
        for (var i = _items.Length - 1; i >= 0; i--)
        {
            if (!other.Has(_items[i], i))
                return false;
        }

        return true;
    }

    /// <summary>
    /// Lists the parameters that differ from <paramref name="present"/>. Those that it has alone get null.
    /// </summary>
    internal void ListChanges(ParameterValues present, List<KeyValuePair<string, string?>> changes)
    {
        for (var i = 0; i < present._items.Length; i++)
        {
            if (!Has(present._items[i], i) && this[present._items[i].Key] is null)
                changes.Add(new(present._items[i].Key, null));
        }

        for (var i = 0; i < _items.Length; i++)
        {
            if (!present.Has(_items[i], i))
                changes.Add(new(_items[i].Key, _items[i].Value));
        }
    }

    /// <param name="place">The likely place: sets are made from each other, and share their order and their
    /// texts.</param>
    private bool Has(KeyValuePair<string, string> item, int place)
    {
        var value =
            place < _items.Length && ReferenceEquals(_items[place].Key, item.Key)
                ? _items[place].Value
                : this[item.Key];
        return value is not null && ValuesEqual(item.Key, item.Value, value);
    }

    private SqlRules FindRules() =>
        (this[SettingNames.Strings] is "off" ? SqlRules.Backslashes : SqlRules.Standard)
        | this[SettingNames.Encoding]?.ToUpperInvariant() switch
        {
            null or "UTF8" or "UTF-8" or "UNICODE" => SqlRules.Standard,
            "SJIS" or "SHIFT_JIS_2004" => SqlRules.OtherEncoding | SqlRules.TwoBytes | SqlRules.ShiftJis,
            "BIG5" or "GBK" or "GB18030" or "UHC" or "JOHAB" => SqlRules.OtherEncoding | SqlRules.TwoBytes,
            _ => SqlRules.OtherEncoding,
        };

    /// <summary>
    /// The object to keep for two sets that match. If they are spelled the same, it is the older one, so that all equal
    /// sets become one object, whatever the order of comparisons. Otherwise it is <paramref name="theirs"/>, which has
    /// the database's spelling.
    /// </summary>
    internal static ParameterValues Common(ParameterValues ours, ParameterValues theirs) =>
        ours._number < theirs._number && ours.IsSpelledAs(theirs) ? ours : theirs;

    private bool IsSpelledAs(ParameterValues other)
    {
        foreach (var (name, value) in _items)
        {
            if (other[name] != value)
                return false;
        }

        return _items.Length == other._items.Length;
    }

    /// <summary>
    /// The SQL that changes a server's parameters from <paramref name="present"/> to this set. set_config reads a value
    /// as a startup packet does, while SET would read a list such as search_path as a single name.
    /// </summary>
    internal string ChangesFrom(ParameterValues present)
    {
        StringBuilder sql = new();
        // A role may not be allowed to change the other settings, so it is reset first and set last. CockroachDB does
        // not know the first of these statements, nor the one that it undoes.
        if (this[SessionUser] is not null || present[SessionUser] is not null)
            sql.Append("RESET SESSION AUTHORIZATION;");
        if (HasRole || present.HasRole)
            sql.Append("RESET ROLE;");
        foreach (var (name, _) in present._items)
        {
            if (this[name] is null && !IsRole(name))
                sql.Append("RESET ").Append(Quote.Name(name)).Append(';');
        }

        foreach (var (name, value) in _items)
        {
            if (IsRole(name) || (present[name] is { } theirs && ValuesEqual(name, value, theirs)))
                continue;
            AppendChange(sql, name, value);
        }

        if (this[SessionUser] is { } user)
            AppendChange(sql, SessionUser, user);
        if (this[Role] is { } role)
            AppendChange(sql, Role, role);
        return sql.ToString();
    }

    /// <summary>The set contains SET SESSION AUTHORIZATION or SET ROLE.</summary>
    internal bool HasRole => this[SessionUser] is not null || this[Role] is not null;

    /// <summary>The parameter is the session's user or its role.</summary>
    internal static bool IsRole(string name) => NamesEqual(name, SessionUser) || NamesEqual(name, Role);

    private static void AppendChange(StringBuilder sql, string name, string value)
    {
        sql.Append("SELECT ");
        AppendCall(sql, name, value, isLocal: false);
        sql.Append(';');
    }

    /// <summary>Appends the function call that sets a parameter.</summary>
    internal static void AppendCall(StringBuilder sql, string name, string value, bool isLocal)
    {
        sql.Append("pg_catalog.set_config(");
        sql.Append(Quote.Text(name)).Append(',').Append(Quote.Text(value));
        sql.Append(isLocal ? ",true)" : ",false)");
    }

    private static bool NamesEqual(string a, string b) => string.Equals(a, b, StringComparison.OrdinalIgnoreCase);

    private static bool ValuesEqual(string name, string a, string b) =>
        string.Equals(a, b, StringComparison.Ordinal)
        || (string.Equals(a, b, StringComparison.OrdinalIgnoreCase) && IsOfAnyCase(name));

    private static bool IsOfAnyCase(string name) => Array.Exists(s_anyCase, known => NamesEqual(known, name));
}
