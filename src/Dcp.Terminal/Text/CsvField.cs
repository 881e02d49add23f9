using System.Globalization;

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
    public static string EscapeForSpreadsheet(string value) => Escape(MayBeFormula(value) ? "'" + value : value);

    private static bool MayBeFormula(string value) =>
        value is ['=' or '@' or '+' or '\t' or '\r', ..] || (value is ['-', _, ..] && !IsNumber(value));

    private static bool IsNumber(string value) =>
        double.TryParse(value, NumberStyles.Float, CultureInfo.InvariantCulture, out var number)
        && double.IsFinite(number);
}
