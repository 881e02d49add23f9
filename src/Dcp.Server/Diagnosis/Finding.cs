using System.Globalization;
using Dcp.Server.Metrics;

namespace Dcp.Server.Diagnosis;

/// <summary>A cause of slowness in a pool, and the formats of its figures.</summary>
/// <param name="Text">The cause with its evidence, without the pool's name.</param>
/// <param name="Advice">The remedy.</param>
internal sealed record Finding(ProblemKind Kind, string Text, string Advice)
{
    private const int LongestStatement = 100;

    internal static string Quoted(string statement) =>
        statement.Length <= LongestStatement ? $"\"{statement}\"" : $"\"{statement[..LongestStatement]}...\"";

    /// <summary>A time with two or three digits: 12 ms, 1.5 s, 40 s, 12 min.</summary>
    internal static string Duration(TimeSpan time) =>
        time.TotalSeconds switch
        {
            < 0.95 => $"{Figure(time.TotalMilliseconds)} ms",
            < 300 => $"{Figure(time.TotalSeconds)} s",
            _ => $"{(long)time.TotalMinutes} min",
        };

    /// <summary>A mean or a rate, with a decimal only where it matters.</summary>
    internal static string Figure(double value) =>
        value.ToString(value < 10 ? "0.#" : "0", CultureInfo.InvariantCulture);

    internal static string Percent(double share) => $"{(int)Math.Round(share * 100)} %";

    /// <summary>A number with the right form of its noun and verb.</summary>
    internal static string Some(long count, string one, string many) => $"{count} {(count == 1 ? one : many)}";
}
