namespace Dcp.Server.Sql;

/// <summary>Writes names and texts in the syntax of SQL.</summary>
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
}
