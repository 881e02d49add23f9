using System.Text.RegularExpressions;
using Dcp.Server.Admin.Shows;

namespace Dcp.Cli.Manual;

/// <summary>
/// The built-in manual. Pages are found by name or title, sections by their heading, and other text by a word that it
/// explains, such as a setting, a column or a message.
/// </summary>
internal static partial class ManualTopics
{
    private const string Folder = "docs/";
    private const string Extension = ".md";
    private const string IndexPage = "README";
    private const string ShowPage = "show";
    private const int MaxBlocks = 12;

    /// <summary>Pages with reference tables, which come first in search results.</summary>
    private static readonly string[] s_referencePages =
    [
        "settings",
        "console",
        "show",
        "messages",
        "metrics",
        "limits",
    ];

    /// <summary>Aliases of pages: their names in earlier releases, and those of the index.</summary>
    private static readonly Dictionary<string, string> s_aliases = new()
    {
        ["manual"] = IndexPage,
        ["readme"] = IndexPage,
        ["topics"] = IndexPage,
        ["balancing"] = "load-balancing",
        ["cluster-at-night"] = "cluster-runbook",
        ["reads"] = "read-write-splitting",
        ["running"] = "runbook",
        ["running-dcp"] = "runbook",
        ["upgrade"] = "upgrading",
    };

    /// <summary>Sections by the names that they had in earlier releases, mostly as pages.</summary>
    private static readonly Dictionary<string, (string Page, string Section)> s_sectionAliases = new()
    {
        ["cluster-faults"] = ("high-availability", "failover"),
        ["cluster-wide-commands-and-limits"] = ("connection-limits", "cluster-wide-limits"),
        ["demo"] = ("experiment", "demo"),
        ["environment"] = ("configuration", "environment-variables"),
        ["expiring-passwords"] = ("managed-databases", "short-lived-passwords"),
        ["failover"] = ("high-availability", "failover"),
        ["kerberos"] = ("authentication", "kerberos"),
        ["logs"] = ("monitoring", "logging"),
        ["patroni"] = ("load-balancing", "patroni"),
        ["pool-size"] = ("capacity", "pool-sizing"),
        ["prometheus-and-grafana"] = ("monitoring", "prometheus"),
        ["regions"] = ("load-balancing", "regions-and-availability-zones"),
        ["report"] = ("workloads", "reports"),
        ["retries"] = ("guarantees", "retries"),
        ["retry"] = ("guarantees", "retries"),
        ["the-[cluster]-section"] = ("settings", "[cluster]"),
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
        PageBlock[] nameMatches =
        [
            .. pages.SelectMany(page =>
                FindBlocks(page.Name, page.Blocks, row =>
                    MatchesName(row[0], topic) || (page.Name == "console" && MatchesCommand(row[0], topic))
                )
            ),
            .. pages.SelectMany(page => FindSection(page.Name, page.Blocks, name)),
        ];
        if (nameMatches.Length > 0)
            return nameMatches;
        if (ShowRegistry.Find(topic, asPgBouncer: false) is not null)
            return FindShow(topic);
        PageBlock[] textMatches =
        [
            .. pages
                .SelectMany(page =>
                    FindBlocks(page.Name, page.Blocks, row => row.Any(cell => ContainsTopic(cell, topic)), topic)
                )
                .Take(MaxBlocks),
        ];
        return textMatches.Length > 0
            ? textMatches
            : [new PageBlock.NotFound($"No manual entry for {topic}. `dcp help manual` lists all pages.")];
    }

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

    /// <summary>
    /// Finds matching rows of tables, and paragraphs that contain a text, each under the name of its page.
    /// </summary>
    private static IEnumerable<PageBlock> FindBlocks(
        string pageName,
        IReadOnlyList<PageBlock> blocks,
        Func<IReadOnlyList<string>, bool> matchesRow,
        string? searchText = null
    )
    {
        var section = "";
        foreach (var block in blocks)
        {
            if (block is PageBlock.Heading heading)
                section = heading.Text;
            PageBlock? found = block switch
            {
                PageBlock.Table table when table.Rows.Any(matchesRow) => table with
                {
                    Rows = [.. table.Rows.Where(matchesRow)],
                },
                PageBlock.Paragraph paragraph
                    when searchText is not null && ContainsTopic(paragraph.Text, searchText) => paragraph,
                _ => null,
            };
            if (found is null)
                continue;
            yield return new PageBlock.Heading($"{pageName}: {section}");
            yield return found;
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

    private static bool ContainsTopic(string text, string topic) =>
        PageLinks
            .Strip(text)
            .Replace("`", "", StringComparison.Ordinal)
            .Contains(topic, StringComparison.OrdinalIgnoreCase);

    private static List<PageBlock> ReadPage(string page)
    {
        using var stream = typeof(ManualTopics).Assembly.GetManifestResourceStream($"{Folder}{page}{Extension}")!;
        using StreamReader reader = new(stream);
        return MarkdownReader.Read(reader.ReadToEnd());
    }

    [GeneratedRegex("`([^`]+)`")]
    private static partial Regex CodePattern();
}
