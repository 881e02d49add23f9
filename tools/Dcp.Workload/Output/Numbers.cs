using System.Globalization;

namespace Dcp.Workload.Output;

/// <summary>Formats numbers for tables and reports: invariant culture, with commas as thousands separators.</summary>
internal static class Numbers
{
    private static readonly CultureInfo Culture = CultureInfo.InvariantCulture;

    private static readonly string[] Words = "zero one two three four five six seven eight nine".Split(' ');

    public static string Whole(double value) =>
        Math.Round(value, MidpointRounding.AwayFromZero).ToString("#,0", Culture);

    /// <summary>A count for a sentence, spelled out up to nine.</summary>
    public static string Word(int count) => Words.ElementAtOrDefault(count) ?? Whole(count);

    /// <summary><c>12–15</c>; null if both ends look the same.</summary>
    public static string? Range(double low, double high, Func<double, string> format) =>
        format(low) == format(high) ? null : $"{format(low)}–{format(high)}";

    public static string TwoDecimals(double value) => value.ToString("N2", Culture);

    /// <summary>
    /// Rounds to two or three significant digits, or to a whole number: <c>0.42</c>, <c>42.1</c>, <c>4,210</c>.
    /// </summary>
    public static string Compact(double value) =>
        Math.Abs(value) switch
        {
            0 => "0",
            < 0.01 => value.ToString("0.####", Culture),
            < 1 => value.ToString("0.00", Culture),
            < 100 => value.ToString("0.0", Culture),
            _ => Whole(value),
        };

    /// <summary>A number with its noun: <c>1 session</c>, <c>512 sessions</c>.</summary>
    public static string CountWithNoun(double value, string noun, string? plural = null) =>
        $"{Whole(value)} {(Whole(value) == "1" ? noun : plural ?? noun + "s")}";

    /// <summary>Milliseconds below ten seconds, otherwise seconds.</summary>
    public static string Latency(double ms) => ms < 10_000 ? $"{Compact(ms)} ms" : $"{Compact(ms / 1000)} s";

    /// <summary>A rounded latency for headlines: milliseconds below one second, otherwise seconds.</summary>
    public static string RoundedLatency(double ms) => ms < 1000 ? $"{Whole(ms)} ms" : $"{Compact(ms / 1000)} s";

    /// <summary>A fraction as a percentage without its sign. Nearly all is not rounded up to 100.</summary>
    public static string Percent(double fraction) =>
        fraction is > 0.99 and < 1 ? Compact(Math.Min(99.9, 100 * fraction)) : Whole(100 * fraction);

    public static string JoinWithAnd(IReadOnlyList<string> parts) =>
        parts.Count == 1 ? parts[0] : $"{string.Join(", ", parts.SkipLast(1))} and {parts[^1]}";

    /// <summary>Capitalizes the first letter.</summary>
    public static string Capitalize(string text) =>
        text.Length == 0 ? text : char.ToUpperInvariant(text[0]) + text[1..];

    public static string Duration(TimeSpan time) =>
        time.TotalSeconds < 120 ? $"{Compact(time.TotalSeconds)} s" : $"{(int)time.TotalMinutes} min {time.Seconds} s";

    public static string Timestamp(DateTimeOffset time) =>
        time.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss", Culture) + " UTC";
}
