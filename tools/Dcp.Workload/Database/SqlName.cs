namespace Dcp.Workload.Database;

/// <summary>Quotes SQL identifiers.</summary>
internal static class SqlName
{
    public static string Quote(string name) => '"' + name.Replace("\"", "\"\"", StringComparison.Ordinal) + '"';
}
