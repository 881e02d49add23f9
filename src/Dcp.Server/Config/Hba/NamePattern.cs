using System.Text.RegularExpressions;

namespace Dcp.Server.Config.Hba;

/// <summary>
/// A regular expression after a slash, which PostgreSQL accepts instead of a name. It may match anywhere in the name,
/// unless it has ^ and $. The syntax is .NET's without features that need backtracking, so that matching takes linear
/// time. Any thread.
/// </summary>
/// <remarks>
/// The engine that guarantees linear time needs 0.3 MB and 2 ms for each expression. So a common one begins with the
/// interpreter, which gives the same results, and changes engines for good when a match is slow.
/// </remarks>
internal sealed class NamePattern
{
    private const int InterpreterBytes = 3 * 1024;
    private const int LinearEngineBytes = 300 * 1024;

    /// <summary>The linear engine accepts expressions up to this length, with repetitions written out.</summary>
    private const int MaxExpandedLength = 10_000;

    private static readonly TimeSpan s_interpreterTimeout = TimeSpan.FromMilliseconds(5);

    private volatile Regex _regex;

    private NamePattern(Regex regex) => _regex = regex;

    /// <summary>The expression without its slash.</summary>
    internal string Text => _regex.ToString();

    /// <summary>The reason why PostgreSQL may match other names; null if the syntax is common to both.</summary>
    internal string? Limitation =>
        FindOwnSyntax(Text) is { } syntax
            ? $"\"{syntax}\" in the regular expression \"/{Text}\" does not mean what it means in PostgreSQL"
            : null;

    internal static bool IsPattern(string word) => word.StartsWith('/');

    /// <summary>Null if the expression is invalid; <paramref name="error"/> then has the reason.</summary>
    internal static NamePattern? Read(string word, out string error)
    {
        error = "";
        try
        {
            // Only the linear engine knows which of the other expressions it supports.
            var text = word[1..];
            return new NamePattern(
                FindOwnSyntax(text) is null && GetMaxExpandedLength(text) <= MaxExpandedLength
                    ? new Regex(text, RegexOptions.CultureInvariant, s_interpreterTimeout)
                    : CreateLinear(text)
            );
        }
        catch (Exception exception) when (exception is ArgumentException or NotSupportedException)
        {
            error = $"invalid regular expression \"{word}\": {exception.Message}";
            return null;
        }
    }

    internal bool Matches(string name) => Run(name, static (regex, name) => regex.IsMatch(name));

    /// <summary>
    /// The text in the first parentheses of a matching name; empty without parentheses. Null if the name does not
    /// match.
    /// </summary>
    internal string? GetFirstGroup(string name) =>
        Run(name, static (regex, name) => regex.Match(name)) is { Success: true } match ? match.Groups[1].Value : null;

    internal long EstimateBytes() =>
        _regex.Options.HasFlag(RegexOptions.NonBacktracking) ? LinearEngineBytes : InterpreterBytes;

    private static Regex CreateLinear(string text) =>
        new(text, RegexOptions.NonBacktracking | RegexOptions.CultureInvariant);

    private T Run<T>(string name, Func<Regex, string, T> match)
    {
        try
        {
            return match(_regex, name);
        }
        catch (RegexMatchTimeoutException)
        {
            return match(_regex = CreateLinear(Text), name);
        }
    }

    /// <summary>An upper bound, as if each repetition contained all the others.</summary>
    private static double GetMaxExpandedLength(string text)
    {
        var length = text.Length * Math.Pow(2, text.AsSpan().Count('+'));
        foreach (var rest in text.Split('{').Skip(1))
        {
            var counts = rest.Split('}')[0].Split(',');
            length *= 1 + counts.Max(count => double.TryParse(count, out var number) ? Math.Abs(number) : 0);
        }

        return length;
    }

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
