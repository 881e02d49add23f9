namespace Dcp.Server.Sql;

/// <summary>Writes names and texts in the syntax of SQL or the shell.</summary>
internal static class Quote
{
    internal static string Identifier(string name) => $"\"{name.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";

    /// <summary>Correct with any value of standard_conforming_strings.</summary>
    internal static string Literal(string text)
    {
        var hasBackslash = text.Contains('\\', StringComparison.Ordinal);
        var inner = text.Replace("'", "''", StringComparison.Ordinal);
        return hasBackslash ? $"E'{inner.Replace("\\", @"\\", StringComparison.Ordinal)}'" : $"'{inner}'";
    }

    /// <summary>Quotes a text so that a shell reads it as one word.</summary>
    internal static string ShellWord(string text) =>
        text.All(c => char.IsAsciiLetterOrDigit(c) || "_-./@:,".Contains(c))
            ? text
            : $"'{text.Replace("'", "'\\''", StringComparison.Ordinal)}'";
}
