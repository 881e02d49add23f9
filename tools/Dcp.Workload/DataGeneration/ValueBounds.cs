using Dcp.Terminal;

namespace Dcp.Workload.DataGeneration;

/// <summary>The values allowed for a column by its check constraints or by the user.</summary>
/// <param name="Choices">The list of allowed values; null for any.</param>
/// <param name="Ranges">The allowed ranges of an ordered type, sorted and disjoint; null for any.</param>
/// <param name="JsonType">The required result of json_typeof; null for any.</param>
internal sealed record ValueBounds(
    IReadOnlyList<string>? Choices = null,
    IReadOnlyList<ValueRange>? Ranges = null,
    string? JsonType = null
)
{
    public static ValueBounds Any { get; } = new();

    public static ValueBounds None { get; } = new([], []);

    /// <summary>The user chose these values with <c>--set</c>.</summary>
    public bool IsRequested { get; private init; }

    /// <summary>Parses <c>one|another</c>, <c>1..5</c> or <c>2025-01-01..2025-06-30</c>.</summary>
    /// <exception cref="BadInputException">The range does not suit the column's type.</exception>
    public static ValueBounds Parse(string text, TableColumn column)
    {
        if (text.Split("..") is not [var from, var to] || text.Contains('|', StringComparison.Ordinal))
            return new(text.Split('|')) { IsRequested = true };
        if (ValueScale.For(column) is not { } scale)
        {
            // Other texts with two dots, such as paths, are ordinary values.
            return IsRangeEnd(from) && IsRangeEnd(to)
                ? throw new BadInputException($"type {column.Type} has no ranges; list the values as ONE|ANOTHER")
                : new([text]) { IsRequested = true };
        }

        if (scale.Parse(from) is not { } min || scale.Parse(to) is not { } max)
            throw new BadInputException($"expected a range such as {GetExample(scale)}, got '{text}'");
        return min <= max
            ? new(Ranges: [new(min, max)]) { IsRequested = true }
            : throw new BadInputException($"the range {text} is empty; the lower bound must come first");
    }

    public ValueBounds And(ValueBounds other) =>
        new(
            Combine(Choices, other.Choices, (first, second) => [.. first.Intersect(second)]),
            Combine(Ranges, other.Ranges, (first, second) =>
                ValueRange.Merge(first.SelectMany(range => second.Select(range.Intersect)))
            ),
            JsonType ?? other.JsonType
        );

    /// <summary>A side without bounds was not understood, so only the other side's values are certain.</summary>
    public ValueBounds Or(ValueBounds other)
    {
        if (this == None || other == None)
            return this == None ? other : this;
        return new(
            Combine(Choices, other.Choices, (first, second) => [.. first.Union(second)]),
            Combine(Ranges, other.Ranges, (first, second) => ValueRange.Merge([.. first, .. second])),
            JsonType ?? other.JsonType
        );
    }

    private static T? Combine<T>(T? first, T? second, Func<T, T, T> combine)
        where T : class => first is null || second is null ? first ?? second : combine(first, second);

    private static bool IsRangeEnd(string text) =>
        text.Any(char.IsAsciiDigit) && text.All(c => char.IsAsciiDigit(c) || c is '-' or '.');

    private static string GetExample(ValueScale scale) =>
        scale.Kind switch
        {
            ScaleKind.Date => "2025-01-01..2025-06-30",
            ScaleKind.Timestamp => "2025-01-01..2025-01-01 12:00",
            ScaleKind.Time => "09:00..17:30",
            _ => "1..5",
        };
}
