using Dcp.Terminal;

namespace Dcp.Workload.Running;

/// <summary>The header of a dbworkload schedule. Its columns have any order, and all others hold remarks.</summary>
internal sealed class ScheduleHeader
{
    public const string Usual = "connections,max_rate,ramp,duration";

    private static readonly string[] s_names = Usual.Split(',');

    private readonly int[] _columns;
    private readonly int _width;

    /// <summary>Set if there are remarks, whose punctuation could hide a line's own separator.</summary>
    private readonly char? _separator;

    private ScheduleHeader(ScheduleRow row)
    {
        var names = GetNames(row);
        if (Array.Find(s_names, name => names.Count(cell => cell == name) != 1) is { } wrong)
            throw new BadInputException(
                $"{row.Location}: unknown header '{row.Text}'; it needs one column '{wrong}'. "
                    + $"Use {Usual} for ramps in minutes, or no header for ramps in seconds"
            );
        (Row, _columns, _width) = (row, Array.ConvertAll(s_names, name => names.IndexOf(name)), names.Count);
        _separator = row.Cells.Length > s_names.Length ? row.Separator : null;
    }

    public ScheduleRow Row { get; }

    /// <summary>The line with the most column names; null if no line has one.</summary>
    /// <exception cref="BadInputException">A column is missing or repeated.</exception>
    public static ScheduleHeader? Find(IEnumerable<ScheduleRow> rows)
    {
        return rows.Where(row => CountNames(row) > 0).MaxBy(CountNames) is { } header ? new(header) : null;

        static int CountNames(ScheduleRow row) => GetNames(row).Intersect(s_names).Count();
    }

    /// <summary>A line's numbers in the <see cref="Usual"/> order; empty if it does not fit the header.</summary>
    public string[] GetNumbers(ScheduleRow row)
    {
        var separator = _separator ?? row.Separator;
        var cells = ScheduleRow.Split(row.Text, separator);

        // A # in a remark begins no comment if numbers are still to come.
        if (cells.Count <= _columns.Max() && !_columns.Contains(cells.Count - 1))
            cells = ScheduleRow.Split(row.Line, separator);
        return cells.Count <= _columns.Max() || cells.Skip(_width).Any(cell => cell.Length > 0)
            ? []
            : row.GetNumbers(Array.ConvertAll(_columns, column => cells[column]), separator);
    }

    private static List<string> GetNames(ScheduleRow row) =>
        ScheduleRow.Split(row.Text.Replace(" ", "", StringComparison.Ordinal).ToLowerInvariant(), row.Separator);
}
