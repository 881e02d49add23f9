using System.Globalization;
using System.Text.RegularExpressions;

namespace Dcp.Bench;

/// <summary>The values in pgbench's summary. Only pgbench 15 and later report failed transactions.</summary>
/// <param name="LatencyAverage">In milliseconds.</param>
internal sealed partial record PgbenchOutput(
    long Transactions,
    long Failed,
    double TransactionsPerSecond,
    double LatencyAverage
)
{
    /// <summary>Returns null if the text is not a complete summary.</summary>
    public static PgbenchOutput? Parse(string text)
    {
        var transactions = TransactionsLine().Match(text);
        var rate = RateLine().Match(text);
        var latency = LatencyLine().Match(text);
        var failed = FailedLine().Match(text);
        if (!transactions.Success || !rate.Success || !latency.Success)
            return null;
        return new PgbenchOutput(
            long.Parse(transactions.Groups[1].Value, CultureInfo.InvariantCulture),
            failed.Success ? long.Parse(failed.Groups[1].Value, CultureInfo.InvariantCulture) : 0,
            double.Parse(rate.Groups[1].Value, CultureInfo.InvariantCulture),
            double.Parse(latency.Groups[1].Value, CultureInfo.InvariantCulture)
        );
    }

    [GeneratedRegex(@"^number of transactions actually processed: (\d+)", RegexOptions.Multiline)]
    private static partial Regex TransactionsLine();

    [GeneratedRegex(@"^number of failed transactions: (\d+)", RegexOptions.Multiline)]
    private static partial Regex FailedLine();

    // Before version 14, pgbench prints two rates. Use the one that excludes connection time.
    [GeneratedRegex(
        @"^tps = ([\d.]+) \((?:without initial connection time|including reconnection times|excluding connections establishing)\)",
        RegexOptions.Multiline
    )]
    private static partial Regex RateLine();

    [GeneratedRegex(@"^latency average = ([\d.]+) ms", RegexOptions.Multiline)]
    private static partial Regex LatencyLine();
}
