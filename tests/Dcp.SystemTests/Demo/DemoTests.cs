using Dcp.SystemTests.Support;
using Dcp.Workload.Database;
using Dcp.Workload.Report;
using Dcp.Workload.Results;
using Dcp.Workload.Sampling;

namespace Dcp.SystemTests.Demo;

/// <summary>The demo as users run it, small.</summary>
public sealed class DemoTests
{
    private static readonly string[] SmallRunArguments =
    [
        "--connections",
        "24",
        "--pool-size",
        "4",
        "--workers",
        "2",
        "--iterations",
        "2400",
        "--flights",
        "4000",
        "--rounds",
        "1",
        "--duration",
        "1",
        "--steps",
        "2",
    ];

    private static readonly string[] EndlessRunArguments =
    [
        "--connections",
        "8",
        "--iterations",
        "1000000",
        "--flights",
        "4000",
    ];

    [Fact]
    public async Task A_demo_prints_its_findings_and_writes_results_and_report_and_leaves_nothing_else()
    {
        await using var demo = await DemoRun.StartAsync(SmallRunArguments);

        var (exitCode, error) = await demo.WaitForExitAsync();

        Assert.True(exitCode == 0, $"exit code {exitCode}: {error}\n{demo.Output}");

        // The other tests may or may not keep the machine busy.
        Assert.Matches(
            @"\n(Pooling|The machine was too busy) .*\n(?s:.*)\nWithout a pooler, every client (?s:.*)"
                + @"\nOne round cannot show (?s:.*)\nReport: \S+report\.html\n?$",
            demo.Output
        );
        var directRun = RunResultFile.Read(RunResultFile.GetPath(demo.OutputPath, "flights.direct.r1"));
        var managedRun = RunResultFile.Read(RunResultFile.GetPath(demo.OutputPath, "flights.managed.r1"));
        Assert.All([directRun, managedRun], run =>
        {
            Assert.Null(run.Partial);
            Assert.Empty(run.Errors);
            Assert.Equal(2400, RunMetrics.FindCycleResult(run)!.Count);
            Assert.NotEmpty(run.Samples);
            Assert.DoesNotContain(run.Options.Values, value =>
                value.Contains("postgresql://", StringComparison.Ordinal)
            );
        });
        Assert.Null(directRun.PoolWait);
        Assert.NotNull(managedRun.PoolWait);
        Assert.True(managedRun.PoolWait.Assignments > 0, $"{managedRun.PoolWait}");
        Assert.Equal((24, 24), (directRun.Connect.Count, managedRun.Connect.Count));
        Assert.True(RunMetrics.Peak(managedRun, MetricKeys.OpenSessions) <= 4, "the pool is larger than it may be");
        var page = await File.ReadAllTextAsync(
            Path.Combine(demo.OutputPath, "report.html"),
            TestContext.Current.CancellationToken
        );
        Assert.All(
            [
                "24 connections, without a pooler and through dcp",
                "By number of clients",
                "Throughput in each round",
                "Pooling overhead",
                "Identical runs varied",
            ],
            expected => Assert.Contains(expected, page, StringComparison.Ordinal)
        );
        var clientCurveRun = RunResultFile.Read(RunResultFile.GetPath(demo.OutputPath, "flights.clients.managed.r1"));
        Assert.Equal([2], clientCurveRun.Levels.Select(level => level.Connections));
        Assert.Equal(7, Directory.GetFiles(demo.OutputPath, "*.run.json").Length);
        await demo.AssertNothingLeftAsync();
    }

