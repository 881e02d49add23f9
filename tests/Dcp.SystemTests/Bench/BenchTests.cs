using System.Diagnostics;
using System.Text.Json;
using System.Xml.Linq;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Bench;

public sealed class BenchTests : IDisposable
{
    /// <summary>A round includes its logins, which the database is slow to answer on a busy machine.</summary>
    private const string RoundSeconds = "3";

    // Only limits a run that hangs.
    private static readonly TimeSpan RunTimeout = TimeSpan.FromMinutes(5);

    // Private to these tests, but accessible to the database's Unix account.
    private readonly string _tempDirectory = Directory.CreateTempSubdirectory("dcp-test-bench-").FullName;

    public BenchTests() => File.SetUnixFileMode(_tempDirectory, (UnixFileMode)0b111_101_101);

    public void Dispose() => Directory.Delete(_tempDirectory, recursive: true);

    [Fact]
    public async Task A_comparison_reports_every_series_and_leaves_nothing_behind()
    {
        Prerequisites.RequirePackages("pgbouncer");
        var file = Path.Combine(_tempDirectory, "bench.json");
        var result = await CompareAsync(
            "--json",
            file,
            "--clients",
            "2,4",
            "--rounds",
            "1",
            "--seconds",
            RoundSeconds,
            "--scale",
            "1"
        );

        result.EnsureSuccess();
        using var report = JsonDocument.Parse(await File.ReadAllTextAsync(file, TestContext.Current.CancellationToken));
        JsonElement[] series = [.. report.RootElement.GetProperty("series").EnumerateArray()];
        Assert.Equal(
            ["2 direct", "2 pgbouncer", "4 direct", "4 pgbouncer"],
            series.Select(s => $"{s.GetProperty("clients")} {s.GetProperty("target")}")
        );
        Assert.All(series, s => Assert.True(s.GetProperty("samples")[0].GetProperty("transactions").GetInt64() > 0));
        Assert.All(series.Where(s => s.GetProperty("target").GetString() == "pgbouncer"), s =>
            Assert.True(s.GetProperty("samples")[0].GetProperty("cpuMicroseconds").GetDouble() > 0)
        );
        Assert.Contains("PgBouncer", result.Output, StringComparison.Ordinal);
        Assert.Equal([file], Directory.GetFileSystemEntries(_tempDirectory));
    }

    [Theory]
    [InlineData("--auth", "scram-sha-256")]
    [InlineData("--tls")]
    public async Task Logins_are_compared_without_a_transaction(params string[] loginOptions)
    {
        Prerequisites.RequirePackages("pgbouncer");
        var result = await CompareAsync([
            "--work",
            "login",
            "--clients",
            "2",
            "--rounds",
            "1",
            "--seconds",
            "1",
            .. loginOptions,
        ]);

        result.EnsureSuccess();
        Assert.Contains("logins only", result.Output, StringComparison.Ordinal);
        Assert.Matches(@"pgbouncer +[1-9][0-9,]* \(", result.Output);
    }

