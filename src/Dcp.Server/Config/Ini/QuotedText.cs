namespace Dcp.Server.Config.Ini;

/// <summary>Text in quotes, within which two quotes stand for one.</summary>
internal static class QuotedText
{
    /// <summary>
    /// Takes the text from the beginning of <paramref name="rest"/>, where its first quote is. False if it has no
    /// closing quote.
    /// </summary>
    public static bool TryRead(ref ReadOnlySpan<char> rest, out string text)
    {
        var quote = rest[0];
        var end = 1;
        while (end < rest.Length && (rest[end] != quote || (end + 1 < rest.Length && rest[end + 1] == quote)))
            end += rest[end] == quote ? 2 : 1;
        var isClosed = end < rest.Length;
        text = isClosed ? rest[1..end].ToString() : "";
        if (text.Contains(quote))
            text = text.Replace($"{quote}{quote}", $"{quote}", StringComparison.Ordinal);
        rest = isClosed ? rest[(end + 1)..] : [];
        return isClosed;
    }

    /// <summary>Writes a name in double quotes.</summary>
    public static string FormatName(string name) => $"\"{name.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";

    /// <summary>Writes a value so that <see cref="TryReadValue"/> reads all of it.</summary>
    public static string FormatValue(string value) =>
        value.AsSpan().ContainsAny(" \t'") ? $"'{value.Replace("'", "''", StringComparison.Ordinal)}'" : value;

    /// <summary>Takes a value in single quotes, or up to the next blank. False if it has no closing quote.</summary>
    public static bool TryReadValue(ref ReadOnlySpan<char> rest, out string value)
    {
        if (rest is ['\'', ..])
            return TryRead(ref rest, out value);
        var blankIndex = rest.IndexOfAny(" \t");
        value = (blankIndex < 0 ? rest : rest[..blankIndex]).ToString();
        rest = blankIndex < 0 ? [] : rest[blankIndex..];
        return true;
    }
}
