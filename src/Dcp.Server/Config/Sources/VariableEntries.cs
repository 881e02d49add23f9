using Dcp.Server.Config.Ini;
using Dcp.Server.Config.Secrets;

namespace Dcp.Server.Config;

/// <summary>
/// Collects the entries and users that variables stand for. They are then checked like the lines of a file, with the
/// variable's name as their position. A later entry replaces an earlier one.
/// </summary>
internal sealed class VariableEntries(EnvironmentVariables variables, ProblemList problems)
{
    private readonly OrderedDictionary<(string Section, string Name), IniEntry> _entries = new();
    private readonly Dictionary<string, Variable?> _variableCache = new(StringComparer.Ordinal);
    private readonly List<string> _files = [];

    internal EnvironmentVariables Variables => variables;

    internal ProblemList Problems => problems;

    /// <summary>The variables add to a configuration file.</summary>
    internal bool HasFile { get; init; }

    /// <inheritdoc cref="ConfigSource.IsForLoginCheck"/>
    internal bool IsForLoginCheck { get; init; }

    /// <inheritdoc cref="DcpConfig.ReplacesPgBouncerImage"/>
    internal bool ReplacesPgBouncerImage { get; init; }

    internal IEnumerable<IniEntry> All => _entries.Values;

    /// <summary>The users that variables name. Users in auth_file take precedence.</summary>
    internal UserList Users { get; private set; } = UserList.Empty;

    /// <summary>The files that variables were read from.</summary>
    internal IReadOnlyList<string> Files => _files;

    /// <summary>The names of the variables that have not been read.</summary>
    internal IEnumerable<string> UnreadNames =>
        variables.Names.Where(name =>
            !_variableCache.ContainsKey(name) && !_variableCache.ContainsKey(WithoutFileSuffix(name))
        );

    internal static string WithoutFileSuffix(string name) =>
        name.EndsWith(EnvironmentVariables.FileSuffix, StringComparison.Ordinal)
            ? name[..^EnvironmentVariables.FileSuffix.Length]
            : name;

    /// <summary>
    /// Reads a variable, or the file that NAME_FILE names. Null if neither is set, or after an error. As in a line of a
    /// file, white space around the value does not count.
    /// </summary>
    /// <param name="mayBeEmpty">An empty value counts. Compose passes one for each variable that is not set.</param>
    internal Variable? Read(string name, bool mayBeEmpty = false)
    {
        // Leading line breaks stay, so that errors have the right line number.
        var variable = ReadCached(name);
        var value = variable?.Value.TrimEnd().TrimStart(' ', '\t');
        return value is null || (value.Length == 0 && !mayBeEmpty) ? null : variable! with { Value = value };
    }

    /// <summary>Reads a variable in which white space counts. Null if it is empty.</summary>
    internal string? ReadPassword(string name) => ReadCached(name) is { Value: { Length: > 0 } value } ? value : null;

    /// <summary>
    /// Reads a variable that an image of PgBouncer puts into a line of [databases] as it is, so that its users may have
    /// quoted it.
    /// </summary>
    /// <param name="quote">A double quote for an entry's name, and a single one for a key's value.</param>
    internal Variable? ReadUnquoted(string name, char quote = '\'')
    {
        var variable = Read(name);
        var rest = (variable?.Value).AsSpan();
        return rest.StartsWith(quote) && QuotedText.TryRead(ref rest, out var text) && rest.IsEmpty
            ? variable! with
            {
                Value = text,
            }
            : variable;
    }

    /// <summary>Sets a setting of [pgbouncer]; nothing if the value is null.</summary>
    internal void Set(string setting, Variable? value) => Add(Sections.Pooler, setting, value);

    internal void SetDefaults(Position at, params (string Setting, string Value)[] defaults)
    {
        foreach (var (setting, value) in defaults)
            Set(setting, new(value, at));
    }

    internal IniEntry? Find(string setting) => _entries.GetValueOrDefault((Sections.Pooler, setting));

    internal void Add(string section, string name, Variable? value)
    {
        if (value is not null)
            _entries[(section, name)] = new IniEntry(section, name, value.Value, value.At);
    }

    internal void AddDatabase(string name, Position at, IEnumerable<(string Key, string? Value)> keys) =>
        Add(Sections.Databases, name, new(FormatPairs(keys), at));

    /// <summary>The text of an entry of [databases], without the keys that have no value.</summary>
    internal static string FormatPairs(IEnumerable<(string Key, string? Value)> keys)
    {
        var pairs =
            from key in keys
            where !string.IsNullOrEmpty(key.Value)
            select $"{key.Key}='{key.Value.Replace("'", "''", StringComparison.Ordinal)}'";
        return string.Join(' ', pairs);
    }

    /// <summary>Adds a variable's lines to a section, as if they stood in a file.</summary>
    internal void AddLines(string section, Variable? lines)
    {
        if (lines is null)
            return;
        IniReader reader = new(problems, Sections.Validate);
        reader.ReadText($"[{section}]", lines.At.File);
        reader.ReadText(lines.Value, lines.At.File);
        foreach (var entry in reader.Entries)
            Add(entry.Section, entry.Name, new(entry.Value, entry.At));
    }

    internal void AddUser(string name, string password) => Users = UserList.Create(name, password).Union(Users);

    /// <summary>Adds users in the form of an auth_file.</summary>
    internal void AddUsers(Variable? lines)
    {
        if (lines is not null)
            Users = UserList.Parse(lines.Value, lines.At.File, problems).Union(Users);
    }

    private Variable? ReadCached(string name)
    {
        if (!_variableCache.TryGetValue(name, out var variable))
            _variableCache[name] = variable = ReadValueOrFile(name);
        return variable;
    }

    private Variable? ReadValueOrFile(string name)
    {
        var value = variables[name];
        Position at = new(name + EnvironmentVariables.FileSuffix, 0);
        if (variables[at.File]?.Trim() is not { Length: > 0 } path)
            return value is null ? null : new Variable(value, new Position(name, 0));
        if (value is { Length: > 0 })
        {
            problems.Error(at, $"{name} is also set: set only one of them");
            return null;
        }

        if (TextFile.Read(path, TextFile.MaxUserListSize, out _, out var error) is not { } text)
        {
            // A value that is not an absolute path may be the secret itself, so it is not shown.
            problems.Error(
                at,
                Path.IsPathRooted(path) ? $"{path}: {error}" : "cannot read the file named by this variable"
            );
            return null;
        }

        _files.Add(path);
        return new Variable(text.TrimEnd('\n', '\r'), at);
    }
}
