using System.Text.RegularExpressions;
using Dcp.Terminal;
using Microsoft.VisualBasic.FileIO;

namespace Dcp.Workload.Running;

/// <summary>One row of a load schedule, as people type it or spreadsheets save it.</summary>
/// <param name="Location">The file and line, for messages.</param>
/// <param name="Line">Includes any comment.</param>
/// <param name="Text">The line up to its first # outside quotes.</param>
internal sealed partial record ScheduleRow(string Location, string Line, string Text, char Separator)
{
    /// <summary>The cells of the <see cref="Text"/>, without their quotes.</summary>
    public string[] Cells { get; } = Split(Text, Separator);

    /// <summary>Reads the rows that are not empty. The separator is the one that yields the most values.</summary>
    public static List<ScheduleRow> ReadAll(string path, string content) =>
        ",;\t"
            .Select(separator =>
                Read(path, content, separator).Where(row => row.Cells.Any(cell => cell.Length > 0)).ToList()
            )
            .MaxBy(rows => rows.SelectMany(row => row.Cells).Count(IsValue))!;

    /// <summary>The cells in these columns, with decimal points. Empty if the row does not fit.</summary>
    /// <param name="width">The number of all columns, including those with remarks.</param>
    /// <exception cref="BadInputException">A number could have decimals or a thousands separator.</exception>
    public string[] GetNumbers(int[] columns, int width)
    {
        // A # in a remark begins no comment if numbers are still to come.
        var isInRemark = Cells.Length <= columns.Max() && !columns.Contains(Cells.Length - 1);
        var cells = isInRemark ? Split(Line, Separator) : Cells;
        if (cells.Length <= columns.Max() || cells.Skip(width).Any(cell => cell.Length > 0))
            return [];
        var numbers = Array.ConvertAll(columns, column => cells[column]);
        if (Array.Find(numbers, IsAmbiguous) is { } ambiguous)
            throw new BadInputException(
                $"{Location}: '{ambiguous}' could have decimals or a thousands separator; "
                    + "write it without a thousands separator, and with fewer or more than three decimals"
            );
        return Array.ConvertAll(numbers, cell => cell.Replace(',', '.'));
    }

    private static IEnumerable<ScheduleRow> Read(string path, string content, char separator)
    {
        // A quoted cell may have line breaks, but a comment's quotes mean nothing.
        var quotedCell = $$"""(?=")(?<=(?:^|[{{separator}}\n]) *)"(?:[^"]|"")*"(?= *[{{separator}}\n#])""";
        Regex rowRegex = new($@"((?>{quotedCell}|[^\n#])*)[^\n]*\n");
        var number = 1;
        for (var row = rowRegex.Match(content.ReplaceLineEndings("\n") + "\n"); row.Success; row = row.NextMatch())
        {
            var text = row.Groups[1].Value.Trim(' ');
            if (text.AsSpan().ContainsAnyExcept(",;\t \"") && !row.ValueSpan.TrimStart(" \"").StartsWith('#'))
                yield return new($"{path}:{number}", row.Value[..^1], text, separator);
            number += row.ValueSpan.Count('\n');
        }
    }

    /// <summary>A spreadsheet puts a comment within its cell's quotes.</summary>
    private static string[] Split(string text, char separator) =>
        Array.ConvertAll(TrySplitQuoted(text, separator) ?? text.Split(separator), cell => cell.Split('#')[0].Trim());

    /// <summary>Null if the text has no quote, or a misplaced one, as a title or a remark may.</summary>
    private static string[]? TrySplitQuoted(string text, char separator)
    {
        if (!text.Contains('"'))
            return null;

        using TextFieldParser parser = new(new StringReader(text)) { Delimiters = [$"{separator}"] };
        try
        {
            return parser.ReadFields();
        }
        catch (MalformedLineException)
        {
            return null;
        }
    }

    private static bool IsValue(string cell) => ScheduleHeader.IsName(cell) || NumberRegex().IsMatch(cell);

    /// <summary>A file with commas between its cells comes from a locale whose point is a decimal point.</summary>
    private bool IsAmbiguous(string cell) =>
        GroupedNumberRegex().IsMatch(cell) && (Separator != ',' || cell.Contains(','));

    [GeneratedRegex(@"^(-|[0-9]+([.,][0-9]+)?([eE][-+]?[0-9]+)?)$")]
    private static partial Regex NumberRegex();

    [GeneratedRegex("^[1-9][0-9]{0,2}[.,][0-9]{3}$")]
    private static partial Regex GroupedNumberRegex();
}
