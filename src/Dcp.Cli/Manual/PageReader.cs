using System.Text.RegularExpressions;

namespace Dcp.Cli.Manual;

/// <summary>Reads the subset of Markdown that the documentation uses.</summary>
internal static partial class PageReader
{
    private const string Fence = "```";

    internal static List<PageBlock> Read(string page)
    {
        List<PageBlock> blocks = [];
        var lines = Comment().Replace(page, "").Split('\n');
        for (var at = 0; at < lines.Length; )
        {
            if (string.IsNullOrWhiteSpace(lines[at]))
            {
                at++;
                continue;
            }

            var (block, length) = Next(lines, at);
            blocks.Add(block);
            at += length;
        }

        return blocks;
    }

    /// <summary>Reads the block at the beginning of the lines, and returns its number of lines.</summary>
    private static (PageBlock Block, int Length) Next(string[] lines, int at)
    {
        var line = lines[at];
        if (line.StartsWith(Fence, StringComparison.Ordinal))
        {
            string[] code = [.. lines[(at + 1)..].TakeWhile(next => !next.StartsWith(Fence, StringComparison.Ordinal))];
            return (new PageBlock.Code(code), code.Length + 2);
        }

        if (line[0] == '#')
            return (new PageBlock.Heading(Inline(line.TrimStart('#').Trim())), 1);
        if (line[0] == '|')
        {
            string[][] rows = [.. lines[at..].TakeWhile(next => next is ['|', ..]).Select(Cells)];
            return (new PageBlock.Table(rows[0], rows[2..]), rows.Length);
        }

        string[] more = [.. lines[(at + 1)..].TakeWhile(next => next.Length > 0 && !Beginning().IsMatch(next))];
        var mark = Item().Match(line).Value;
        var text = string.Join(' ', more.Prepend(line[mark.Length..]).Select(part => part.Trim()));
        return (new PageBlock.Paragraph(mark.TrimStart(), Inline(text)), more.Length + 1);
    }

    private static string[] Cells(string row) =>
        [
            .. Bar()
                .Split(row.Trim()[1..^1])
                .Select(cell => Inline(cell.Replace(@"\|", "|", StringComparison.Ordinal).Trim())),
        ];

    private static string Inline(string text) =>
        Tag().Replace(Link().Replace(text, "$1"), "").Replace("**", "", StringComparison.Ordinal).Trim();

    [GeneratedRegex(@"[ ]?<!--.*?-->\n?", RegexOptions.Singleline)]
    private static partial Regex Comment();

    [GeneratedRegex(@"^\s*(- |\d+\. )")]
    private static partial Regex Item();

    /// <summary>Beginning of a line that does not continue a paragraph.</summary>
    [GeneratedRegex(@"^(\s*(- |\d+\. )|#|\||```)")]
    private static partial Regex Beginning();

    [GeneratedRegex(@"(?<!\\)\|")]
    private static partial Regex Bar();

    [GeneratedRegex(@"!?\[([^\]]+)\]\([^)\s]+\)")]
    private static partial Regex Link();

    [GeneratedRegex(@"</?a\b[^>]*>")]
    private static partial Regex Tag();
}
