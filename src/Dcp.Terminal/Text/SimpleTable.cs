using System.Text;

namespace Dcp.Terminal;

/// <summary>
/// A borderless table in the style of dbworkload (the <c>simple</c> format of Python's tabulate). It has dashes under
/// the headings, spaces between columns, and no trailing spaces.
/// </summary>
internal static class SimpleTable
{
    // A narrower column would be unreadable.
    private const int MinColumnWidth = 20;

    /// <param name="width">The terminal's width, to which the last column is wrapped; null for no limit.</param>
    public static string Format(
        IReadOnlyList<Column> columns,
        IReadOnlyList<IReadOnlyList<string>> rows,
        int? width = null
    )
    {
        int[] widths = [.. columns.Select((c, i) => rows.Select(r => r[i].Length).Append(c.Heading.Length).Max())];
        var lastColumnStart = widths[..^1].Sum(item => item + 2);
        if (width is int limit && lastColumnStart + widths[^1] > limit)
        {
            widths[^1] = Math.Max(limit - lastColumnStart, MinColumnWidth);
            rows =
            [
                .. rows.Select(row =>
                    (IReadOnlyList<string>)
                        [
                            .. row.SkipLast(1),
                            TextWidth.Wrap(
                                row[^1],
                                lastColumnStart + widths[^1],
                                new string(' ', lastColumnStart),
                                lastColumnStart
                            ),
                        ]
                ),
            ];
        }

        StringBuilder text = new();
        AppendRow(text, columns, widths, [.. columns.Select(c => c.Heading)]);
        AppendDashes(text, widths);
        foreach (var row in rows)
            AppendRow(text, columns, widths, row);
        return text.ToString();
    }

    /// <summary>Formats names and values without headings, followed by a line of dashes.</summary>
    public static string FormatPairs(IReadOnlyList<(string Name, string Value)> pairs)
    {
        int[] widths = [pairs.Max(p => p.Name.Length), pairs.Max(p => p.Value.Length)];
        Column[] columns = [new("", IsNumber: false), new("", IsNumber: false)];
        StringBuilder text = new();
        foreach (var (name, value) in pairs)
            AppendRow(text, columns, widths, [name, value]);
        AppendDashes(text, widths);
        return text.ToString();
    }

    private static void AppendDashes(StringBuilder text, int[] widths) =>
        text.AppendJoin("  ", widths.Select(w => new string('-', w))).Append('\n');

    private static void AppendRow(
        StringBuilder text,
        IReadOnlyList<Column> columns,
        int[] widths,
        IReadOnlyList<string> cells
    )
    {
        var line = string.Join(
            "  ",
            cells.Select((c, i) => columns[i].IsNumber ? c.PadLeft(widths[i]) : c.PadRight(widths[i]))
        );
        text.Append(line.TrimEnd()).Append('\n');
    }
}

/// <summary>
/// A column of a text table. Numeric columns are right-aligned.
/// </summary>
internal readonly record struct Column(string Heading, bool IsNumber = true);
