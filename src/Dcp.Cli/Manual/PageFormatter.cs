using System.Text;
using System.Text.RegularExpressions;

namespace Dcp.Cli.Manual;

/// <summary>
/// Formats blocks for a terminal: wraps paragraphs, and turns a table that is too wide into a list of its rows.
/// </summary>
/// <param name="isStyled">Print headings and code in bold.</param>
internal sealed partial class PageFormatter(int width, bool isStyled)
{
    private const int Indent = 4;

    private readonly StringBuilder _text = new();

    internal static string Format(IEnumerable<PageBlock> blocks, int width, bool isStyled)
    {
        PageFormatter formatter = new(width, isStyled);
        foreach (var block in blocks)
            formatter.Write(block);
        return formatter._text.ToString().TrimStart('\n');
    }

    private void Write(PageBlock block)
    {
        if (block is not PageBlock.Paragraph { ListMarker.Length: > 0 })
            _text.Append('\n');
        switch (block)
        {
            case PageBlock.Heading heading:
                WriteWrapped($"`{heading.Text.Replace("`", "", StringComparison.Ordinal)}`");
                break;
            case PageBlock.Paragraph paragraph:
                WriteWrapped(
                    paragraph.Text,
                    firstLinePrefix: paragraph.ListMarker,
                    indent: paragraph.ListMarker.Length
                );
                break;
            case PageBlock.Code code:
                foreach (var line in code.Lines)
                    _text.Append(' ', Indent).Append(line).Append('\n');
                break;
            case PageBlock.Table table:
                Write(table);
                break;
        }
    }

    private void Write(PageBlock.Table table)
    {
        IReadOnlyList<string>[] rows =
        [
            .. table.Rows.Prepend(table.Header).Where(row => row.Any(cell => cell.Length > 0)),
        ];
        int[] widths = [.. table.Header.Select((_, column) => rows.Max(row => VisibleLength(row[column])))];
        if (widths.Sum() + (2 * (widths.Length - 1)) > width)
        {
            foreach (var row in table.Rows)
                WriteAsList(table.Header, row);
            return;
        }

        foreach (var row in rows)
        {
            var line = string.Concat(
                row.Select((cell, column) => cell + new string(' ', widths[column] - VisibleLength(cell) + 2))
            );
            _text.Append(ApplyStyle(line.TrimEnd())).Append('\n');
        }
    }

    private void WriteAsList(IReadOnlyList<string> header, IReadOnlyList<string> row)
    {
        WriteWrapped(row[0]);
        for (var column = 1; column < row.Count; column++)
        {
            if (row[column].Length > 0)
                WriteWrapped(
                    row.Count > 2 ? $"{header[column]}: {row[column]}" : row[column],
                    new string(' ', Indent),
                    Indent
                );
        }
    }

    /// <param name="firstLinePrefix">Text at the beginning of the first line.</param>
    /// <param name="indent">Indentation of the other lines.</param>
    private void WriteWrapped(string text, string firstLinePrefix = "", int indent = 0)
    {
        // Each word of code has its own backticks, so that a line can end anywhere.
        var words = CodePattern()
            .Replace(text, match => match.Value.Replace(" ", "` `", StringComparison.Ordinal))
            .Split(' ');
        StringBuilder line = new(firstLinePrefix);
        var hasWords = false;
        foreach (var word in words)
        {
            if (hasWords && VisibleLength(line.ToString()) + 1 + VisibleLength(word) > width)
            {
                _text.Append(ApplyStyle(line.ToString())).Append('\n');
                line.Clear().Append(' ', indent);
                hasWords = false;
            }

            line.Append(hasWords ? " " : "").Append(word);
            hasWords = true;
        }

        _text.Append(ApplyStyle(line.ToString())).Append('\n');
    }

    private string ApplyStyle(string line) => CodePattern().Replace(line, isStyled ? "\e[1m$1\e[0m" : "$1");

    /// <summary>The length without backticks, which are not printed.</summary>
    private static int VisibleLength(string text) => text.Length - text.AsSpan().Count('`');

    [GeneratedRegex("`([^`]+)`")]
    private static partial Regex CodePattern();
}
