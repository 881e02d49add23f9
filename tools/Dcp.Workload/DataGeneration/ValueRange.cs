namespace Dcp.Workload.DataGeneration;

/// <summary>An interval of a <see cref="ValueScale"/>. A null end is unbounded.</summary>
internal sealed record ValueRange(decimal? Min, decimal? Max, bool ExcludesMin = false, bool ExcludesMax = false)
{
    public static ValueRange All { get; } = new(null, null);

    public bool IsEmpty => Start.CompareTo(End) > 0;

    public bool IsPoint => Start == End;

    /// <summary>An excluded end sorts just inside its value.</summary>
    private (decimal Value, int Offset) Start => (Min ?? decimal.MinValue, ExcludesMin ? 1 : 0);

    private (decimal Value, int Offset) End => (Max ?? decimal.MaxValue, ExcludesMax ? -1 : 0);

    /// <summary>Sorts the ranges, joins those that overlap, and drops the empty ones.</summary>
    public static IReadOnlyList<ValueRange> Merge(IEnumerable<ValueRange> ranges)
    {
        List<ValueRange> merged = [];
        foreach (var range in ranges.Where(range => !range.IsEmpty).OrderBy(range => range.Start))
        {
            if (merged is [] || merged[^1].Intersect(range).IsEmpty)
                merged.Add(range);
            else if (range.End.CompareTo(merged[^1].End) > 0)
                merged[^1] = Between(merged[^1], range);
        }

        return merged;
    }

    public ValueRange Intersect(ValueRange other) =>
        Between(Start.CompareTo(other.Start) >= 0 ? this : other, End.CompareTo(other.End) <= 0 ? this : other);

    public bool Contains(ValueRange other) => other.Intersect(this) == other;

    private static ValueRange Between(ValueRange first, ValueRange last) =>
        new(first.Min, last.Max, first.ExcludesMin, last.ExcludesMax);
}
