using Dcp.Workload.Report;
using Dcp.Workload.Results;

namespace Dcp.Tests.Report;

public sealed class ThroughputCurveTests
{
    [Fact]
    public void A_curve_reports_its_knee_and_where_pooling_gains_and_loses()
    {
        var group = Assert.Single(
            RunGroup.CreateAll([
                .. Rounds("direct", (4, 400), (64, 800), (1024, 200)),
                .. Rounds("managed", (4, 200), (64, 790), (1024, 800)),
            ])
        );
        var curve = ThroughputCurve.From(group)!;

        Assert.Equal(RunKind.Clients, group.Kind);
        Assert.Equal([1, 1], group.Targets.Select(target => curve.FindKnee(target)!.Value));
        Assert.Equal(
            [
                "Without a pooler, throughput peaks at 64 clients (800 cycles per second) and falls to 200 with 1,024.",
                "Through dcp, throughput is sustained up to 1,024 clients (800 cycles per second).",
                "Through dcp, the database did 50 % less work with 4 and 4.0 times as much work with 1,024 clients.",
            ],
            curve.GetFindings()
        );
    }

    [Theory]
    [InlineData(
        176,
        506,
        300,
        310,
        "was 510 cycles per second with 4 clients and 305 with 1,024, which may be due to chance.",
        250
    )]
    [InlineData(176, 560, 200, 202, "falls from 510 cycles per second with 4 clients to 201 with 1,024.", 500)]
    public void A_peak_that_the_rounds_do_not_support_is_not_named(
        int low,
        int high,
        int lastLow,
        int lastHigh,
        string expected,
        int firstLow
    )
    {
        RunResult[] runs =
        [
            Rounds("direct", (4, firstLow), (64, low), (1024, lastLow)).First(),
            Rounds("direct", (4, 510 * 510 / firstLow), (64, high), (1024, lastHigh)).Last(),
        ];

        Assert.Equal(
            [$"Without a pooler, throughput {expected}"],
            ThroughputCurve.From(RunGroup.CreateAll(runs)[0])!.GetFindings()
        );
    }

    [Fact]
    public void Rounds_that_disagree_about_the_knee_get_no_mark()
    {
        var group = RunGroup.CreateAll([
            Rounds("direct", (4, 400), (64, 176)).First(),
            Rounds("direct", (4, 410), (64, 506)).Last(),
        ])[0];

        Assert.Null(ThroughputCurve.From(group)!.FindKnee(group.Baseline));
    }

    [Fact]
    public void A_single_client_count_is_reported_as_a_plain_comparison()
    {
        var group = Assert.Single(RunGroup.CreateAll([.. Rounds("direct", (4, 400)), .. Rounds("managed", (4, 200))]));

        Assert.Equal(
            ["With 4 clients, throughput was 400 cycles per second without a pooler and 200 through dcp (50 % less)."],
            ThroughputCurve.From(group)!.GetFindings()
        );
    }

    [Fact]
    public void A_plain_run_with_the_same_arguments_becomes_a_point_of_the_curve()
    {
        RunResult[] runs = [.. Rounds("direct", (4, 400), (64, 800)), SampleRuns.Direct(), SampleRuns.Managed()];
        var otherArguments = runs[^1].Arguments.ToDictionary();
        otherArguments["delay"] = "7";

        Assert.Equal([4, 64, 512], GetClientCounts(runs));
        Assert.Equal(
            [4, 64],
            GetClientCounts([.. runs[..^2], .. runs[^2..].Select(run => run with { Arguments = otherArguments })])
        );

        static IEnumerable<int> GetClientCounts(RunResult[] runs) =>
            ThroughputCurve
                .From(RunGroup.CreateAll(runs).Single(group => group.Kind == RunKind.Clients))!
                .Levels.Select(level => level.Baseline.Rounds[0].Connections);
    }

    [Fact]
    public void Curves_and_rates_are_parts_of_the_page_of_their_workload()
    {
        var curveRun = Rounds("direct", (4, 400), (64, 800)).First();
        var rateRun = SampleRuns.Direct() with
        {
            RunName = "rate",
            StartTime = curveRun.StartTime.AddHours(1),
            EndTime = curveRun.StartTime.AddHours(2),
            Options = new Dictionary<string, string> { ["rate"] = "300" },
        };

        var groups = RunGroup.CreateAll([rateRun, curveRun, SampleRuns.Direct(), SampleRuns.Managed()]);
        var page = ReportBuilder.Build([rateRun, curveRun, SampleRuns.Direct(), SampleRuns.Managed()]);

        Assert.Equal([RunKind.Work, RunKind.Clients, RunKind.Rate], groups.Select(group => group.Kind));
        Assert.Equal(1, page.Split("<article id=\"g").Length - 1);
        Assert.Contains("<h2>By number of clients</h2>", page, StringComparison.Ordinal);
        Assert.Contains("<h2>Latency at a fixed rate: 300 cycles per second</h2>", page, StringComparison.Ordinal);
    }

    private static IEnumerable<RunResult> Rounds(string target, params (int Clients, int PerSecond)[] levels) =>
        SampleRuns
            .Rounds(target, 1.0, 1.01, 0.99)
            .Select(run =>
                run with
                {
                    RunName = $"curve.{run.RunName}",
                    Levels = [.. levels.Select(level => CreateLevel(run, level.Clients, level.PerSecond))],
                }
            );

    internal static LevelResult CreateLevel(RunResult run, int clients, int perSecond) =>
        new()
        {
            Connections = clients,
            StartTime = run.StartTime,
            EndTime = run.StartTime.AddSeconds(10),
            Operations = [SampleRuns.CreateOperation("__cycle__", 10) with { Count = 10 * perSecond }],
            Connect = run.Connect,
            Errors = [],
            Retries = 0,
            Reconnects = 0,
        };
}
