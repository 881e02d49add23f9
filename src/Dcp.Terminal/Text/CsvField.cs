namespace Dcp.Terminal;

/// <summary>A field of a CSV file (RFC 4180).</summary>
public static class CsvField
{
    /// <summary>Quotes the value if necessary.</summary>
    public static string Escape(string value) =>
        value.AsSpan().IndexOfAny(",\"\r\n") < 0
            ? value
            : $"\"{value.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";

    /// <summary>Also prefixes an apostrophe to text that a spreadsheet would treat as a formula.</summary>
    public static string EscapeForSpreadsheet(string value) =>
        Escape(
            value.Length > 0 && value[0] is '=' or '@' or '+'
            || (value.Length > 1 && value[0] == '-' && !char.IsAsciiDigit(value[1]))
                ? "'" + value
                : value
        );
}
