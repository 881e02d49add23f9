using Dcp.Terminal;

namespace Dcp.Workload.Running;

/// <summary>The header of a dbworkload schedule. Its columns have any order, and all others hold remarks.</summary>
internal sealed class ScheduleHeader
{
    public const string Usual = "connections,max_rate,ramp,duration";

    private static readonly string[] s_names = Usual.Split(',');

    private readonly int[] _columns;
    private readonly int _width;

    private ScheduleHeader(ScheduleRow row)
    {
        var names = GetNames(row);
        if (Array.Find(s_names, name => names.Count(cell => cell == name) != 1) is { } wrong)
            throw new BadInputException(
                $"{row.Location}: unknown header '{row.Text}'; it needs one column '{wrong}'. "
                    + $"Use {Usual} for ramps in minutes, or no header for ramps in seconds"
            );
        (Row, _columns, _width) = (row, Array.ConvertAll(s_names, name => names.IndexOf(name)), names.Count);
    }

    public ScheduleRow Row { get; }

    /// <summary>The line with the most column names; null if no line has one.</summary>
    /// <exception cref="BadInputException">A column is missing or repeated.</exception>
    public static ScheduleHeader? Find(IEnumerable<ScheduleRow> rows)
    {
        return rows.Where(row => CountNames(row) > 0).MaxBy(CountNames) is { } header ? new(header) : null;

        static int CountNames(ScheduleRow row) => GetNames(row).Intersect(s_names).Count();
    }

    public static bool IsName(string cell) => s_names.Contains(Normalize(cell));

    /// <summary>A row's numbers in the <see cref="Usual"/> order; empty if it does not fit the header.</summary>
    public string[] GetNumbers(ScheduleRow row) => row.GetNumbers(_columns, _width);

    private static List<string> GetNames(ScheduleRow row) => [.. row.Cells.Select(Normalize)];

    private static string Normalize(string cell) => cell.Replace(" ", "", StringComparison.Ordinal).ToLowerInvariant();
}
