using System.Text.RegularExpressions;

namespace Dcp.SystemTests.Differential;

internal static partial class Text
{
    internal static string QuoteLiteral(string value) => $"'{value.Replace("'", "''", StringComparison.Ordinal)}'";

    /// <summary>Abbreviates long runs of one character, for a report.</summary>
    internal static string Shorten(string text) =>
        RepeatedCharRegex().Replace(text, run => $"{run.Value[0]}×{run.Length}");

    /// <summary>Leaves out the binary fields of a message, for a report.</summary>
    internal static string ToPrintable(string message) => Shorten(BinaryRegex().Replace(message, "|"));

    [GeneratedRegex(@"\|[|@\x00-\x1f\x7f-\xff]{8,}")]
    private static partial Regex BinaryRegex();

    [GeneratedRegex(@"(.)\1{40,}")]
    private static partial Regex RepeatedCharRegex();
}
