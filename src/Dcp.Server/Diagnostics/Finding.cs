using System.Globalization;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Diagnostics;

/// <summary>A cause of slowness in a pool, and the formats of its numbers.</summary>
/// <param name="Text">The cause with its evidence, without the pool's name.</param>
/// <param name="Advice">The remedy.</param>
internal sealed record Finding(ProblemKind Kind, string Text, string Advice)
{
    private const int MaxStatementLength = 100;

    internal static string Quote(string statement) =>
        statement.Length <= MaxStatementLength ? $"\"{statement}\"" : $"\"{statement[..MaxStatementLength]}...\"";

    /// <summary>A time with two or three digits: 12 ms, 1.5 s, 40 s, 12 min.</summary>
    internal static string FormatDuration(TimeSpan time) =>
        time.TotalSeconds switch
        {
            < 0.95 => $"{FormatNumber(time.TotalMilliseconds)} ms",
            < 300 => $"{FormatNumber(time.TotalSeconds)} s",
            _ => $"{(long)time.TotalMinutes} min",
        };

    /// <summary>A mean or a rate, with a decimal only where it matters.</summary>
    internal static string FormatNumber(double value) =>
        value.ToString(value < 10 ? "0.#" : "0", CultureInfo.InvariantCulture);

    internal static string FormatPercent(double share) => $"{(int)Math.Round(share * 100)} %";

    /// <summary>A number with the right form of its noun and verb.</summary>
    internal static string FormatCount(long count, string singular, string plural) =>
        $"{count} {(count == 1 ? singular : plural)}";
}
