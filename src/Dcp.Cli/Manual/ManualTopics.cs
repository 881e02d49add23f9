using System.Text.RegularExpressions;
using Dcp.Server.Admin.Shows;

namespace Dcp.Cli.Manual;

/// <summary>
/// The built-in manual. Pages are found by name or title, sections by their heading, and rows of tables by the setting,
/// column or message that they explain. <see cref="ManualSearch"/> finds all other text.
/// </summary>
internal static partial class ManualTopics
{
    private const string Folder = "docs/";
    private const string Extension = ".md";
    private const string IndexPage = "README";
    private const string ShowPage = "show";
    private const string ChangelogPage = "changelog";
    private const int MaxResults = 5;

    /// <summary>Pages with reference tables. An exact hit there is the answer, and needs no search.</summary>
    private static readonly string[] s_referencePages =
    [
        "settings",
        "console",
        "show",
        "messages",
        "metrics",
        "limits",
    ];

    /// <summary>Other names under which people look for a page.</summary>
    private static readonly Dictionary<string, string> s_aliases = new()
    {
        ["manual"] = IndexPage,
        ["readme"] = IndexPage,
        ["topics"] = IndexPage,
        ["balancing"] = "load-balancing",
        ["reads"] = "read-write-splitting",
        ["running"] = "runbook",
        ["upgrade"] = "upgrading",
    };

    /// <summary>Short names of sections. Messages print some of them.</summary>
    private static readonly Dictionary<string, (string Page, string Section)> s_sectionAliases = new()
    {
        ["demo"] = ("experiment", "demo"),
        ["environment"] = ("configuration", "environment-variables"),
        ["failover"] = ("high-availability", "failover"),
        ["kerberos"] = ("authentication", "kerberos"),
        ["logs"] = ("monitoring", "logging"),
        ["patroni"] = ("load-balancing", "patroni"),
        ["pool-size"] = ("capacity", "pool-sizing"),
        ["regions"] = ("load-balancing", "regions-and-availability-zones"),
        ["report"] = ("workloads", "reports"),
        ["retries"] = ("guarantees", "retries"),
        ["retry"] = ("guarantees", "retries"),
        ["web"] = ("monitoring", "web-dashboard"),
    };

    /// <summary>Names of the pages.</summary>
    internal static IReadOnlyList<string> PageNames { get; } =
    [
        .. typeof(ManualTopics)
            .Assembly.GetManifestResourceNames()
            .Where(name => name.StartsWith(Folder, StringComparison.Ordinal))
            .Select(name => name[Folder.Length..^Extension.Length])
            .OrderBy(page => Array.IndexOf(s_referencePages, page) is >= 0 and var at ? at : s_referencePages.Length)
            .ThenBy(page => page == ChangelogPage)
            .ThenBy(page => page, StringComparer.Ordinal),
    ];

    /// <summary>Topics for shells to complete.</summary>
    internal static IEnumerable<string> Names => PageNames.Concat(s_sectionAliases.Keys).Append("manual");

    /// <summary>The manual's text about a topic, or a notice that there is none.</summary>
    internal static IReadOnlyList<PageBlock> Find(string topic) => PageLinks.Replace(Search(topic));

    private static IReadOnlyList<PageBlock> Search(string topic)
    {
        var name = ToPageName(topic);
        name = s_aliases.GetValueOrDefault(name, name);
        if (PageNames.Contains(name))
            return ReadPage(name);
        if (s_sectionAliases.TryGetValue(name, out var alias))
            return [.. FindSection(alias.Page, ReadPage(alias.Page), alias.Section)];
        if (
            topic.Split(' ') is [var verb, var table]
            && ToPageName(verb) == ShowPage
            && FindShow(table) is [_, ..] show
        )
            return show;
        var pages = PageNames.Select(page => (Name: page, Blocks: ReadPage(page))).ToList();
        if (
            pages.Find(page => page.Blocks is [PageBlock.Heading title, ..] && ToPageName(title.Text) == name).Blocks is
            { } titledPage
        )
            return titledPage;
        var exactHits = pages.ConvertAll(page => (page.Name, Blocks: FindExactHits(page.Name, page.Blocks, topic)));
        exactHits.RemoveAll(hit => hit.Blocks.Length == 0);
        PageBlock[] exactBlocks = [.. exactHits.SelectMany(hit => hit.Blocks)];
        if (exactHits.Exists(hit => s_referencePages.Contains(hit.Name)))
            return exactBlocks;
        if (ShowRegistry.Find(topic, asPgBouncer: false) is not null)
            return [.. FindShow(topic), .. exactBlocks];

        var results = Rank(pages, topic).ExceptBy(exactHits.Select(hit => hit.Name), result => result.Page);
        var resultsByRank = results
            .Take(MaxResults)
            .ToLookup(result => result.IsSubject && result.Page != ChangelogPage);
        PageBlock[] blocks = [.. Format(resultsByRank[true]), .. exactBlocks, .. Format(resultsByRank[false])];
        return blocks is [PageBlock.Heading first, ..]
            ? [.. blocks, new PageBlock.Paragraph("", $"`dcp help {first.Text.Split(':')[0]}` shows a whole page.")]
            : [new PageBlock.NotFound($"No manual entry for {topic}. `dcp help manual` lists all pages.")];

        static IEnumerable<PageBlock> Format(IEnumerable<ManualSearch.Result> results) =>
            results.SelectMany(result =>
                new[] { new PageBlock.Heading($"{result.Page}: {result.Heading}"), result.Passage }
            );
    }

