using System.Text;
using Dcp.Server.Sql;

namespace Dcp.Server.Pools;

/// <summary>
/// Settings of a client or a server: an immutable map from name to value. Equal sets are replaced by one object when
/// they are compared, so that the next comparison only compares references.
/// </summary>
internal sealed class ParameterValues
{
    internal static readonly ParameterValues Empty = new([]);

    internal const string Superuser = "is_superuser";

    /// <summary>The value of a setting that a server may or may not have. No client's value equals it.</summary>
    private const string Unknown = "\0";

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

    /// <summary>The last result of <see cref="WithAll"/>, which clients with the same settings share.</summary>
    private Tuple<ParameterValues, ParameterValues>? _merged;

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

    /// <summary>The names and values are the same in every encoding.</summary>
    internal bool IsAscii => Array.TrueForAll(_items, item => Ascii.IsValid(item.Key) && Ascii.IsValid(item.Value));

    internal IEnumerable<string> Names => _items.Select(item => item.Key);

    internal static ParameterValues Of(IEnumerable<KeyValuePair<string, string>> items) =>
        items.Aggregate(Empty, (values, item) => values.With(item.Key, item.Value));

    internal static bool IsFact(string name) => Array.Exists(s_facts, fact => NamesEqual(fact, name));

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

    /// <summary>The set with all values of another one, which take precedence.</summary>
    internal ParameterValues WithAll(ParameterValues other)
    {
        if (Count == 0 || other.Count == 0)
            return Count == 0 ? other : this;

        if (_merged is not { } known || !ReferenceEquals(known.Item1, other))
            _merged = known = new(other, Merge(other));

        return known.Item2;
    }

    /// <summary>Separate from <see cref="WithAll"/>, which would allocate the closure at every call.</summary>
    private ParameterValues Merge(ParameterValues other)
    {
        KeyValuePair<string, string>[] all = [.. other._items, .. _items.Where(item => other[item.Key] is null)];
        return all.Length == other.Count ? other : new ParameterValues(all);
    }

    /// <summary>The set with settings that have to be set or reset, whatever the next client wants.</summary>
    internal ParameterValues WithUnknown(IEnumerable<string> names) =>
        names.Aggregate(this, (values, name) => values.With(name, Unknown));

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

    internal bool Has(string name, string value) => this[name] is { } own && ValuesEqual(name, own, value);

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

    /// <summary>The set contains SET SESSION AUTHORIZATION or SET ROLE.</summary>
    internal bool HasRole => this[SettingNames.SessionUser] is not null || this[SettingNames.Role] is not null;

    /// <summary>The parameter is the session's user or its role.</summary>
    internal static bool IsRole(string name) =>
        NamesEqual(name, SettingNames.SessionUser) || NamesEqual(name, SettingNames.Role);

    private static bool NamesEqual(string a, string b) => string.Equals(a, b, StringComparison.OrdinalIgnoreCase);

    private static bool ValuesEqual(string name, string a, string b) =>
        string.Equals(a, b, StringComparison.Ordinal)
        || (string.Equals(a, b, StringComparison.OrdinalIgnoreCase) && IsOfAnyCase(name));

    private static bool IsOfAnyCase(string name) => Array.Exists(s_anyCase, known => NamesEqual(known, name));
}