    [Fact]
    public async Task Both_TLS_record_implementations_are_compared()
    {
        var result = await BenchAsync(
            "--tls",
            "--targets",
            "dcp,dcp-openssl",
            "--clients",
            "2",
            "--rounds",
            "1",
            "--seconds",
            RoundSeconds,
            "--scale",
            "1"
        );

        result.EnsureSuccess();
        Assert.Contains("dcp / dcp-openssl", result.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_call_workload_runs_in_extended_protocol_with_added_latency()
    {
        var result = await BenchAsync([
            .. $"--work call --delay 1 --targets dcp --clients 2 --rounds 1 --seconds {RoundSeconds} --scale 1".Split(
                ' '
            ),
        ]);

        result.EnsureSuccess();
        Assert.Contains("1 ms added to each round trip", result.Output, StringComparison.Ordinal);
        Assert.Matches("extended +2 +dcp +[1-9]", result.Output);
    }

    [Fact]
    public async Task A_comparison_with_HAProxy_reports_every_part_it_was_asked_for()
    {
        Prerequisites.RequirePackages("haproxy");
        var file = Path.Combine(_tempDirectory, "balancer.json");
        var result = await BenchAsync(
            "balancer",
            "--parts",
            "connections,passthrough,front",
            "--json",
            file,
            "--clients",
            "2",
            "--rounds",
            "1",
            "--seconds",
            RoundSeconds,
            "--scale",
            "1"
        );

        result.EnsureSuccess();
        using var report = JsonDocument.Parse(await File.ReadAllTextAsync(file, TestContext.Current.CancellationToken));
        Assert.Equal(
            ["dcp", "haproxy"],
            report
                .RootElement.GetProperty("connections")
                .EnumerateArray()
                .Select(sample => sample.GetProperty("target").GetString())
                .Order()
        );
        Assert.Equal(2, report.RootElement.GetProperty("passthrough").GetArrayLength());
        Assert.Equal(2, report.RootElement.GetProperty("front").GetArrayLength());
        Assert.Contains("dcp / haproxy", result.Output, StringComparison.Ordinal);
        Assert.Equal([file], Directory.GetFileSystemEntries(_tempDirectory));
    }

    [Fact]
    public async Task A_comparison_of_COPY_reports_both_directions_through_every_target()
    {
        Prerequisites.RequirePackages("pgbouncer");
        var file = Path.Combine(_tempDirectory, "copy.json");
        var result = await BenchAsync("copy", "--clients", "2", "--megabytes", "5", "--rounds", "1", "--json", file);

        result.EnsureSuccess();
        using var report = JsonDocument.Parse(await File.ReadAllTextAsync(file, TestContext.Current.CancellationToken));
        JsonElement[] series = [.. report.RootElement.GetProperty("series").EnumerateArray()];
        Assert.Equal(
            ["out direct", "out pgbouncer", "out dcp", "in direct", "in pgbouncer", "in dcp"],
            series.Select(s => $"{s.GetProperty("direction")} {s.GetProperty("target")}")
        );
        Assert.All(series, s =>
            Assert.True(s.GetProperty("samples")[0].GetProperty("megabytesPerSecond").GetDouble() > 0)
        );
        Assert.Contains("dcp / pgbouncer, in: CPU", result.Output, StringComparison.Ordinal);
        Assert.Equal([file], Directory.GetFileSystemEntries(_tempDirectory));
    }

    [Fact]
    public async Task Copy_is_also_compared_with_the_tuned_PgBouncer()
    {
        Prerequisites.RequirePackages("pgbouncer");
        var template = Path.Combine(DcpBinary.Root, "bench", "peers", "pgbouncer-tuned.conf");

        var result = await BenchAsync(
            "copy",
            "--clients",
            "1",
            "--megabytes",
            "5",
            "--rounds",
            "1",
            "--peer",
            template
        );

        Assert.All(["pgbouncer, out", "pgbouncer-tuned, out", "pgbouncer, in", "pgbouncer-tuned, in"], ratio =>
            Assert.Contains($"dcp / {ratio}: CPU", result.EnsureSuccess().Output, StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task Growth_is_reported_for_every_case_at_three_sizes()
    {
        var file = Path.Combine(_tempDirectory, "growth.json");
        var result = await BenchAsync("growth", "--quick", "--json", file);

        result.EnsureSuccess();
        using var report = JsonDocument.Parse(await File.ReadAllTextAsync(file, TestContext.Current.CancellationToken));
        JsonElement[] rows = [.. report.RootElement.GetProperty("rows").EnumerateArray()];
        Assert.Equal(11, rows.Length);
        Assert.All(rows, row => Assert.Equal(3, row.GetProperty("milliseconds").GetArrayLength()));
        Assert.All(result.Output.Split('\n'), line => Assert.InRange(line.Length, 0, 100));
        Assert.Equal([file], Directory.GetFileSystemEntries(_tempDirectory));
    }

    [Fact]
    public async Task An_interrupted_comparison_leaves_nothing_behind()
    {
        Prerequisites.RequirePackages("pgbouncer");
        // env restores SIGINT, which tests in the background of a shell ignore and would pass on as ignored.
        string[] command =
        [
            await DcpBinary.GetPathAsync(),
            "bench",
            "--targets",
            "direct,pgbouncer",
            "--clients",
            "2",
            "--seconds",
            "60",
        ];
        ProcessStartInfo info = new(command[0], command[1..])
        {
            RedirectStandardError = true,
            RedirectStandardOutput = true,
        };
        info.Environment["TMPDIR"] = _tempDirectory;
        using var bench = Process.Start(info)!;
        string? line;
        do
        {
            line = await bench.StandardError.ReadLineAsync(TestContext.Current.CancellationToken);
            Assert.NotNull(line);
        } while (!line.Contains("warm-up", StringComparison.Ordinal));

        Signals.Send(bench.Id, Signals.Int);
        await bench.WaitForExitAsync(TestContext.Current.CancellationToken);

        Assert.Equal(128 + Signals.Int, bench.ExitCode);
        Assert.Empty(Directory.GetFileSystemEntries(_tempDirectory));
    }

    [Fact]
    public async Task An_overload_is_reported_with_a_chart_and_leaves_nothing_behind()
    {
        Prerequisites.RequirePackages("pgbouncer");
        var chartFile = Path.Combine(_tempDirectory, "overload.svg");
        var result = await BenchAsync([
            .. "overload --targets dcp --loads 2 --seconds 3 --after 1 --chart".Split(' '),
            chartFile,
        ]);

        Assert.Matches(@"plain +2x +dcp.* \d+ %", result.EnsureSuccess().Output);
        var polyline = XDocument.Load(chartFile).Descendants().Single(element => element.Name.LocalName == "polyline");
        Assert.Equal(5, polyline.Attribute("points")!.Value.Split(' ').Length);
        Assert.Equal([chartFile], Directory.GetFileSystemEntries(_tempDirectory));
    }

    [Fact]
    public async Task An_overload_can_also_meet_a_tuned_PgBouncer()
    {
        Prerequisites.RequirePackages("pgbouncer");

        var result = await BenchAsync(
            "overload --targets pgbouncer --tuned 500 --loads 2 --seconds 3 --after 1".Split(' ')
        );

        Assert.Matches(@"plain +2x +pgbouncer.* \d+ %(?s:.*)plain +2x +tuned.* \d+ %", result.EnsureSuccess().Output);
    }

    private Task<ToolResult> CompareAsync(params string[] arguments) =>
        BenchAsync(["--targets", "direct,pgbouncer", .. arguments]);

    private async Task<ToolResult> BenchAsync(params string[] arguments) =>
        await Tool.RunAsync(
            await DcpBinary.GetPathAsync(),
            ["bench", .. arguments],
            RunTimeout,
            environment: new Dictionary<string, string>
            {
                ["TMPDIR"] = _tempDirectory,
                ["PATH"] = $"{Environment.GetEnvironmentVariable("PATH")}:/usr/sbin",
            }
        );
}
