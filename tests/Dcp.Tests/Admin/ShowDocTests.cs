using Dcp.Server.Admin.Shows;
using Dcp.Server.Telemetry;
using Dcp.Tests.Conventions;

namespace Dcp.Tests.Admin;

/// <summary>Keeps docs/show.md equal to the console's output.</summary>
public sealed class ShowDocTests
{
    private const string PagePath = "docs/show.md";

    /// <summary>
    /// SHOW commands that the page explains in a sentence, mostly by referring to another one's columns.
    /// </summary>
    private static readonly string[] s_showsWithoutColumnTable =
    [
        "SERVERS",
        "ACTIVE_SOCKETS",
        "DCP_POOLS",
        "DCP_CLIENTS",
        "LISTS",
    ];

    /// <summary>Columns with which many tables begin; the page explains them with the first one.</summary>
    private static readonly (string, string)[] s_commonColumns =
    [
        ("database", "database entry"),
        ("user", "user that logs in to the database"),
    ];

    public static TheoryData<string> ShowNames =>
        new(
            ShowRegistry
                .All.Where(show =>
                    show.Columns.Any(column => column.Description.Length > 0)
                    && !s_showsWithoutColumnTable.Contains(show.Name)
                )
                .Select(show => show.Name)
        );

    [Theory]
    [MemberData(nameof(ShowNames))]
    public void The_page_has_every_column_with_its_meaning(string name)
    {
        var show = ShowRegistry.Find(name, asPgBouncer: false)!;
        string[] explainedColumns = name == "SOCKETS" ? [.. GetColumnNames("SERVERS")] : [];
        GeneratedPart.Check(
            PagePath,
            name,
            GeneratedPart.FormatTable(
                "column | meaning",
                from column in show.Columns
                where !explainedColumns.Contains(column.Name) && column.Description != "always 0"
                where name == "POOLS" || !s_commonColumns.Contains(column)
                select $"`{column.Name}` | {column.Description}"
            )
        );
    }

    [Fact]
    public void Every_SHOW_and_every_metric_is_on_the_page()
    {
        HashSet<string> words = [.. Repository.Read(PagePath).Split([' ', '\n', '`', ',', '.'])];
        Repository.AssertNone(
            ShowRegistry
                .All.Select(show => show.Name)
                .Concat(StatsValues.Standard.Concat(StatsValues.Extra).Select(stat => stat.Name))
                .Concat(GetColumnNames("TARGETS"))
                .Where(name => !words.Contains(name))
        );
    }

    private static IEnumerable<string> GetColumnNames(string show) =>
        ShowRegistry.Find(show, asPgBouncer: false)!.Columns.Select(column => column.Name);
}
