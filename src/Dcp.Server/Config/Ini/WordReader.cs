namespace Dcp.Server.Config.Ini;

/// <summary>
/// Reads the value of a frontend's <c>server</c>: words separated by spaces, either <c>key=value</c> or a word by
/// itself (<c>check</c>, <c>backup</c>). Values with spaces are in single quotes, with <c>''</c> for a quote.
/// </summary>
internal static class WordReader
{
    /// <summary>
    /// Each word as a key and a value, which is empty for a word by itself. Null if there is a mistake, which
    /// <paramref name="error"/> describes.
    /// </summary>
    public static List<KeyValuePair<string, string>>? Read(string text, out string error)
    {
        List<KeyValuePair<string, string>> words = [];
        var rest = text.AsSpan().Trim(" \t");
        error = "";
        while (!rest.IsEmpty)
        {
            var end = rest.IndexOfAny("= \t");
            var key = (end < 0 ? rest : rest[..end]).ToString();
            rest = end < 0 ? [] : rest[end..];
            if (key.Length == 0)
            {
                error = "missing key before =";
                return null;
            }

            var value = "";
            if (rest is ['=', ..] && !TryReadValue(ref rest, out value))
            {
                error = $"the value of {key} is missing or has no closing single quote";
                return null;
            }

            words.Add(new(key, value));
            rest = rest.TrimStart(" \t");
        }

        return words;
    }

    private static bool TryReadValue(ref ReadOnlySpan<char> rest, out string value)
    {
        rest = rest[1..];
        return QuotedText.TryReadValue(ref rest, out value) && value.Length > 0;
    }
}
