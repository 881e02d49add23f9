using System.Text.RegularExpressions;
using Dcp.Terminal;

namespace Dcp.Workload.Running;

/// <summary>One line of a load schedule, as people type it or spreadsheets save it.</summary>
/// <param name="Location">The file and line, for messages.</param>
/// <param name="Line">Includes any comment.</param>
internal sealed partial record ScheduleRow(string Location, string Line)
{
    private const int CellCount = 4;

    /// <summary>The line without its comment.</summary>
    public string Text => Line.Split('#')[0].Trim(' ');

    public char Separator => FindSeparator(Text);

    /// <summary>The cells without their quotes, and without the empty ones after the last column.</summary>
    public string[] Cells
    {
        get
        {
            var cells = Split(Text, Separator);
            return [.. cells.Take(Math.Max(CellCount, cells.FindLastIndex(cell => cell.Length > 0) + 1))];
        }
    }

    /// <summary>Reads the lines that are neither comments nor empty.</summary>
    public static List<ScheduleRow> ReadAll(string path, string content)
    {
        List<ScheduleRow> rows = [];
        var number = 1;
        foreach (Match line in LineRegex().Matches(content.ReplaceLineEndings("\n") + "\n"))
        {
            rows.Add(new ScheduleRow($"{path}:{number}", line.Value[..^1]));
            number += line.ValueSpan.Count('\n');
        }

        return rows.FindAll(row => row.Cells.Any(cell => cell.Length > 0));
    }

    /// <summary>These cells of the line, with decimal points instead of decimal commas.</summary>
    /// <exception cref="BadInputException">A separator could also group thousands.</exception>
    public string[] GetNumbers(string[] cells, char separator)
    {
        if (Array.Find(cells, cell => IsAmbiguous(cell, separator)) is { } ambiguous)
            throw new BadInputException(
                $"{Location}: '{ambiguous}' could have decimals or a thousands separator; "
                    + "write it without a thousands separator, and with fewer or more than three decimals"
            );
        return Array.ConvertAll(cells, cell => cell.Replace(',', '.'));
    }

    /// <summary>A file with commas between its cells comes from a locale whose point is a decimal point.</summary>
    private static bool IsAmbiguous(string cell, char separator) =>
        GroupedNumberRegex().IsMatch(cell) && (separator != ',' || cell.Contains(','));

    /// <summary>A typed line may have tabs or a semicolon in addition to its commas.</summary>
    private static char FindSeparator(string text)
    {
        foreach (var separator in ";\t")
        {
            var cells = text.Split(separator, StringSplitOptions.TrimEntries);
            if (cells.Length >= CellCount && !cells.Any(cell => cell is [',', ..] or [.., ',']))
                return separator;
        }

        return ',';
    }

    public static List<string> Split(string text, char separator)
    {
        List<string> cells = [];
        var (start, isQuoted) = (0, false);
        for (var i = 0; i <= text.Length; i++)
        {
            isQuoted ^= i < text.Length && text[i] == '"';
            if (i < text.Length && (isQuoted || text[i] != separator))
                continue;
            cells.Add(text[start..i].Trim().Trim('"').Trim());
            start = i + 1;
        }

        return cells;
    }

    /// <summary>A line, in which a quoted cell may have line breaks.</summary>
    [GeneratedRegex("""(?>(?<=^|[,;\t\n])"(?:[^"]|"")*"(?=[,;\t\n])|[^\n#])*[^\n]*\n""")]
    private static partial Regex LineRegex();

    [GeneratedRegex("^[1-9][0-9]{0,2}[.,][0-9]{3}$")]
    private static partial Regex GroupedNumberRegex();
}
