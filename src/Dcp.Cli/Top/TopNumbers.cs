using System.Globalization;

namespace Dcp.Cli.Top;

/// <summary>Formats numbers with few characters.</summary>
internal static class TopNumbers
{
    internal static string FormatCount(double number) =>
        number < 1e5 ? number.ToString("#,0", CultureInfo.InvariantCulture) : FormatBytes(number);

    /// <summary>Formats a number of bytes, or of bytes per second.</summary>
    internal static string FormatBytes(double number) =>
        number switch
        {
            < 1e3 => number.ToString("0", CultureInfo.InvariantCulture),
            < 1e6 => FormatShort(number / 1e3, "k"),
            < 1e9 => FormatShort(number / 1e6, "M"),
            _ => FormatShort(number / 1e9, "G"),
        };

    internal static string FormatTime(double microseconds) =>
        microseconds switch
        {
            0 => "0",
            < 1e3 => FormatShort(microseconds, "us"),
            < 1e6 => FormatShort(microseconds / 1e3, "ms"),
            _ => FormatShort(microseconds / 1e6, "s"),
        };

    private static string FormatShort(double number, string unit) =>
        number.ToString(number < 10 ? "0.0" : "0", CultureInfo.InvariantCulture) + unit;
}
