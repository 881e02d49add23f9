using System.Text;

namespace Dcp.Cli.Top;

/// <summary>
/// Converts lines to terminal output: cut to the terminal's width, with ANSI colours if it supports them.
/// </summary>
internal static class TopRenderer
{
    internal static void Render(StringBuilder output, IReadOnlyList<TopCell> line, int width, bool useColours)
    {
        var remaining = width;
        foreach (var cell in line)
        {
            var text = cell.Text.Length <= remaining ? cell.Text : cell.Text[..remaining];
            remaining -= text.Length;
            if (!useColours || cell.Style == TopStyle.Plain || text.Length == 0)
                output.Append(text);
            else
                output.Append(GetEscapeSequence(cell.Style)).Append(text).Append("\u001b[0m");
            if (remaining == 0)
                break;
        }
    }

    // Select Graphic Rendition, ECMA-48 8.3.117.
    private static string GetEscapeSequence(TopStyle style) =>
        style switch
        {
            TopStyle.Heading => "\u001b[1m",
            TopStyle.Faint => "\u001b[2m",
            TopStyle.Good => "\u001b[32m",
            TopStyle.Warning => "\u001b[33m",
            _ => "\u001b[1;31m",
        };
}