    [Theory]
    [InlineData("Database:", Signals.Int, 130)]
    [InlineData("Data:", Signals.Term, 143)]
    [InlineData(null, Signals.Int, 130)]
    public async Task A_signal_at_any_stage_ends_everything_that_was_started(
        string? stage,
        int signal,
        int expectedExitCode
    )
    {
        await using var demo = await DemoRun.StartAsync(EndlessRunArguments);
        await (stage is null ? demo.WaitForWorkerAsync() : demo.WaitForOutputAsync(stage));

        demo.Signal(signal);
        var (exitCode, error) = await demo.WaitForExitAsync();

        Assert.Equal(expectedExitCode, exitCode);
        Assert.Contains("interrupted", error, StringComparison.Ordinal);
        Assert.False(Directory.Exists(demo.OutputPath));
        await demo.AssertNothingLeftAsync();
    }

    [Fact]
    public async Task A_signal_during_the_comparison_also_stops_the_pooler()
    {
        await using var demo = await DemoRun.StartAsync(SmallRunArguments);
        await demo.WaitForOutputAsync("Comparison, direct: 24 clients");

        demo.Signal(Signals.Int);
        await demo.WaitForExitAsync();

        await demo.AssertNothingLeftAsync();
    }

    [Fact]
    public async Task A_signal_keeps_and_reports_the_finished_rounds()
    {
        await using var demo = await DemoRun.StartAsync(
            "--connections",
            "8",
            "--flights",
            "4000",
            "--rounds",
            "100",
            "--duration",
            "1"
        );
        await demo.WaitForOutputAsync("round 2, through dcp");

        demo.Signal(Signals.Int);
        var (exitCode, _) = await demo.WaitForExitAsync();

        Assert.Equal(130, exitCode);
        Assert.Contains("\nReport: ", demo.Output, StringComparison.Ordinal);
        Assert.All(["direct", "managed"], target =>
            Assert.Null(RunResultFile.Read(RunResultFile.GetPath(demo.OutputPath, $"flights.{target}.r1")).Partial)
        );
        Assert.Equal(0, Directory.GetFiles(demo.OutputPath, "*.run.json").Length % 2);
        await demo.AssertNothingLeftAsync();
    }

    [Fact]
    public async Task Even_a_demo_that_is_killed_leaves_nothing()
    {
        await using var demo = await DemoRun.StartAsync(EndlessRunArguments);
        await demo.WaitForWorkerAsync();

        demo.Signal(Signals.Kill);
        await demo.WaitForExitAsync();

        await demo.AssertNothingLeftAsync();
    }

    [Fact]
    public async Task Without_cockroach_the_demo_suggests_an_alternative()
    {
        Assert.SkipWhen(PostgresPrograms.FindOnPath("cockroach") is not null, "there is one on this machine");
        await using var demo = await DemoRun.StartAsync("--database", "cockroach");

        var (exitCode, error) = await demo.WaitForExitAsync();

        Assert.Equal(3, exitCode);
        Assert.Contains("'cockroach' was not found on the PATH.", error, StringComparison.Ordinal);
        await demo.AssertNothingLeftAsync();
    }

    [Theory]
    [InlineData(2, "must be at least 1", "--connections", "0")]
    [InlineData(1, "a URI like postgresql://", "--database", "nonsense")]
    [InlineData(1, "--binary can only be used with --database cockroach", "--binary", "cockroach")]
    [InlineData(
        3,
        "--binary /nonexistent/cockroach: no such file",
        "--database",
        "cockroach",
        "--binary",
        "/nonexistent/cockroach"
    )]
    [InlineData(3, "127.0.0.1:1", "--database", "postgresql://nobody@127.0.0.1:1/none")]
    public async Task An_error_is_reported_and_the_exit_code_shows_whether_input_or_database_caused_it(
        int expectedExitCode,
        string expectedError,
        params string[] arguments
    )
    {
        await using var demo = await DemoRun.StartAsync(arguments);

        var (exitCode, error) = await demo.WaitForExitAsync();

        Assert.True(exitCode == expectedExitCode, $"exit code {exitCode}: {error}\n{demo.Output}");
        Assert.Contains(expectedError, error, StringComparison.Ordinal);
        await demo.AssertNothingLeftAsync();
    }
}
