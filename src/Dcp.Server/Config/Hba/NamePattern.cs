using System.Text.RegularExpressions;

namespace Dcp.Server.Config.Hba;

/// <summary>
/// A regular expression after a slash, which PostgreSQL accepts instead of a name. It may match anywhere in the name,
/// unless it has ^ and $. The syntax is .NET's without features that need backtracking, so that matching takes linear
/// time. Immutable.
/// </summary>
internal sealed class NamePattern
{
    private readonly Regex _regex;

    private NamePattern(Regex regex) => _regex = regex;

    /// <summary>The reason why PostgreSQL may match other names; null if the syntax is common to both.</summary>
    internal string? Limitation =>
        FindOwnSyntax(_regex.ToString()) is { } syntax
            ? $"\"{syntax}\" in the regular expression \"/{_regex}\" does not mean what it means in PostgreSQL"
            : null;

    internal static bool IsPattern(string word) => word.StartsWith('/');

    /// <summary>Null if the expression is invalid; <paramref name="error"/> then has the reason.</summary>
    internal static NamePattern? Read(string word, out string error)
    {
        error = "";
        try
        {
            return new NamePattern(new Regex(word[1..], RegexOptions.NonBacktracking | RegexOptions.CultureInvariant));
        }
        catch (Exception exception) when (exception is ArgumentException or NotSupportedException)
        {
            error = $"invalid regular expression \"{word}\": {exception.Message}";
            return null;
        }
    }

    internal bool Matches(string name) => _regex.IsMatch(name);

    /// <summary>
    /// The text in the first parentheses of a matching name; empty without parentheses. Null if the name does not
    /// match.
    /// </summary>
    internal string? GetFirstGroup(string name) =>
        _regex.Match(name) is { Success: true } match ? match.Groups[1].Value : null;

    /// <summary>
    /// Finds a class within brackets, such as [[:digit:]], an uncommon escape, or a group with options.
    /// </summary>
    private static string? FindOwnSyntax(string pattern)
    {
        var bracketsStart = -1;
        for (var i = 0; i < pattern.Length; i++)
        {
            var rest = pattern.AsSpan(i);
            switch (rest)
            {
                case ['\\', var escaped, ..] when char.IsLetterOrDigit(escaped) && !"dDsSwWAZtnr".Contains(escaped):
                case ['[', _, ..] when bracketsStart >= 0:
                case ['(', '?', not ':', ..] when bracketsStart < 0 && !(i == 0 && rest.StartsWith("(?i)")):
                    return $"{rest[..2]}";
                case ['\\', ..]:
                    i++;
                    break;
                case ['[', ..]:
                    bracketsStart = i + (rest is ['[', '^', ..] ? 2 : 1);
                    break;
                // The first character within brackets cannot close them.
                case [']', ..] when i > bracketsStart:
                    bracketsStart = -1;
                    break;
            }
        }

        return null;
    }
}
