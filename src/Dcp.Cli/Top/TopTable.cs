namespace Dcp.Cli.Top;

/// <summary>A column of the screen.</summary>
/// <param name="Title">A <c>&gt;</c> at the beginning marks a column of numbers, which are aligned right.</param>
/// <param name="DropPriority">On a narrow screen, columns with the highest value are removed first; 0 always
/// stays.</param>
internal readonly record struct TopColumn(string Title, int DropPriority = 0)
{
    internal bool IsNumber => Title.StartsWith('>');

    internal string Heading => Title.TrimStart('>');

    public static implicit operator TopColumn(string title) => new(title);
}

/// <summary>A table of the screen: a title, and as many columns and as much of each line as fit.</summary>
internal sealed class TopTable(params TopColumn[] columns)
{
    private const int ColumnGap = 2;

    /// <summary>The minimum width of texts, however narrow the screen is.</summary>
    private const int MinWidth = 14;

    /// <summary>Columns are removed before texts become shorter than this.</summary>
    private const int ReadableWidth = 24;

    private readonly List<TopCell[]> _rows = [];
    private readonly Dictionary<TopCell[], TopCell> _details = [];

    internal int Count => _rows.Count;

    /// <summary>The most rows that are shown, of those that match the filter.</summary>
    internal int MaxRows { get; init; } = int.MaxValue;

    internal void Add(params TopCell[] row) => _rows.Add(row);

    /// <summary>Adds a line below the last row, which may use the whole width.</summary>
    internal void AddDetail(TopCell detail) => _details[_rows[^1]] = detail;

    /// <summary>
    /// The headings, followed by the rows. If a line is too long for the screen, columns are removed, and then the
    /// longest texts are cut, so that the numbers stay visible.
    /// </summary>
    /// <param name="filter">Only show rows with this text; empty for all.</param>
    internal IEnumerable<TopCell[]> GetLines(int width, string filter = "")
    {
        var rows = _rows.FindAll(row =>
            Array.Exists(row, cell => cell.Text.Contains(filter, StringComparison.OrdinalIgnoreCase))
            || (
                _details.TryGetValue(row, out var detail)
                && detail.Text.Contains(filter, StringComparison.OrdinalIgnoreCase)
            )
        );
        if (rows.Count == 0)
            yield break;
        var omittedCount = Math.Max(0, rows.Count - MaxRows);
        rows.RemoveRange(rows.Count - omittedCount, omittedCount);
        var naturalWidths = columns
            .Select((column, i) => Math.Max(column.Heading.Length, rows.Max(row => row[i].Text.Length)))
            .ToArray();
        var shownColumns = ChooseColumns(naturalWidths, rows, width);
        var widths = shownColumns.Select(i => naturalWidths[i]).ToArray();
        ShrinkColumns(shownColumns, widths, width);
        if (!columns[shownColumns[^1]].IsNumber)
            widths[^1] = (int)Math.Max(1, width - widths[..^1].Sum(columnWidth => (long)columnWidth + ColumnGap));
        yield return FormatRow(
            [.. shownColumns.Select(i => new TopCell(columns[i].Heading, TopStyle.Heading))],
            shownColumns,
            widths
        );
        foreach (var row in rows)
        {
            yield return FormatRow([.. shownColumns.Select(i => row[i])], shownColumns, widths);
            if (_details.TryGetValue(row, out var detail))
                yield return [detail with { Text = TruncateEnd(detail.Text, Math.Max(1, width)) }];
        }

        if (omittedCount > 0)
            yield return [new($"and {omittedCount} more", TopStyle.Faint)];
    }

    /// <summary>The indices of the columns that fit.</summary>
    private int[] ChooseColumns(int[] naturalWidths, List<TopCell[]> rows, int width)
    {
        // Columns that are empty in all rows are removed.
        List<int> shownColumns =
        [
            .. Enumerable
                .Range(0, columns.Length)
                .Where(i => columns[i].DropPriority == 0 || rows.Exists(row => row[i].Text.Length > 0)),
        ];
        while (
            shownColumns.Sum(i =>
                (long)(columns[i].IsNumber ? naturalWidths[i] : Math.Min(naturalWidths[i], ReadableWidth)) + ColumnGap
            ) - ColumnGap
                > width
            && shownColumns.MaxBy(i => columns[i].DropPriority) is var columnToDrop
            && columns[columnToDrop].DropPriority > 0
        )
            shownColumns.Remove(columnToDrop);
        return [.. shownColumns];
    }

    private void ShrinkColumns(int[] shownColumns, int[] widths, int width)
    {
        // The last column gets the remaining width.
        for (
            var excess =
                widths[..^1].Sum(columnWidth => (long)columnWidth + ColumnGap) + Math.Min(widths[^1], MinWidth) - width;
            excess > 0;
            excess--
        )
        {
            var widestColumn = -1;
            for (var i = 0; i < widths.Length - 1; i++)
            {
                if (
                    !columns[shownColumns[i]].IsNumber
                    && widths[i] > MinWidth
                    && (widestColumn < 0 || widths[i] > widths[widestColumn])
                )
                    widestColumn = i;
            }

            if (widestColumn < 0)
                return;
            widths[widestColumn]--;
        }
    }

    /// <summary>Cuts a text in its middle, because the end of a name says more.</summary>
    private static string TruncateMiddle(string text, int width) =>
        text.Length <= width ? text : $"{text[..((width - 1) / 2)]}…{text[^(width - 1 - ((width - 1) / 2))..]}";

    /// <summary>Cuts a text at its end. Used for the last column, whose beginning matters most.</summary>
    private static string TruncateEnd(string text, int width) =>
        text.Length <= width ? text : $"{text[..(width - 1)]}…";

    private TopCell[] FormatRow(TopCell[] row, int[] shownColumns, int[] widths) =>
        [
            .. row.Select(
                (cell, i) =>
                    cell with
                    {
                        Text =
                            (
                                columns[shownColumns[i]].IsNumber ? cell.Text.PadLeft(widths[i])
                                : i == row.Length - 1 ? TruncateEnd(cell.Text, widths[i])
                                : TruncateMiddle(cell.Text, widths[i]).PadRight(widths[i])
                            ) + (i == row.Length - 1 ? "" : new string(' ', ColumnGap)),
                    }
            ),
        ];
}
