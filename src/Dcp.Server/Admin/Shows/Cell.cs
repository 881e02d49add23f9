using System.Globalization;

namespace Dcp.Server.Admin.Shows;

/// <summary>Formats values for cells.</summary>
internal static class Cell
{
    internal static string Format(long number) => number.ToString(CultureInfo.InvariantCulture);

    internal static string Format(bool flag) => flag ? "1" : "0";

    internal static string YesNo(bool flag) => flag ? "yes" : "no";

    /// <summary>For int4 columns, whose value might be larger.</summary>
    internal static string Int4(long number) => Format(Math.Min(number, int.MaxValue));

    internal static string Seconds(TimeSpan time) => Int4((long)time.TotalSeconds);

    /// <summary>The part of a time below one second, in microseconds.</summary>
    internal static string MicrosecondsPart(TimeSpan time) =>
        Format(time.Ticks % TimeSpan.TicksPerSecond / TimeSpan.TicksPerMicrosecond);

    /// <summary>A date and time in UTC, as in the log.</summary>
    internal static string Format(DateTimeOffset time) =>
        time.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss 'UTC'", CultureInfo.InvariantCulture);
}
