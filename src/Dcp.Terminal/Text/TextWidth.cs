using System.Text;

namespace Dcp.Terminal;

/// <summary>Fits output to the width of a terminal.</summary>
public static class TextWidth
{
    /// <summary>The width used for files and pipes.</summary>
    public const int Default = 120;

    private const int MinWidth = 40;

    /// <summary>The terminal's width in columns, or the default if stdout is redirected.</summary>
    public static int GetOutputWidth()
    {
        if (Console.IsOutputRedirected)
            return Default;
        try
        {
            return Math.Max(Console.WindowWidth, MinWidth);
        }
        catch (IOException)
        {
            // The terminal does not report its size.
            return Default;
        }
    }

    /// <summary>The terminal's width in columns, or null (no limit) if stdout is redirected.</summary>
    public static int? GetTerminalWidth() => Console.IsOutputRedirected ? null : GetOutputWidth();

    /// <summary>Wraps text at spaces, and splits words that are longer than a line.</summary>
    /// <param name="indent">Prefix for every line except the first.</param>
    /// <param name="startColumn">Number of characters already printed on the first line.</param>
    public static string Wrap(string text, int width, string indent = "", int startColumn = 0)
    {
        StringBuilder lines = new();
        var column = startColumn;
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
                var partLength = Math.Max(0, width - column);
                lines.Append(rest, 0, partLength).Append('\n').Append(indent);
                rest = rest[partLength..];
            }

            lines.Append(rest);
            column += rest.Length;
            isFirst = false;
        }

        return lines.ToString();
    }
}
