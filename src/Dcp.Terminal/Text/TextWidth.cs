using System.Text;

namespace Dcp.Terminal;

/// <summary>Fits output to the width of a terminal.</summary>
public static class TextWidth
{
    /// <summary>For files and pipes, which have no width of their own.</summary>
    public const int Default = 120;

    private const int Least = 40;

    /// <summary>Columns of the terminal that standard output is.</summary>
    public static int OfOutput()
    {
        if (Console.IsOutputRedirected)
            return Default;
        try
        {
            return Math.Max(Console.WindowWidth, Least);
        }
        catch (IOException)
        {
            // A terminal that does not tell.
            return Default;
        }
    }

    /// <summary>The same, but null where standard output is no terminal: then nothing has to fit.</summary>
    public static int? OfTerminal() => Console.IsOutputRedirected ? null : OfOutput();

    /// <summary>Breaks a text between words, and within one that is longer than a line.</summary>
    /// <param name="indent">Begins each line but the first.</param>
    /// <param name="start">Number of characters already printed on the first line.</param>
    public static string Wrap(string text, int width, string indent = "", int start = 0)
    {
        StringBuilder lines = new();
        var column = start;
        var isFirst = true;
        foreach (var word in text.Split(' ', StringSplitOptions.RemoveEmptyEntries))
        {
            if (!isFirst && column + 1 + word.Length > width)
            {
                lines.Append('\n').Append(indent);
                column = indent.Length;
            }
            else if (!isFirst)
            {
                lines.Append(' ');
                column++;
            }

            var rest = word;
            for (; rest.Length > width - column && width > indent.Length; column = indent.Length)
            {
                var part = Math.Max(0, width - column);
                lines.Append(rest, 0, part).Append('\n').Append(indent);
                rest = rest[part..];
            }

            lines.Append(rest);
            column += rest.Length;
            isFirst = false;
        }

        return lines.ToString();
    }
}
