using Dcp.Workload.Report;
using Dcp.Workload.Results;

namespace Dcp.Tests.Report;

public sealed class DamagedReportTests
{
    [Theory]
    [InlineData("nothing")]
    [InlineData("lost")]
    [InlineData("hung")]
    [InlineData("older file")]
    [InlineData("partial")]
    [InlineData("data")]
    public void One_damaged_round_keeps_a_faster_target_from_winning(string damage)
    {
        RunResult[] runs =
        [
            .. SampleRuns.Rounds("direct", 1, 1.01, 1.02),
            .. SampleRuns.Rounds("dcp", 0.5, 0.51, 0.52),
        ];
        runs[^1] = damage switch
        {
            "lost" => runs[^1] with { Losses = new(1, 0, 0) },
            "hung" => runs[^1] with { Losses = new(0, 0, 1) },
            "older file" => runs[^1] with { Reconnects = 1 },
            "partial" => runs[^1] with { Partial = "the database has been unreachable for 60 s" },
            "data" => runs[^1] with { Violations = ["prices are greater than 0"] },
            _ => runs[^1],
        };

        var page = ReportBuilder.Build([.. runs, .. runs.Select(run => run with { Workload = "other" })]);
        var target = ReportSummary.From(RunGroup.CreateAll(runs), []).Groups[0].Targets[1];

        var isDamaged = damage != "nothing";
        Assert.Contains(
            isDamaged ? "<h1>These runs cannot show" : "<h1>Pooling raised",
            page,
            StringComparison.Ordinal
        );
        Assert.Equal(!isDamaged, page.Contains(" better\">", StringComparison.Ordinal));
        Assert.Equal(isDamaged, page.Contains("the run is damaged: ", StringComparison.Ordinal));
        Assert.Equal((isDamaged, isDamaged), (target.Damaged, target.Operations[0].MeanImprovementPercent is null));
    }

    [Theory]
    [InlineData(11.0, 0, 0, 0, 0, "Every client returned, and no acknowledged row was lost.")]
    [InlineData(null, 0, 0, 0, 0, "The failover failed: no other host took over the virtual IP.")]
    [InlineData(11.0, 2, 0, 0, 0, "The failover failed: the database lacks 2 acknowledged rows.")]
    [InlineData(11.0, 0, 1, 0, 0, "The failover failed: the database has 1 duplicated row.")]
    [InlineData(11.0, 0, 0, 1, 0, "The failover failed: requests that got an error wrote rows.")]
    [InlineData(11.0, 0, 0, 0, 3, "The failover failed: 3 clients did not return.")]
    [InlineData(26.0, 0, 0, 0, 0, "the run ended before the writes resumed")]
    public void The_worst_failover_is_the_headline(
        double? moved,
        int lost,
        int duplicated,
        int unacknowledged,
        int hung,
        string expected
    )
    {
        var good = SampleRuns.Managed() with { Failover = new("ha1", 5, new(100, 0, 0, 0, 9000, 9500), 11) };
        var other = good with
        {
            Losses = new(512, 0, hung),
            Failover = new("ha2", 5, new(100, lost, duplicated, unacknowledged, 6000, 7000), moved),
        };

        Assert.Contains(expected, ReportBuilder.Build([good, other]), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("ALTER ROLE billing PASSWORD 'secret'", "ALTER …")]
    [InlineData("/* select */ create user x password $$secret$$", "create …")]
    [InlineData("select dblink_connect($a$password=secret$a$)", "select dblink_connect( …")]
    [InlineData("select crypt('secret', $1)", "select crypt( …")]
    [InlineData("-- a tag\nUPDATE t\n  SET a = $1, b = '_'", "UPDATE t SET a = $1, b = '_'")]
    [InlineData("COMMIT", "COMMIT")]
    public void A_statement_loses_its_secrets_even_in_an_older_file(string text, string expected)
    {
        var page = ReportBuilder.Build([SampleRuns.Direct() with { Statements = [new(text, 1, 1, 1)] }]);

        Assert.Contains($"<code>{System.Net.WebUtility.HtmlEncode(expected)}</code>", page, StringComparison.Ordinal);
        Assert.Equal(expected, StatementText.Redact(expected));
    }
}
