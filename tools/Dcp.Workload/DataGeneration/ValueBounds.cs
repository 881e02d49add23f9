using System.Globalization;
using System.Text.RegularExpressions;

namespace Dcp.Workload.DataGeneration;

/// <summary>The values allowed for a column by its check constraints or by the user.</summary>
/// <param name="Choices">The list of allowed values; null for any.</param>
internal sealed partial record ValueBounds(IReadOnlyList<string>? Choices, decimal? Min, decimal? Max)
{
    /// <summary>The required result of json_typeof; null for any.</summary>
    public string? JsonType { get; private init; }

    /// <summary>
    /// Parses constraints as the database prints them, such as <c>CHECK ((price > (0)::numeric))</c>.
    /// </summary>
    public static ValueBounds FromChecks(IEnumerable<string> checks)
    {
        ValueBounds bounds = new(null, null, null);
        foreach (var check in checks)
        {
            if (JsonTypePattern().Match(check) is { Success: true } json)
            {
                bounds = bounds with { JsonType = json.Groups[1].Value };
                continue;
            }

            if (ValueListPattern().IsMatch(check) && ReadLiterals(check) is [_, ..] choices)
            {
                bounds = bounds with { Choices = choices };
                continue;
            }

            foreach (Match comparison in ComparisonPattern().Matches(check))
            {
                var number = decimal.Parse(comparison.Groups[2].Value, CultureInfo.InvariantCulture);
                bounds = comparison.Groups[1].Value switch
                {
                    ">" => bounds with { Min = number + 1 },
                    ">=" => bounds with { Min = number },
                    "<" => bounds with { Max = number - 1 },
                    _ => bounds with { Max = number },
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

    private static string[] ReadLiterals(string check) =>
        [
            .. from literal in LiteralPattern().Matches(check)
            select literal.Groups["value"].Value.Replace("''", "'", StringComparison.Ordinal),
        ];

    [GeneratedRegex(@"\bjsonb?_typeof\([^']* = [^']*'(\w+)'")]
    private static partial Regex JsonTypePattern();

    [GeneratedRegex(@"= ANY |\bIN \(|\) = '|^CHECK \(+\w+ = '")]
    private static partial Regex ValueListPattern();

    /// <summary>A string, or a number in a list.</summary>
    [GeneratedRegex(@"'(?<value>(?:[^']|'')*)'|(?<=(?:ARRAY\[|IN \()(?:[^\]]*, )?\(?)(?<value>\d+(?:\.\d+)?)")]
    private static partial Regex LiteralPattern();

    [GeneratedRegex(@"(>=|<=|>|<) \(*'?(-?\d{1,18}(?:\.\d{1,9})?)")]
    private static partial Regex ComparisonPattern();

    [GeneratedRegex(@"^(-?\d{1,18}(?:\.\d{1,9})?)\.\.(-?\d{1,18}(?:\.\d{1,9})?)$")]
    private static partial Regex RangePattern();
}
