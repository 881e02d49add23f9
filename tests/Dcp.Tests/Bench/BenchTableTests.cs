using Dcp.Bench;
using Spectre.Console;

namespace Dcp.Tests.Bench;

public sealed class BenchTableTests
{
    private static readonly BenchSample s_fastSample = new(1000, 0, 10000, 0.1, 12.5, 0.09, 0.5, 0.9);

    [Fact]
    public void A_failed_series_is_shown_with_its_error_beside_the_others()
    {
        BenchSeries dcp = new(
            "simple",
            16,
            "dcp",
            [s_fastSample, s_fastSample with { TransactionsPerSecond = 12000 }],
            null
        );
        var pgbouncer = dcp with { Target = "pgbouncer", Samples = [], Error = "server [1] said no" };

        var text = RenderTable(dcp, pgbouncer);

        Assert.Contains("11,000 (10,000-12,000)", text, StringComparison.Ordinal);
        Assert.Contains("12.5 (12.5-12.5)", text, StringComparison.Ordinal);
        Assert.Contains("pgbouncer, simple, 16 clients: server [1] said no", text, StringComparison.Ordinal);
        Assert.DoesNotContain("dcp / pgbouncer", text, StringComparison.Ordinal);
    }

    [Fact]
    public void Two_complete_series_are_compared()
    {
        BenchSeries dcp = new("simple", 16, "dcp", [s_fastSample], null);
        var pgbouncer = dcp with
        {
            Target = "pgbouncer",
            Samples = [s_fastSample with { CpuMicroseconds = 25, TransactionsPerSecond = 5000 }],
        };

        Assert.Contains(
            "dcp / pgbouncer, simple, 16 clients: CPU per transaction 0.50 (0.50-0.50), throughput 2.00 (2.00-2.00)",
            RenderTable(dcp, pgbouncer),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Each_workload_gets_its_own_row_of_ratios()
    {
        var sample = s_fastSample with { CpuMicroseconds = 10, DatabaseCpuMicroseconds = 70 };
        var slowSample = sample with
        {
            TransactionsPerSecond = 2500,
            CpuMicroseconds = 20,
            DatabaseCpuMicroseconds = 220,
        };

        var text = RenderTable(
            new("simple", 16, "dcp", [sample], null, "plain"),
            new("simple", 16, "pgbouncer", [sample], null, "plain"),
            new("simple", 16, "dcp", [slowSample], null, "own-name"),
            new("simple", 16, "pgbouncer", [sample], null, "own-name"),
            new("simple", 16, "dcp", [sample], null, "do-block"),
            new("simple", 16, "pgbouncer", [], "refused", "do-block")
        );

        Assert.Matches(@"own-name\* +simple +16 +2,500 +10,000 +0.25 \S+ +2.00 \S+ +3.00 \(3.00-3.00\)", text);
        Assert.Matches("do-block +simple +16 +10,000 +ended +- +- +-", text);
        Assert.Contains("lowest throughput: 0.25 of pgbouncer's (own-name)", text, StringComparison.Ordinal);
        Assert.Contains("pgbouncer, do-block, simple, 16 clients: refused", text, StringComparison.Ordinal);
    }

    private static string RenderTable(params BenchSeries[] series)
    {
        BenchOptions options = new()
        {
            Works = [.. series.Select(one => one.Work).Distinct()],
            Clients = [16],
            Modes = ["simple"],
            Targets = ["dcp", "pgbouncer"],
            Rounds = 2,
            Seconds = 1,
            Pool = 4,
            Scale = 1,
            Auth = "trust",
            Latency = true,
        };
        BenchReport report = new(
            DateTimeOffset.UnixEpoch,
            BenchMachine.Read(),
            options,
            [new("dcp", "dcp 1", 1, 1)],
            series,
            BenchRatio.CompareAll(series)
        );
        using StringWriter writer = new();
        var console = AnsiConsole.Create(
            new AnsiConsoleSettings { Out = new AnsiConsoleOutput(writer), Ansi = AnsiSupport.No }
        );
        console.Profile.Width = 200;
        BenchTable.Write(console, report);
        return writer.ToString();
    }
}
