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
    private static readonly string[] s_withoutColumnTable =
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

    public static TheoryData<string> Names =>
        new(
            ShowTable
                .All.Where(show =>
                    show.Descriptions.Any(meaning => meaning.Length > 0) && !s_withoutColumnTable.Contains(show.Name)
                )
                .Select(show => show.Name)
        );

    [Theory]
    [MemberData(nameof(Names))]
    public void The_page_has_every_column_with_its_meaning(string name)
    {
        var show = ShowTable.Find(name, asPgBouncer: false)!;
        string[] explainedColumns = name == "SOCKETS" ? [.. SocketColumns.Standard.Select(GetName)] : [];
        GeneratedPart.Check(
            PagePath,
            name,
            GeneratedPart.Table(
                "column | meaning",
                from column in show.Columns.Zip(show.Descriptions)
                where !explainedColumns.Contains(column.First.Name) && column.Second != "always 0"
                where name == "POOLS" || !s_commonColumns.Contains((column.First.Name, column.Second))
                select $"`{column.First.Name}` | {column.Second}"
            )
        );
    }

    [Fact]
    public void Every_SHOW_and_every_metric_is_on_the_page()
    {
        HashSet<string> words = [.. Repository.Read(PagePath).Split([' ', '\n', '`', ',', '.'])];
        Repository.AssertNone(
            ShowTable
                .All.Select(show => show.Name)
                .Concat(StatsValues.Names)
                .Concat(StatsValues.ExtraNames)
                .Concat(ShowTable.Find("TARGETS", asPgBouncer: false)!.Columns.Select(column => column.Name))
                .Where(name => !words.Contains(name))
        );
    }

    private static string GetName(string column) => column.Split(':', ' ')[0];
}