    /// <summary>The changelog comes last, because the pages describe the present behavior.</summary>
    private static IEnumerable<ManualSearch.Result> Rank(
        List<(string Name, List<PageBlock> Blocks)> pages,
        string topic
    )
    {
        var descriptions = ReadPage(IndexPage)
            .OfType<PageBlock.Paragraph>()
            .ToLookup(line => PageLinks.FindTopics(line.Text).FirstOrDefault(), line => PageLinks.Strip(line.Text));
        var describedPages =
            from page in pages
            where page.Name != IndexPage
            select (page.Name, string.Join(' ', descriptions[page.Name]), page.Blocks);
        return new ManualSearch(describedPages, topic).FindResults().OrderBy(result => result.Page == ChangelogPage);
    }

    private static PageBlock[] FindExactHits(string pageName, List<PageBlock> blocks, string topic) =>
        [
            .. FindRows(pageName, blocks, row =>
                MatchesName(row[0], topic) || (pageName == "console" && MatchesCommand(row[0], topic))
            ),
            .. FindSection(pageName, blocks, ToPageName(topic)),
        ];

    private static string ToPageName(string topic) => topic.Replace(' ', '-').Replace('/', '-').ToLowerInvariant();

    /// <summary>The section about a SHOW command. Its heading has the name, or else its text does.</summary>
    private static PageBlock[] FindShow(string table)
    {
        var name = table.TrimEnd(';').ToUpperInvariant();
        var blocks = ReadPage(ShowPage);
        var index = blocks.FindIndex(block =>
            block is PageBlock.Heading heading && heading.Text.Split(' ', ',').Contains(name)
        );
        if (index < 0)
            index = blocks.FindIndex(block =>
                block is PageBlock.Paragraph paragraph && paragraph.Text.Contains($"`{name}`", StringComparison.Ordinal)
            );
        return blocks.Take(index + 1).OfType<PageBlock.Heading>().LastOrDefault() is { } section
            ? [.. FindSection(ShowPage, blocks[blocks.IndexOf(section)..], ToPageName(section.Text))]
            : [];
    }

    /// <summary>The section with this heading, including its subsections; empty if the page has none.</summary>
    private static IEnumerable<PageBlock> FindSection(string pageName, List<PageBlock> blocks, string name)
    {
        var start = blocks.FindIndex(block => block is PageBlock.Heading found && ToPageName(found.Text) == name);
        return start >= 0 && blocks[start] is PageBlock.Heading heading
            ? blocks
                .Skip(start + 1)
                .TakeWhile(block => block is not PageBlock.Heading next || next.Level > heading.Level)
                .Prepend(heading with { Text = $"{pageName}: {heading.Text}" })
            : [];
    }

    /// <summary>Finds the matching rows of tables, each under the name of its page and section.</summary>
    private static IEnumerable<PageBlock> FindRows(
        string pageName,
        IReadOnlyList<PageBlock> blocks,
        Func<IReadOnlyList<string>, bool> matchesRow
    )
    {
        var section = "";
        foreach (var block in blocks)
        {
            if (block is PageBlock.Heading heading)
                section = heading.Text;
            if (block is not PageBlock.Table table || !table.Rows.Any(matchesRow))
                continue;
            yield return new PageBlock.Heading($"{pageName}: {section}");
            yield return table with
            {
                Rows = [.. table.Rows.Where(matchesRow)],
            };
        }
    }

    /// <summary>The cell contains the name; an ellipsis matches any text.</summary>
    private static bool MatchesName(string cell, string topic) =>
        CodePattern()
            .Matches(cell)
            .Select(match => Regex.Escape(match.Groups[1].Value).Replace("…", ".+", StringComparison.Ordinal))
            .Any(pattern => Regex.IsMatch(topic, $"^{pattern}$", RegexOptions.IgnoreCase));

    /// <summary>The cell has a command that begins with these words, as <c>PAUSE [db]</c> does for PAUSE.</summary>
    private static bool MatchesCommand(string cell, string topic) =>
        CodePattern()
            .Matches(cell)
            .Select(match => string.Concat(match.Groups[1].Value.Split('[', ']')))
            .Any(syntax => $"{syntax} ".StartsWith($"{topic} ", StringComparison.OrdinalIgnoreCase));

    private static List<PageBlock> ReadPage(string page)
    {
        using var stream = typeof(ManualTopics).Assembly.GetManifestResourceStream($"{Folder}{page}{Extension}")!;
        using StreamReader reader = new(stream);
        return MarkdownReader.Read(reader.ReadToEnd());
    }

    [GeneratedRegex("`([^`]+)`")]
    private static partial Regex CodePattern();
}
