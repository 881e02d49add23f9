using System.Text;
using System.Text.RegularExpressions;

namespace Dcp.Server.Sql;

/// <summary>
/// The settings and functions named in code that dcp cannot analyze: dynamic SQL, and other languages. Such code counts
/// as unknown anyway, but no query lists custom settings, so one whose name is not found here would be lost.
/// </summary>
internal sealed partial class OpaqueCode
{
    /// <summary>Stands for a computed part.</summary>
    private const string Hole = "\u0001";

    private OpaqueCode(string text)
    {
        text = FormatSpecifierPattern().Replace(text, Hole);

        // The SET of an UPDATE or ALTER may be a string of its own.
        var setStatements = SetPattern().Matches(text);
        var mayBeClause = UpdatePattern().Count(text) > SetWordPattern().Count(text) - setStatements.Count;
        foreach (Match match in setStatements)
        {
            var name = match.Groups["name"].Value.Replace("\"", "", StringComparison.Ordinal);
            var isComputed = name.Contains(Hole, StringComparison.Ordinal);
            if (
                !isComputed
                || (!mayBeClause && (name.StartsWith(Hole, StringComparison.Ordinal) || SettingNames.IsCustom(name)))
            )
                AddSetting(isComputed ? null : name);
        }

        foreach (Match match in SetConfigPattern().Matches(text))
            AddSetting(match.Groups["name"] is { Success: true } name ? name.Value : null);

        CalledKeys = [.. CallPattern().Matches(text).Select(match => NameKey.From(match.Value)).Distinct()];
    }

    /// <summary>None if the code seems to change no setting.</summary>
    internal StateEffects Effects { get; private set; }

    internal List<string> CustomSettings { get; } = [];

    internal ulong[] CalledKeys { get; }

    /// <summary>The value may be SQL that a function runs, and not only data.</summary>
    internal static bool MayBeStatement(ReadOnlySpan<byte> value)
    {
        SqlLexer lexer = new(value[..Math.Min(value.Length, 200)]);
        lexer.Read();
        return StatementReader.GetLowerWord(lexer, stackalloc char[8]) is "set" or "select" or "call" or "do";
    }

    internal static OpaqueCode FromStatement(ReadOnlySpan<byte> sql) => new(Encoding.UTF8.GetString(sql));

    /// <summary>Reads the strings in SQL or PL/pgSQL. Those that <c>||</c> joins count as one.</summary>
    internal static OpaqueCode FromStrings(ReadOnlySpan<byte> code, LexerRules rules)
    {
        StringBuilder text = new();
        SqlLexer lexer = new(code, rules);
        var (isJoined, isAfterString) = (false, false);
        for (; lexer.Read(); isJoined = lexer.IsSymbol('|'))
        {
            if (lexer.IsString)
                text.Append(isJoined || isAfterString ? "" : ";").Append(StringSpelling.Approximate(lexer));
            else if (isAfterString && !lexer.IsSymbol('|'))
                text.Append(Hole[0]);

            isAfterString = lexer.IsString || (isAfterString && lexer.IsSymbol('|'));
        }

        return new(text.ToString());
    }

    /// <summary>Reads a function in a language such as PL/Perl or PL/Python.</summary>
    internal static OpaqueCode FromOtherLanguage(string source)
    {
        OpaqueCode code = new(InterpolationPattern().Replace(source.Replace("\\", "", StringComparison.Ordinal), Hole));
        if (GlobalsPattern().IsMatch(source) && !CachePattern().IsMatch(source))
            code.Effects |= BuiltIns.PermanentEffect.Effects;
        return code;
    }

    /// <summary>The custom settings that a function reads, or names in a string of SQL.</summary>
    internal static string[] FindMentionedSettings(string source) =>
        [.. MentionPattern().Matches(source).Select(match => match.Groups["name"].Value)];

    private void AddSetting(string? name)
    {
        Effects |= StateEffects.Unknown;
        if (name is null || !Ascii.IsValid(name) || name.Length > SettingReader.MaxNameLength)
            Effects |= StateEffects.UnknownSettingName;
        else if (SettingNames.IsCustom(name) && !CustomSettings.Contains(name))
            CustomSettings.Add(name);
    }

    [GeneratedRegex(@"%(\d+\$)?[sIL]")]
    private static partial Regex FormatSpecifierPattern();

    /// <summary>A concatenation after a string, or a variable within one.</summary>
    [GeneratedRegex("""['"`]\s*(\+|\.\.?|\|\|)[^'"`\n;]*['"`]?|\$\w+(\[\d+\])?|\$?\{[\w\[\]]*\}""")]
    private static partial Regex InterpolationPattern();

    /// <summary>A SET that begins a statement. A computed word in front of a name is its SESSION or LOCAL.</summary>
    [GeneratedRegex(
        """(?<=(^|[;'"`{$]|\b(begin|then|else|loop)\s)\s*)\bset\s+(?!local\s)"""
            + """(session\s+|\x01\s*(?=[\w."]+(\s*=|\s+to\s)))?(?<name>[\w."\x01]+)"""
            + """(?=\s*([=;)]|$)|\s+(to\b|from\b|['\x01]))""",
        RegexOptions.IgnoreCase
    )]
    private static partial Regex SetPattern();

    /// <summary>A call of set_config, unless it is local.</summary>
    [GeneratedRegex(
        """\bset_config\s*\((?!((?!set_config)[^;]){0,400}?,\s*true\s*\))(\s*E?'+(?<name>[\w.]+)'+(::\w+)?\s*,)?""",
        RegexOptions.IgnoreCase
    )]
    private static partial Regex SetConfigPattern();

    [GeneratedRegex(@"\b(update\s+[\w""\x01]|alter\s+(role|user|database|function|system)\s)", RegexOptions.IgnoreCase)]
    private static partial Regex UpdatePattern();

    [GeneratedRegex(@"\bset\s", RegexOptions.IgnoreCase)]
    private static partial Regex SetWordPattern();

    [GeneratedRegex("""\b(\w+(?="?\s*\()|(current_user|current_role|session_user)\b)""", RegexOptions.IgnoreCase)]
    private static partial Regex CallPattern();

    [GeneratedRegex(
        @"(current_setting\s*\(\s*'+|set_config\s*\(\s*''+|'set\s+(session\s+)?)(?<name>[a-z_]\w*(\.\w+)+)(?=['\s=])",
        RegexOptions.IgnoreCase
    )]
    private static partial Regex MentionPattern();

    /// <summary>The global variables of PL/Python, PL/Tcl and PL/Perl. A string may end with such a word.</summary>
    [GeneratedRegex(@"\b(GD|_SHARED)\b(?!['""])")]
    private static partial Regex GlobalsPattern();

    /// <summary>Code that first asks whether a global exists is a cache. Its pins would fill a pool.</summary>
    [GeneratedRegex(
        @"\bin\s+GD\b|\bGD\.(get|setdefault)\b|\bKeyError\b|\b(exists|defined|unless)\W+(_SHARED|GD)\b|(\|\||//)="
    )]
    private static partial Regex CachePattern();
}
