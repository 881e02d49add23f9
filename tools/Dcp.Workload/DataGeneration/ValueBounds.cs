using System.Globalization;
using System.Text.RegularExpressions;

namespace Dcp.Workload.DataGeneration;

/// <summary>The values allowed for a column by its check constraints or by the user.</summary>
/// <param name="Choices">The list of allowed values; null for any.</param>
internal sealed partial record ValueBounds(IReadOnlyList<string>? Choices, decimal? From, decimal? To)
{
    /// <summary>
    /// Parses constraints as the database prints them, such as <c>CHECK ((price > (0)::numeric))</c>.
    /// </summary>
    public static ValueBounds FromChecks(IEnumerable<string> checks)
    {
        ValueBounds bounds = new(null, null, null);
        foreach (var check in checks)
        {
            if (SetPattern().IsMatch(check))
            {
                bounds = bounds with
                {
                    Choices =
                    [
                        .. TextPattern()
                            .Matches(check)
                            .Select(text => text.Groups[1].Value.Replace("''", "'", StringComparison.Ordinal)),
                    ],
                };
                continue;
            }

            foreach (Match limit in LimitPattern().Matches(check))
            {
                var number = decimal.Parse(limit.Groups[2].Value, CultureInfo.InvariantCulture);
                bounds = limit.Groups[1].Value switch
                {
                    ">" => bounds with { From = number + 1 },
                    ">=" => bounds with { From = number },
                    "<" => bounds with { To = number - 1 },
                    _ => bounds with { To = number },
                };
            }
        }

        return bounds;
    }

    /// <summary>Parses <c>one|another</c> or <c>1..5</c>.</summary>
    public static ValueBounds Parse(string text) =>
        RangePattern().Match(text) is { Success: true } range
            ? new ValueBounds(
                null,
                decimal.Parse(range.Groups[1].Value, CultureInfo.InvariantCulture),
                decimal.Parse(range.Groups[2].Value, CultureInfo.InvariantCulture)
            )
            : new ValueBounds(text.Split('|'), null, null);

    [GeneratedRegex(@"= ANY |\bIN \(|\) = '|^CHECK \(+\w+ = '")]
    private static partial Regex SetPattern();

    [GeneratedRegex("'((?:[^']|'')*)'")]
    private static partial Regex TextPattern();

    [GeneratedRegex(@"(>=|<=|>|<) \(*'?(-?\d{1,18}(?:\.\d{1,9})?)")]
    private static partial Regex LimitPattern();

    [GeneratedRegex(@"^(-?\d{1,18}(?:\.\d{1,9})?)\.\.(-?\d{1,18}(?:\.\d{1,9})?)$")]
    private static partial Regex RangePattern();
}
