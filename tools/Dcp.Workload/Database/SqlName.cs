namespace Dcp.Workload.Database;

/// <summary>Quotes SQL identifiers and strings.</summary>
internal static class SqlName
{
    public static string Quote(string name) => '"' + name.Replace("\"", "\"\"", StringComparison.Ordinal) + '"';

    /// <summary>An escape string means the same whatever <c>standard_conforming_strings</c> is.</summary>
    public static string QuoteLiteral(string text) =>
        $"E'{text.Replace(@"\", @"\\", StringComparison.Ordinal).Replace("'", "''", StringComparison.Ordinal)}'";
}
