using System.Text.RegularExpressions;

namespace Dcp.Cli.Manual;

/// <summary>Reads the subset of Markdown that the documentation uses.</summary>
internal static partial class MarkdownReader
{
    private const string CodeFence = "```";

    internal static List<PageBlock> Read(string page)
    {
        List<PageBlock> blocks = [];
        var lines = CommentPattern().Replace(page, "").Split('\n');
        for (var lineIndex = 0; lineIndex < lines.Length; )
        {
            if (string.IsNullOrWhiteSpace(lines[lineIndex]))
            {
                lineIndex++;
                continue;
            }

            var (block, lineCount) = ReadBlock(lines, lineIndex);
            blocks.Add(block);
            lineIndex += lineCount;
        }

        return blocks;
    }

    /// <summary>Reads the block that starts at the given line, and returns it with its number of lines.</summary>
    private static (PageBlock Block, int Length) ReadBlock(string[] lines, int lineIndex)
    {
        var line = lines[lineIndex];
        if (line.StartsWith(CodeFence, StringComparison.Ordinal))
        {
            string[] code =
            [
                .. lines[(lineIndex + 1)..].TakeWhile(next => !next.StartsWith(CodeFence, StringComparison.Ordinal)),
            ];
            return (new PageBlock.Code(code), code.Length + 2);
        }

        if (line[0] == '#')
            return (
                new PageBlock.Heading(StripMarkup(line.TrimStart('#').Trim()), line.AsSpan().IndexOfAnyExcept('#')),
                1
            );
        if (line[0] == '|')
        {
            string[][] rows = [.. lines[lineIndex..].TakeWhile(next => next is ['|', ..]).Select(SplitCells)];
            return (new PageBlock.Table(rows[0], rows[2..]), rows.Length);
        }

        string[] continuation =
        [
            .. lines[(lineIndex + 1)..].TakeWhile(next => next.Length > 0 && !BlockStartPattern().IsMatch(next)),
        ];
        var listMarker = ListItemPattern().Match(line).Value;
        var text = string.Join(' ', continuation.Prepend(line[listMarker.Length..]).Select(part => part.Trim()));
        return (new PageBlock.Paragraph(listMarker.TrimStart(), StripMarkup(text)), continuation.Length + 1);
    }

    private static string[] SplitCells(string row) =>
        [
            .. CellSeparatorPattern()
                .Split(row.Trim()[1..^1])
                .Select(cell => StripMarkup(cell.Replace(@"\|", "|", StringComparison.Ordinal).Trim())),
        ];

    private static string StripMarkup(string text) =>
        AnchorTagPattern().Replace(text, "").Replace("**", "", StringComparison.Ordinal).Trim();

    [GeneratedRegex(@"[ ]?<!--.*?-->\n?", RegexOptions.Singleline)]
    private static partial Regex CommentPattern();

    [GeneratedRegex(@"^\s*(- |\d+\. )")]
    private static partial Regex ListItemPattern();

    /// <summary>Beginning of a line that does not continue a paragraph.</summary>
    [GeneratedRegex(@"^(\s*(- |\d+\. )|#|\||```)")]
    private static partial Regex BlockStartPattern();

    [GeneratedRegex(@"(?<!\\)\|")]
    private static partial Regex CellSeparatorPattern();

    [GeneratedRegex(@"</?a\b[^>]*>")]
    private static partial Regex AnchorTagPattern();
}
