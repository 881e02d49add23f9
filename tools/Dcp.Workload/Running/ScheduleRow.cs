using System.Text.RegularExpressions;
using Dcp.Terminal;
using Microsoft.VisualBasic.FileIO;

namespace Dcp.Workload.Running;

/// <summary>One row of a load schedule, as people type it or spreadsheets save it.</summary>
/// <param name="Location">The file and line, for messages.</param>
/// <param name="Text">The line without its comment, for messages.</param>
/// <param name="Cells">Without their quotes. They include any comment at the end of the line.</param>
internal sealed partial record ScheduleRow(string Location, string Text, string[] Cells, char Separator)
{
    /// <summary>The cells before any comment.</summary>
    public string[] Values => CutComment(_ => true);

    /// <summary>Reads the rows that are not empty. The separator is the one that yields the most values.</summary>
    public static List<ScheduleRow> ReadAll(string path, string content) =>
        ",;\t"
            .Select(separator => Read(path, content, separator).Where(row => !row.IsEmpty).ToList())
            .MaxBy(rows => rows.SelectMany(row => row.Cells).Count(IsValue))!;

    private bool IsEmpty => Cells[0].StartsWith('#') || Cells.All(cell => cell.Length == 0);

    /// <param name="mayHaveComment">Says whether a # in the cell with this index begins a comment.</param>
    public string[] CutComment(Func<int, bool> mayHaveComment) =>
        Cells.Index().FirstOrDefault(cell => cell.Item.Contains('#') && mayHaveComment(cell.Index))
            is (var index, { } last)
            ? [.. Cells[..index], last.Split('#')[0].Trim()]
            : Cells;

    /// <summary>The cells in these columns, with decimal points. Empty if the row does not fit.</summary>
    /// <param name="width">The number of all columns, including those with remarks.</param>
    /// <exception cref="BadInputException">A number could have decimals or a thousands separator.</exception>
    public string[] GetNumbers(int[] columns, int width)
    {
        // A # in a remark begins no comment if numbers are still to come.
        var cells = CutComment(index => columns.Contains(index) || index > columns.Max());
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
        // The parser has no line number at the end of its text, so a comment follows the last row.
        var text = CommentAfterNumbersRegex().Replace(content.ReplaceLineEndings("\n"), "$1") + "\n#";
        var lines = text.Split('\n');
        using TextFieldParser parser = new(new StringReader(text))
        {
            Delimiters = [$"{separator}"],
            CommentTokens = ["#"],
        };
        while (ReadCells(parser) is { } cells)
        {
            var number = (int)(parser.LineNumber < 0 ? parser.ErrorLineNumber : parser.LineNumber - 1);
            yield return new($"{path}:{number}", lines[number - 1].Split('#')[0].Trim(' '), cells, separator);
        }
    }

    /// <summary>A line with a misplaced quote is one cell, so it can be a title but no phase.</summary>
    private static string[]? ReadCells(TextFieldParser parser)
    {
        try
        {
            return parser.ReadFields();
        }
        catch (MalformedLineException)
        {
            return [parser.ErrorLine];
        }
    }

    private static bool IsValue(string cell) => ScheduleHeader.IsName(cell) || NumberRegex().IsMatch(cell);

    /// <summary>A file with commas between its cells comes from a locale whose point is a decimal point.</summary>
    private bool IsAmbiguous(string cell) =>
        GroupedNumberRegex().IsMatch(cell) && (Separator != ',' || cell.Contains(','));

    [GeneratedRegex(@"^(-|[0-9]+([.,][0-9]+)?([eE][-+]?[0-9]+)?)$")]
    private static partial Regex NumberRegex();

    /// <summary>A comment after four numbers. The parser would take its quotes and separators for its own.</summary>
    [GeneratedRegex(
        @"^((?:(?:[-0-9.\t ]*,){3}[-0-9.\t ]*|(?:[-0-9.,\t ]*;){3}[-0-9.,\t ]*|(?:[-0-9., ]*\t){3}[-0-9., ]*)[0-9])"
            + @"[,;\t ]*#.*$",
        RegexOptions.Multiline
    )]
    private static partial Regex CommentAfterNumbersRegex();

    [GeneratedRegex("^[1-9][0-9]{0,2}[.,][0-9]{3}$")]
    private static partial Regex GroupedNumberRegex();
}
