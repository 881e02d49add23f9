using System.Text.RegularExpressions;

namespace Dcp.Cli.Manual;

/// <summary>Reads the subset of Markdown that the documentation uses.</summary>
internal static partial class MarkdownReader
{
    private const string Fence = "```";

    internal static List<PageBlock> Read(string page)
    {
        List<PageBlock> blocks = [];
        var lines = CommentPattern().Replace(page, "").Split('\n');
        for (var at = 0; at < lines.Length; )
        {
            if (string.IsNullOrWhiteSpace(lines[at]))
            {
                at++;
                continue;
            }

            var (block, length) = ReadBlock(lines, at);
            blocks.Add(block);
            at += length;
        }

        return blocks;
    }

    /// <summary>Reads the block at the beginning of the lines, and returns its number of lines.</summary>
    private static (PageBlock Block, int Length) ReadBlock(string[] lines, int at)
    {
        var line = lines[at];
        if (line.StartsWith(Fence, StringComparison.Ordinal))
        {
            string[] code = [.. lines[(at + 1)..].TakeWhile(next => !next.StartsWith(Fence, StringComparison.Ordinal))];
            return (new PageBlock.Code(code), code.Length + 2);
        }

        if (line[0] == '#')
            return (new PageBlock.Heading(StripMarkup(line.TrimStart('#').Trim())), 1);
        if (line[0] == '|')
        {
            string[][] rows = [.. lines[at..].TakeWhile(next => next is ['|', ..]).Select(SplitCells)];
            return (new PageBlock.Table(rows[0], rows[2..]), rows.Length);
        }

        string[] continuation =
        [
            .. lines[(at + 1)..].TakeWhile(next => next.Length > 0 && !BlockStartPattern().IsMatch(next)),
        ];
        var mark = ListItemPattern().Match(line).Value;
        var text = string.Join(' ', continuation.Prepend(line[mark.Length..]).Select(part => part.Trim()));
        return (new PageBlock.Paragraph(mark.TrimStart(), StripMarkup(text)), continuation.Length + 1);
    }

    private static string[] SplitCells(string row) =>
        [
            .. CellSeparatorPattern()
                .Split(row.Trim()[1..^1])
                .Select(cell => StripMarkup(cell.Replace(@"\|", "|", StringComparison.Ordinal).Trim())),
        ];

    private static string StripMarkup(string text) =>
        TagPattern().Replace(LinkPattern().Replace(text, "$1"), "").Replace("**", "", StringComparison.Ordinal).Trim();

    [GeneratedRegex(@"[ ]?<!--.*?-->\n?", RegexOptions.Singleline)]
    private static partial Regex CommentPattern();

    [GeneratedRegex(@"^\s*(- |\d+\. )")]
    private static partial Regex ListItemPattern();

    /// <summary>Beginning of a line that does not continue a paragraph.</summary>
    [GeneratedRegex(@"^(\s*(- |\d+\. )|#|\||```)")]
    private static partial Regex BlockStartPattern();

    [GeneratedRegex(@"(?<!\\)\|")]
    private static partial Regex CellSeparatorPattern();

    [GeneratedRegex(@"!?\[([^\]]+)\]\([^)\s]+\)")]
    private static partial Regex LinkPattern();

    [GeneratedRegex(@"</?a\b[^>]*>")]
    private static partial Regex TagPattern();
}
