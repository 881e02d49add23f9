using System.Buffers;

namespace Dcp.Server.Config.Ini;

/// <summary>
/// Reads the value of an entry in [databases], [users] and [peers]: <c>key=value</c> pairs, separated by spaces, with
/// optional spaces around the <c>=</c>. Values with spaces are in single quotes, with <c>''</c> for a quote. Values
/// cannot be empty, as in PgBouncer.
/// </summary>
internal static class PairReader
{
    private const char NoBreakSpace = '\u00a0';

    private static readonly SearchValues<char> s_keyChars = SearchValues.Create(
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz_"
    );

    /// <summary>
    /// The pairs before the first mistake, which <paramref name="error"/> describes; null if there is none.
    /// </summary>
    public static List<KeyValuePair<string, string>> Read(string text, out string? error)
    {
        List<KeyValuePair<string, string>> pairs = [];
        var rest = text.AsSpan().Trim(" \t");
        error = null;
        while (!rest.IsEmpty)
        {
            error = ReadKey(ref rest, out var key);
            if (error is not null)
                break;
            error = ReadValue(ref rest, key, out var value);
            if (error is not null)
                break;
            pairs.Add(new(key, value));
            rest = rest.TrimStart(" \t");
        }
        return pairs;
    }

    private static string? ReadKey(ref ReadOnlySpan<char> rest, out string key)
    {
        if (rest[0] is ';' or '#')
        {
            key = "";
            return ValueSanitizer.CommentError;
        }
        var end = rest.IndexOfAny("= \t");
        key = (end < 0 ? rest : rest[..end]).ToString();
        if (key is ['"' or '\'', ..])
            return "remove the quotes around the key=value pairs";
        if (key.Contains(NoBreakSpace))
            return $"separate the pairs with a space, not {DescribeSeparator(NoBreakSpace)}";
        if (key.Length == 0)
            return "missing key before =";
        rest = end < 0 ? [] : rest[end..].TrimStart(" \t");
        if (rest.IsEmpty || rest[0] != '=')
        {
            // The word may be the second half of an unquoted password, so it is not shown.
            return "expected key=value pairs; put values with spaces in single quotes";
        }
        rest = rest[1..].TrimStart(" \t");
        return null;
    }

    /// <summary>The characters between this value and the next key, if they are not spaces; otherwise null.</summary>
    private static string? FindInvalidSeparator(string value)
    {
        if (value is [.., ';'])
            return DescribeSeparator(';');
        var equalsIndex = value.IndexOf('=');
        if (equalsIndex < 0)
            return null;
        var separatorIndex = value.AsSpan(0, equalsIndex).LastIndexOfAnyExcept(s_keyChars);
        return DescribeSeparator(separatorIndex < 0 ? '=' : value[separatorIndex]);
    }

    private static string DescribeSeparator(char separator) =>
        separator switch
        {
            ',' => "a comma",
            ';' => "a semicolon",
            NoBreakSpace => "a no-break space (U+00A0)",
            _ when char.IsControl(separator) || char.IsWhiteSpace(separator) => $"U+{(int)separator:X4}",
            _ => $"\"{separator}\"",
        };

    private static string? ReadValue(ref ReadOnlySpan<char> rest, string key, out string value)
    {
        var isQuoted = rest is ['\'', ..];
        if (!QuotedText.TryReadValue(ref rest, out value))
            return $"the value of {key} has no closing single quote";
        // The pairs are not shown, because they may contain a password.
        if (!isQuoted && key is "host" or "port" or "dbname" or "user" && FindInvalidSeparator(value) is { } separator)
            return $"separate the pairs with a space, not {separator}";
        return value.Length > 0 ? null
            : isQuoted ? $"{key} has an empty value; omit the key instead"
            : $"{key} has no value; omit the key instead";
    }
}
