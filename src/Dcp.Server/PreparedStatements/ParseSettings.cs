using System.Text;
using Dcp.Server.Sql;

namespace Dcp.Server.PreparedStatements;

/// <summary>
/// The values of the settings with which PostgreSQL parses a text. A set of these settings is a mask with one bit for
/// each. Immutable.
/// </summary>
internal sealed class ParseSettings
{
    /// <summary>Stands for all enable_* settings, which decide a statement's cached plan.</summary>
    internal const string Planner = "enable_*";

    private static readonly string[] s_names =
    [
        SettingNames.SearchPath,
        SettingNames.ClientEncoding,
        .. SettingNames.RoleSettings,
        .. SettingNames.NullSettings,
        .. SettingNames.LiteralSettings,
        Planner,
    ];

    private static readonly uint s_searchPathMask = GetMask(SettingNames.SearchPath);
    private static readonly uint s_roleMask = GetMask(SettingNames.RoleSettings);
    private static readonly uint s_encodingMask = GetMask(SettingNames.ClientEncoding);
    private static readonly uint s_nullSettingsMask = GetMask(SettingNames.NullSettings);
    private static readonly uint s_literalSettingsMask = GetMask(SettingNames.LiteralSettings);

    /// <summary>The settings that PostgreSQL applies only at the first parse. Others apply at each analysis.</summary>
    private static readonly uint s_lexicalMask = GetMask(
        SettingNames.ClientEncoding,
        SettingNames.StandardStrings,
        "backslash_quote"
    );

    /// <summary>Recent objects by hash. Clients with equal settings share one, which makes comparing cheap.</summary>
    private static readonly ParseSettings?[] s_recent = new ParseSettings?[256];

    private readonly int _hash;

    /// <summary>The results of <see cref="GetKey"/>. There are few different masks.</summary>
    private (uint Mask, string? Key)[] _keys = [];

    /// <summary>Null for a setting that has the database's default.</summary>
    private readonly string?[] _values;

    private ParseSettings(string?[] values) => (_values, _hash) = (values, values.Aggregate(0, HashCode.Combine));

    internal static ParseSettings Defaults { get; } = new(new string?[s_names.Length]);

    internal static uint PlannerMask { get; } = GetMask(Planner);

    /// <summary>The value of <see cref="Planner"/>.</summary>
    internal string? PlannerKey => _values[^1];

    /// <summary>The settings that do not have the database's default.</summary>
    internal KeyValuePair<string, string>[] ChosenValues =>
        field ??= [
            .. GetItems(uint.MaxValue)
                .Where(item => item.Value is not null)
                .Select(item => KeyValuePair.Create(item.Name, item.Value!)),
        ];

    /// <summary>The inverse of <see cref="ChosenValues"/>.</summary>
    internal static ParseSettings From(IReadOnlyList<KeyValuePair<string, string>> pairs)
    {
        var values = new string?[s_names.Length];
        foreach (var (name, value) in pairs)
        {
            if (Array.IndexOf(s_names, name) is >= 0 and var index)
                values[index] = value;
        }

        return Intern(values);
    }

    /// <summary>The settings that matter for a text with this dependency.</summary>
    internal static uint GetMask(ParseDependencies dependencies) =>
        ((dependencies & ParseDependencies.Encoding) != 0 ? s_encodingMask : 0)
        | ((dependencies & ParseDependencies.Names) != 0 ? s_searchPathMask : 0)
        | ((dependencies & ParseDependencies.Nulls) != 0 ? s_nullSettingsMask : 0)
        | ((dependencies & ParseDependencies.Literals) != 0 ? s_literalSettingsMask : 0);

    /// <summary>
    /// The settings of a session. Returns this object if they are the same, which avoids an allocation.
    /// </summary>
    internal ParseSettings WithSessionValues<TSession>(TSession session, Func<TSession, string, string?> getValue)
    {
        string?[]? values = null;
        for (var i = 0; i < s_names.Length; i++)
        {
            if (getValue(session, s_names[i]) is var value && value != _values[i])
                (values ??= [.. _values])[i] = value;
        }

        return values is null ? this : Intern(values);
    }

    internal ParseSettings With(string[] names, string?[] values) =>
        Intern([
            .. s_names.Select((name, i) => Array.IndexOf(names, name) is >= 0 and var at ? values[at] : _values[i]),
        ]);

    /// <summary>The mask of the settings whose values differ.</summary>
    internal uint GetDifferenceMask(ParseSettings other)
    {
        var mask = 0U;
        for (var i = 0; i < s_names.Length && !ReferenceEquals(this, other); i++)
            mask |= _values[i] == other._values[i] ? 0 : 1U << i;
        return mask;
    }

    internal bool HasOtherSearchPath(ParseSettings other) => (GetDifferenceMask(other) & s_searchPathMask) != 0;

    /// <summary>
    /// The settings that hold for a statement after it has run with <paramref name="current"/>. PostgreSQL analyzes it
    /// again if search_path has changed.
    /// </summary>
    internal ParseSettings AfterRunWith(ParseSettings current) =>
        !HasOtherSearchPath(current)
            ? this
            : Intern([.. _values.Select((value, i) => IsBitSet(s_lexicalMask, i) ? value : current._values[i])]);

    /// <summary>The settings that decide which objects a text names.</summary>
    internal uint NameLookupMask =>
        // The default search_path usually contains "$user".
        _values[0]?.Contains("$user", StringComparison.Ordinal) == false
            ? s_searchPathMask
            : s_searchPathMask | s_roleMask;

    internal IEnumerable<(string Name, string? Value)> GetItems(uint mask) =>
        Enumerable.Range(0, s_names.Length).Where(i => IsBitSet(mask, i)).Select(i => (s_names[i], _values[i]));

    /// <summary>A text that is equal if the values of these settings are; null if all have their defaults.</summary>
    internal string? GetKey(uint mask)
    {
        var known = _keys;
        foreach (var entry in known)
        {
            if (entry.Mask == mask)
                return entry.Key;
        }

        var key = FormatKey(mask);
        _keys = [.. known, (mask, key)];
        return key;
    }

    private string? FormatKey(uint mask)
    {
        StringBuilder? key = null;
        for (var i = 0; i < s_names.Length; i++)
        {
            if (IsBitSet(mask, i) && _values[i] is { } value)
                (key ??= new StringBuilder()).Append($"{i}:{value.Length}:{value}");
        }

        return key?.ToString();
    }

    public override bool Equals(object? obj) => obj is ParseSettings other && GetDifferenceMask(other) == 0;

    public override int GetHashCode() => _hash;

    private static ParseSettings Intern(string?[] values)
    {
        ParseSettings settings = new(values);
        ref var slot = ref s_recent[settings._hash & (s_recent.Length - 1)];
        return slot is { } recent && recent.Equals(settings) ? recent : slot = settings;
    }

    private static bool IsBitSet(uint mask, int index) => (mask & (1U << index)) != 0;

    private static uint GetMask(params string[] names) =>
        names.Aggregate(0U, (mask, name) => Array.IndexOf(s_names, name) is >= 0 and var i ? mask | 1U << i : mask);
}
