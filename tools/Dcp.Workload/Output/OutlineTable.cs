using System.Text;
using Dcp.Terminal;

namespace Dcp.Workload.Output;

/// <summary>
/// A bordered table as dbworkload prints it (<c>simple_outline</c> in Python's tabulate). A column is two characters
/// wider than its heading, or as wide as its widest cell.
/// </summary>
internal static class OutlineTable
{
    private const int HeadingPadding = 2;

    /// <param name="width">
    /// Terminal width; null for no limit. A wider table is split into several, each repeating the first column.
    /// </param>
    public static string Format(
        IReadOnlyList<Column> columns,
        IReadOnlyList<IReadOnlyList<string>> rows,
        int? width = null
    )
    {
        int[] widths =
        [
            .. columns.Select((c, i) => rows.Select(r => r[i].Length).Append(c.Heading.Length + HeadingPadding).Max()),
        ];
        if (width is not int maxWidth || GetTotalWidth(widths) <= maxWidth)
            return Format(columns, rows, widths);
        List<int> partColumns = [0];
        List<string> tables = [];
        for (var column = 1; column < columns.Count; column++)
        {
            if (
                partColumns.Count > 1
                && GetTotalWidth([.. partColumns.Append(column).Select(i => widths[i])]) > maxWidth
            )
            {
                tables.Add(FormatPart());
                partColumns = [0];
            }

            partColumns.Add(column);
        }

        return string.Concat([.. tables, FormatPart()]);

        string FormatPart() =>
            Format(
                [.. partColumns.Select(i => columns[i])],
                [.. rows.Select(row => (IReadOnlyList<string>)[.. partColumns.Select(i => row[i])])],
                [.. partColumns.Select(i => widths[i])]
            );
    }

    private static int GetTotalWidth(int[] widths) => 1 + widths.Sum(width => width + 3);

    private static string Format(IReadOnlyList<Column> columns, IReadOnlyList<IReadOnlyList<string>> rows, int[] widths)
    {
        StringBuilder text = new();
        AppendBorder(text, widths, '┌', '┬', '┐');
        AppendRow(text, columns, widths, [.. columns.Select(c => c.Heading)]);
        AppendBorder(text, widths, '├', '┼', '┤');
        foreach (var row in rows)
            AppendRow(text, columns, widths, row);
        AppendBorder(text, widths, '└', '┴', '┘');
        return text.ToString();
    }

    private static void AppendBorder(StringBuilder text, int[] widths, char left, char middle, char right) =>
        text.Append(left).AppendJoin(middle, widths.Select(w => new string('─', w + 2))).Append(right).Append('\n');

    private static void AppendRow(
        StringBuilder text,
        IReadOnlyList<Column> columns,
        int[] widths,
        IReadOnlyList<string> cells
    ) =>
        text.Append("│ ")
            .AppendJoin(
                " │ ",
                cells.Select((c, i) => columns[i].IsNumber ? c.PadLeft(widths[i]) : c.PadRight(widths[i]))
            )
            .Append(" │\n");
}
