using System.Diagnostics;
using Dcp.SystemTests.Support;
using Dcp.Workload.Results;

namespace Dcp.SystemTests.Workload;

/// <summary>The <c>dcp workload</c> commands, run as a user would.</summary>
public sealed class WorkloadCommandTests(FlightsFixture flights, PostgresFixture postgres)
    : IClassFixture<FlightsFixture>,
        IDisposable
{
    private const string FastArguments = """{"delay": 1, "batch_size": 4}""";

    private readonly string _directory = Directory.CreateTempSubdirectory("dcp-workload").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task A_run_prints_and_keeps_its_results_and_no_password()
    {
        var run = await RunWorkloadAsync(
            "run",
            "flights",
            "--uri",
            flights.Uri,
            "-c",
            "4",
            "-i",
            "40",
            "--workers",
            "2",
            "--args",
            FastArguments,
            "--name",
            "r1",
            "--out",
            _directory,
            "-s",
            _directory
        );
        run.EnsureSuccess();
        var result = RunResultFile.Read(Path.Combine(_directory, "r1.run.json"));
        var summary = await File.ReadAllTextAsync(
            Path.Combine(_directory, "r1.txt"),
            TestContext.Current.CancellationToken
        );

        Assert.Equal(run.Output, summary);
        Assert.Contains("│ __cycle__ │         4 │        40 │", summary, StringComparison.Ordinal);
        Assert.Equal((40, 2, 4), (result.Operations[0].Count, result.Workers, result.Connections));
        var csv = await File.ReadAllTextAsync(
            Path.Combine(_directory, "r1.csv"),
            TestContext.Current.CancellationToken
        );
        Assert.StartsWith("ts,elapsed,id,", csv, StringComparison.Ordinal);
        Assert.All(Directory.GetFiles(_directory), f =>
            Assert.DoesNotContain("sesame", File.ReadAllText(f), StringComparison.Ordinal)
        );
        Assert.DoesNotContain("sesame", run.Output + run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_json_option_prints_only_JSON()
    {
        var run = await RunWorkloadAsync(
            "run",
            "flights",
            "--uri",
            flights.Uri,
            "-i",
            "1",
            "--args",
            FastArguments,
            "--json"
        );
        var file = Path.Combine(_directory, "x.run.json");
        await File.WriteAllTextAsync(file, run.EnsureSuccess().Output, TestContext.Current.CancellationToken);

        Assert.Equal(1, RunResultFile.Read(file).Operations[0].Count);
    }

    [Fact]
    public async Task A_full_disk_is_reported_and_the_other_results_are_kept()
    {
        foreach (var name in (string[])["f1.csv", "f1.txt"])
            File.CreateSymbolicLink(Path.Combine(_directory, name), "/dev/full");
        var run = await RunWorkloadAsync(
            "run",
            "flights",
            "--uri",
            flights.Uri,
            "-i",
            "3",
            "--args",
            FastArguments,
            "--name",
            "f1",
            "--out",
            _directory,
            "-s",
            _directory
        );

        Assert.Equal(3, run.ExitCode);
        Assert.Matches(
            "^dcp: writing to .*\ndcp: could not save all results: No space left on device : '.*f1.csv'; "
                + "No space left on device : '.*f1.txt'\n$",
            run.Error
        );
        Assert.Contains("__cycle__", run.Output, StringComparison.Ordinal);
        Assert.Equal(3, RunResultFile.Read(Path.Combine(_directory, "f1.run.json")).Operations[0].Count);
    }

    [Fact]
    public async Task An_argument_file_that_is_no_json_is_reported()
    {
        var file = Path.Combine(_directory, "args.json");
        await File.WriteAllTextAsync(file, "delay: 3", TestContext.Current.CancellationToken);
        var run = await RunWorkloadAsync("run", "flights", "--uri", flights.Uri, "--args", file);

        Assert.Equal(
            (1, true),
            (
                run.ExitCode,
                run.Error.StartsWith($"dcp: {file}: arguments are not valid JSON: ", StringComparison.Ordinal)
            )
        );
    }

    [Fact]
    public async Task Each_connection_level_gets_its_own_summary()
    {
        var run = await RunWorkloadAsync(
            "run",
            "flights",
            "--uri",
            flights.Uri,
            "--steps",
            "2,3",
            "--step-duration",
            "1",
            "--args",
            FastArguments,
            "--name",
            "l1",
            "--out",
            _directory
        );

        Assert.Matches(
            "(?s)>>> 2 connections\nrun_name +l1.c2\n.*>>> 3 connections\nrun_name +l1.c3\n.*>>> all levels\nrun_name +l1\n",
            run.EnsureSuccess().Output
        );
        Assert.Equal(
            [2, 3],
            RunResultFile.Read(Path.Combine(_directory, "l1.run.json")).Levels.Select(l => l.Connections)
        );
    }

    [Fact]
    public async Task Prometheus_sees_a_run_in_progress()
    {
        var port = Ports.Reserve();
        using var run = await StartAsync(
            "run",
            "flights",
            "--uri",
            flights.Uri,
            "-c",
            "2",
            "--args",
            FastArguments,
            "-p",
            $"{port}"
        );
        var output = run.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken);
        var error = run.StandardError.ReadToEndAsync(TestContext.Current.CancellationToken);
        using HttpClient client = new();
        var metrics = "";
        while (
            !metrics.Contains("connections_open{workload=\"flights\",target=\"direct\"} 2", StringComparison.Ordinal)
        )
        {
            if (run.HasExited)
                Assert.Fail($"it has ended: {await error}\n{await output}");
            try
            {
                metrics = await client.GetStringAsync(
                    $"http://127.0.0.1:{port}/metrics",
                    TestContext.Current.CancellationToken
                );
            }
            catch (HttpRequestException)
            {
                // The metrics port is not open yet.
            }
        }

        Signals.Send(run.Id, Signals.Int);
        await run.WaitForExitAsync(TestContext.Current.CancellationToken);
        await output;

        Assert.Contains("operation=\"status\",le=\"+Inf\"} ", metrics, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Workload_list_names_every_argument()
    {
        var list = await RunWorkloadAsync("list");

        Assert.All((string[])["flights", "schedule_freq", "batch_size", "txn_pooling"], n =>
            Assert.Contains(n, list.EnsureSuccess().Output, StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task Init_reports_when_there_is_nothing_to_do()
    {
        var init = await RunWorkloadAsync(
            "init",
            "flights",
            "--uri",
            flights.Uri,
            "--flights",
            $"{FlightsFixture.FlightCount}"
        );

        Assert.Equal("4,000 flights are already loaded: nothing to do", init.EnsureSuccess().Lines[0]);
    }

    [Theory]
    [InlineData(1, "unknown workload 'nope'; available: flights", "run", "nope", "--uri", "{uri}")]
    [InlineData(1, "the URI must begin with postgresql://", "run", "flights", "--uri", "localhost")]
    [InlineData(1, "arguments are not valid JSON", "run", "flights", "--uri", "{uri}", "--args", "{no")]
    [InlineData(
        1,
        "--args is neither a JSON object nor a readable file",
        "run",
        "flights",
        "--uri",
        "{uri}",
        "--args",
        "/no/such/file"
    )]
    [InlineData(
        1,
        "argument batch_size: '0' is invalid; expected 1 to 10000",
        "run",
        "flights",
        "--uri",
        "{uri}",
        "--args",
        "{\"batch_size\": 0}"
    )]
    [InlineData(
        1,
        "argument flights: 'x' is invalid; expected 1 to 100000000",
        "init",
        "flights",
        "--uri",
        "{uri}",
        "--flights",
        "x"
    )]
    [InlineData(1, "concurrency: must be between 1 and 100000", "run", "flights", "--uri", "{uri}", "-c", "0")]
    [InlineData(1, "--ramp must be 0 to 2592000 seconds, not -1", "run", "flights", "--uri", "{uri}", "--ramp", "-1")]
    [InlineData(1, "cannot create directory '/proc/none'", "run", "flights", "--uri", "{uri}", "--out", "/proc/none")]
    [InlineData(1, "--steps: 'x' is not a number; expected", "run", "flights", "--uri", "{uri}", "--steps", "8,x")]
    [InlineData(1, "requires --step-duration", "run", "flights", "--uri", "{uri}", "--steps", "8")]
    [InlineData(1, "port: 'x' is invalid", "run", "flights", "--uri", "{uri}", "-p", "x")]
    [InlineData(2, "--uri", "run", "flights")]
    [InlineData(2, "--nope", "run", "flights", "--uri", "{uri}", "--nope")]
    [InlineData(2, "-c", "run", "flights", "--uri", "{uri}", "-c", "many")]
    public Task An_error_is_one_line_and_an_exit_code(int exitCode, string expectedError, params string[] arguments) =>
        AssertFailsAsync(exitCode, expectedError, arguments);

    [Theory]
    [InlineData("Connection refused", "run", "flights", "--uri", "postgresql://u@127.0.0.1:1/d")]
    [InlineData("SQLSTATE 28P01", "run", "flights", "--uri", "postgresql://scram_user:wrong@127.0.0.1:{port}/app")]
    [InlineData("SQLSTATE 3D000", "init", "flights", "--uri", "postgresql://trust_user@127.0.0.1:{port}/nowhere")]
    [InlineData(
        "run 'dcp workload init flights' to create the tables",
        "run",
        "flights",
        "--uri",
        "postgresql://trust_user@127.0.0.1:{port}/postgres"
    )]
    public Task An_error_of_the_database_has_its_own_exit_code(string expectedError, params string[] arguments) =>
        AssertFailsAsync(3, expectedError, arguments);

    private async Task AssertFailsAsync(int exitCode, string expectedError, string[] arguments)
    {
        var result = await RunWorkloadAsync([
            .. arguments.Select(a =>
                a.Replace("{uri}", flights.Uri, StringComparison.Ordinal)
                    .Replace("{port}", $"{postgres.Port}", StringComparison.Ordinal)
            ),
        ]);

        Assert.Contains(expectedError, result.Error, StringComparison.Ordinal);
        Assert.Equal(exitCode, result.ExitCode);
        Assert.DoesNotContain(" at Dcp.", result.Error, StringComparison.Ordinal);
        if (exitCode != 2)
            Assert.Equal("dcp: ", result.Error[..5]);
    }

    [Theory]
    [InlineData(Signals.Int)]
    [InlineData(Signals.Term)]
    public async Task A_signal_ends_the_workers_and_keeps_partial_results(int signal)
    {
        using var run = await StartAsync(
            "run",
            "flights",
            "--uri",
            flights.Uri + "&application_name=signalled",
            "-c",
            "4",
            "--workers",
            "2",
            "--args",
            FastArguments,
            "--name",
            "s1",
            "--out",
            _directory
        );
        var output = run.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken);
        var workerPids = await GetWorkerPidsAsync(run, count: 2);
        await using (var connection = await flights.ConnectAsync())
        {
            while (
                await connection.ScalarAsync(
                    "select count(*) from pg_stat_activity where application_name = 'signalled' and query like 'UPDATE%'"
                ) == "0"
            )
                Assert.False(run.HasExited);
        }

        Signals.Send(run.Id, signal);
        await run.WaitForExitAsync(TestContext.Current.CancellationToken);

        Assert.Equal(128 + signal, run.ExitCode);
        Assert.Matches("partial +interrupted", await output);
        Assert.Equal("interrupted", RunResultFile.Read(Path.Combine(_directory, "s1.run.json")).Partial);
        Assert.All(workerPids, w => Assert.False(Directory.Exists($"/proc/{w}"), $"worker {w} is still there"));
    }

    [Fact]
    public async Task Workers_end_when_the_runner_is_killed()
    {
        using var run = await StartAsync(
            "run",
            "flights",
            "--uri",
            flights.Uri,
            "-c",
            "4",
            "--workers",
            "2",
            "--args",
            FastArguments
        );
        var workerPids = await GetWorkerPidsAsync(run, count: 2);
        run.Kill();

        await Eventually.TrueAsync(() => !workerPids.Any(w => Directory.Exists($"/proc/{w}")));
    }

    [Fact]
    public async Task A_worker_that_is_killed_ends_the_run_and_its_results_stay()
    {
        using var run = await StartAsync(
            "run",
            "flights",
            "--uri",
            flights.Uri,
            "-c",
            "4",
            "--workers",
            "2",
            "--args",
            FastArguments,
            "--name",
            "k1",
            "--out",
            _directory
        );
        var output = run.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken);
        var error = run.StandardError.ReadToEndAsync(TestContext.Current.CancellationToken);
        var workerPids = await GetWorkerPidsAsync(run, count: 2);
        await using (var connection = await flights.ConnectAsync())
        {
            // Waits until both workers have run many cycles.
            var startTime = await connection.ScalarAsync("select now()::text");
            while (
                await connection.ScalarAsync(
                    $"select count(*) > 200 from flight_status where updated_at > '{startTime}'"
                ) == "False"
            )
                Assert.False(run.HasExited);
        }

        Signals.Send(workerPids[0], Signals.Kill);
        await run.WaitForExitAsync(TestContext.Current.CancellationToken);

        Assert.Equal(3, run.ExitCode);
        Assert.Contains("exited with code 137", await error, StringComparison.Ordinal);
        Assert.True((await output).Contains("__cycle__", StringComparison.Ordinal), await error);
    }

    [Fact]
    public async Task A_worker_opens_more_connections_than_the_soft_file_limit()
    {
        await using var pooler = await PgBouncerProcess.StartAsync(
            PoolerConfig.For(postgres.Server, ("max_client_conn", 500), ("default_pool_size", 4))
        );
        var uri = FlightsFixture.GetUri(pooler.Port, flights.Database);
        var run = await Tool.RunAsync(
            "sh",
            [
                "-c",
                "ulimit -Sn 128; exec \"$@\"",
                "sh",
                await DcpBinary.GetPathAsync(),
                "workload",
                "run",
                "flights",
                "--uri",
                uri,
                "-c",
                "200",
                "-i",
                "200",
                "--no-prepare",
                "--args",
                FastArguments,
            ]
        );

        Assert.Matches("connections opened +200\n", run.EnsureSuccess().Output);
        Assert.Matches("errors +0\n", run.Output);
    }

    private static async Task<ToolResult> RunWorkloadAsync(params string[] arguments) =>
        await Tool.RunAsync(await DcpBinary.GetPathAsync(), ["workload", .. arguments]);

    private static async Task<Process> StartAsync(params string[] arguments)
    {
        ProcessStartInfo info = new(await DcpBinary.GetPathAsync(), ["workload", .. arguments])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        return Process.Start(info)!;
    }

    private static async Task<int[]> GetWorkerPidsAsync(Process run, int count)
    {
        int[] pids = [];
        await Eventually.TrueAsync(() => (pids = Processes.GetChildren(run.Id)).Length == count || run.HasExited);
        Assert.Equal(count, pids.Length);
        return pids;
    }
}
