namespace Dcp.Workload.DataGeneration;

/// <summary>The evenly spaced values that a column takes from one range.</summary>
internal sealed class ValueGrid
{
    /// <summary>
    /// A range with fewer values gets more digits, if its type has them. That is a last resort, because a check such as
    /// <c>v = round(v, 2)</c> may forbid them.
    /// </summary>
    private const int MinValues = 2;

    private const int MinPastValues = 10;

    private const string LatestDate = "2026-01-01";
    private const string EarliestDate = "2024-01-02";

    private readonly ValueScale _scale;
    private readonly int _digits;
    private readonly decimal _step;
    private readonly decimal _first;
    private readonly decimal _last;

    private ValueGrid(ValueScale scale, ValueRange range, int digits, long? uniqueRows)
    {
        _scale = scale;
        _digits = digits;
        _step = ValueScale.PowerOfTen(-digits);
        var window = IsCalendar ? ChooseDates(range, uniqueRows) : ChooseNumbers(range, uniqueRows);
        window = range.Intersect(window).Intersect(scale.Limits);
        _first = GetFirst(window)!.Value;
        _last = GetLast(window)!.Value;
        Count = _first > _last ? 0 : ((_last - _first) / _step) + 1;
    }

    public decimal Count { get; }

    private bool IsCalendar => _scale.Kind is ScaleKind.Date or ScaleKind.Timestamp;

    /// <summary>Returns a grid for each range that holds a value.</summary>
    /// <param name="uniqueRows">The number of distinct values needed; null if values may repeat.</param>
    public static ValueGrid[] CreateAll(ValueScale scale, ValueBounds bounds, long? uniqueRows)
    {
        var ranges = bounds.Ranges ?? [ValueRange.All];

        // A check such as "<> 0" is no reason for negative numbers or ancient dates.
        if (ranges is [{ Min: null }, .., { Max: null }])
            ranges = [.. ranges.Skip(1)];
        if (!bounds.IsRequested && scale.Kind is ScaleKind.Date or ScaleKind.Timestamp)
        {
            ValueRange recent = new(scale.Parse(EarliestDate), scale.Parse(LatestDate));
            if (uniqueRows is null && ranges.Any(range => range.Contains(recent)))
                ranges = [ValueRange.All];

            // Another check, such as "<= now()", or the partitions may exclude the future.
            ValueRange past = new(null, recent.Max);
            var pastGrids = CreateGrids(ValueRange.Merge(ranges.Select(past.Intersect)));
            if (pastGrids.Sum(grid => grid.Count) >= Math.Max(uniqueRows ?? 0, MinPastValues))
                return pastGrids;
        }

        return CreateGrids(ranges);

        ValueGrid[] CreateGrids(IEnumerable<ValueRange> allowed) =>
            [.. allowed.Select(range => Create(scale, range, uniqueRows)).Where(grid => grid.Count > 0)];
    }

    /// <summary>Numbers count up, and dates count back from the latest.</summary>
    public string GetValue(decimal index) =>
        _scale.Format(IsCalendar ? _last - (index * _step) : _first + (index * _step));

    /// <summary>A seed must keep its data in later versions, so each kind keeps its way of drawing.</summary>
    public string Draw(Random random) =>
        GetValue(
            _scale.Kind switch
            {
                ScaleKind.Integer when Count <= long.MaxValue => random.NextInt64((long)Count),
                ScaleKind.Decimal or ScaleKind.Real => decimal.Round(DrawFraction(random) * (Count - 1)),
                _ => decimal.Floor(DrawFraction(random) * Count),
            }
        );

    /// <summary>A number below 1 with 15 significant digits. A seed's data depends on each rounding here.</summary>
    private static decimal DrawFraction(Random random)
    {
        var fraction = random.NextDouble();
        if (fraction == 0)
            return 0;
        var places = 14 - (int)Math.Floor((Math.ILogB(fraction) + 1) * Math.Log10(2));
        var digits = fraction * Math.Pow(10, places);
        if (digits < 1e14)
            (digits, places) = (digits * 10, places + 1);
        return (long)Math.Round(digits) * ValueScale.PowerOfTen(-places);
    }

    private static ValueGrid Create(ValueScale scale, ValueRange range, long? uniqueRows)
    {
        var wanted = range.IsPoint ? 1 : Math.Max(uniqueRows ?? 0, MinValues);
        if (scale.Kind == ScaleKind.Real && !range.IsPoint)
            range = new(
                range.Min + GetRealMargin(range.Min, range.ExcludesMin),
                range.Max - GetRealMargin(range.Max, range.ExcludesMax),
                range.ExcludesMin,
                range.ExcludesMax
            );
        for (var digits = scale.Digits; ; digits++)
        {
            ValueGrid grid = new(scale, range, digits, uniqueRows);
            if (grid.Count >= wanted || digits >= scale.MaxDigits)
                return grid;
        }
    }

    /// <summary>As a <c>real</c>, 0.3 is greater than 0.3, and 20000000.01 is not greater than 20000000.</summary>
    private static decimal? GetRealMargin(decimal? end, bool isExcluded) =>
        end is { } value && (isExcluded || (float)value != (double)value) ? Math.Abs(value) / 1_000_000 : 0;

    /// <summary>Closes the open ends. Most columns hold small positive numbers.</summary>
    private ValueRange ChooseNumbers(ValueRange range, long? uniqueRows)
    {
        if (_scale.Kind == ScaleKind.Time)
            return ValueRange.All;
        var neededSpan = ((uniqueRows ?? 2) - 1) * _step;
        var span = Math.Max(_scale.Kind == ScaleKind.Integer ? 999 : 1000 * Math.Max(_step, 1), neededSpan);
        var last = GetLast(range);
        var first = GetFirst(range) ?? (last < _step + neededSpan ? last - span : _step);
        return new(first, last ?? first + span);
    }

    /// <summary>Closes the open ends. Most columns hold dates of the last two years.</summary>
    private ValueRange ChooseDates(ValueRange range, long? uniqueRows)
    {
        var latest = _scale.Parse(LatestDate)!.Value;
        var span = Math.Max(latest - _scale.Parse(EarliestDate)!.Value, (uniqueRows ?? 0) * _step);
        return (GetFirst(range), GetLast(range)) switch
        {
            (not null, not null) => range,
            ({ } first, null) => new(first, Math.Max(first + span, latest)),
            (null, { } last) when last < latest => new(last - span, last),

            // A random moment before the latest midnight belongs to an earlier day.
            _ when _scale.Kind == ScaleKind.Date && uniqueRows is null => new(latest - span, latest, ExcludesMax: true),
            _ => new(latest - span, latest, ExcludesMin: true),
        };
    }

    private decimal? GetFirst(ValueRange range)
    {
        var first = Round(range.Min, MidpointRounding.ToPositiveInfinity);
        return range.ExcludesMin && first == range.Min ? first + _step : first;
    }

    private decimal? GetLast(ValueRange range)
    {
        var last = Round(range.Max, MidpointRounding.ToNegativeInfinity);
        return range.ExcludesMax && last == range.Max ? last - _step : last;
    }

    private decimal? Round(decimal? end, MidpointRounding direction)
    {
        if (end is not { } value)
            return null;
        return _digits < 0 ? decimal.Round(value / _step, direction) * _step : decimal.Round(value, _digits, direction);
    }
}
