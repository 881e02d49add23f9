namespace Dcp.Terminal;

/// <summary>A field of a CSV file (RFC 4180).</summary>
public static class CsvField
{
    /// <summary>Quoted where it has to be.</summary>
    public static string Of(string value) =>
        value.AsSpan().IndexOfAny(",\"\r\n") < 0
            ? value
            : $"\"{value.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";

    /// <summary>The same; text that a spreadsheet would take for a formula gets an apostrophe in front.</summary>
    public static string OfText(string value) =>
        Of(
            value.Length > 0 && value[0] is '=' or '@' or '+'
            || (value.Length > 1 && value[0] == '-' && !char.IsAsciiDigit(value[1]))
                ? "'" + value
                : value
        );
}
