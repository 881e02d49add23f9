using System.Diagnostics;
using System.Text.Json;
using Dcp.SystemTests.Support;
using Dcp.SystemTests.Workload;

namespace Dcp.SystemTests.Cluster;

/// <summary><c>dcp lab experiment</c>. Skipped, with the reason, without root or namespaces.</summary>
public sealed class ExperimentTests(PostgresFixture postgres)
{
    private static readonly string[] s_small = ["--quick", "--clients", "8", "--pool-size", "2", "--rounds", "1"];

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    [Trait("Category", "Slow")]
    public async Task One_command_compares_the_workloads_and_survives_a_power_cut()
    {
        await using var lab = await LabScope.CreateAsync();
        using SharedTempDirectory files = new();

        var result = (await lab.RunAsync("experiment", [.. s_small, "--out", files.Path])).EnsureSuccess();

        using var report = JsonDocument.Parse(await File.ReadAllTextAsync(files["report.json"], Cancellation));
        Assert.Equal(
            ["flights 2", "train-jsonb 2", "train-text 2"],
            report
                .RootElement.GetProperty("groups")
                .EnumerateArray()
                .Select(group => $"{group.GetProperty("workload")} {group.GetProperty("targets").GetArrayLength()}")
        );
        Assert.Contains("In the database: ", result.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("did not do the same work", result.Output, StringComparison.Ordinal);
        var failover = Assert.Single(report.RootElement.GetProperty("failovers").EnumerateArray());
        var (requests, ledger) = (
            failover.GetProperty("requests"),
            failover.GetProperty("result").GetProperty("ledger")
        );
        Assert.Equal(8, requests.GetProperty("unanswered").GetInt32());
        Assert.Equal(
            ledger.GetProperty("rows").GetInt32(),
            requests.GetProperty("answered").GetInt32() + ledger.GetProperty("unacknowledged").GetInt32()
        );
        await AssertRemovedAsync(lab);
    }

    [Fact]
    public async Task An_interrupted_experiment_reports_its_runs_and_leaves_the_user_s_database_as_it_was()
    {
        await using var lab = await LabScope.CreateAsync();
        using SharedTempDirectory files = new();
        var database = await postgres.CreateDatabaseAsync();
        await using var admin = await postgres.ConnectAsync(database, Users.Admin);
        await admin.ExecuteAsync($"create table flights as select 7; grant create on database {database} to public");
        string[] arguments =
        [
            "--name",
            lab.Name,
            "--out",
            files.Path,
            "--database",
            FlightsFixture.GetUri(postgres.Port, database),
        ];
        ProcessStartInfo info = new(await DcpBinary.GetPathAsync(), ["lab", "experiment", .. s_small, .. arguments])
        {
            RedirectStandardOutput = true,
        };

        using var process = Process.Start(info)!;
        while (await process.StandardOutput.ReadLineAsync(Cancellation) is { } line)
        {
            Assert.DoesNotContain("FAILED", line, StringComparison.Ordinal);
            if (line.Contains("run 3 of 7", StringComparison.Ordinal))
                Signals.Send(process.Id, Signals.Term);
        }

        await process.WaitForExitAsync(Cancellation);
        Assert.Equal(128 + Signals.Term, process.ExitCode);
        var page = await File.ReadAllTextAsync(files["report.html"], Cancellation);
        Assert.Contains("8 connections, without a pooler and through dcp", page, StringComparison.Ordinal);
        Assert.DoesNotMatch("postgresql://[a-z_]+:", page);
        var pooledRun = await File.ReadAllTextAsync(files["flights.dcp.r1.run.json"], Cancellation);
        Assert.True(pooledRun.Contains("@127.0.0.1:", StringComparison.Ordinal), "the pooled run used the lab's relay");
        Assert.Equal("7", await admin.ScalarAsync("table flights"));
        Assert.Equal("0", await admin.ScalarAsync("select count(*) from pg_namespace where nspname like 'dcp%'"));
        await AssertRemovedAsync(lab);
    }

    [Theory]
    [InlineData("--clients 1", "--clients must be from 2 to 8192, not 1")]
    [InlineData("--rounds 0 --failovers 0", "there is nothing to run")]
    [InlineData("--database app", "the URI must begin with postgresql://")]
    [InlineData("--clients 8000 --database {0}", "the experiment needs 8010 connections")]
    public async Task Bad_input_is_rejected_and_leaves_nothing_behind(string arguments, string expected)
    {
        await using var lab = await LabScope.CreateAsync();
        using SharedTempDirectory files = new();
        arguments = arguments.Replace("{0}", FlightsFixture.GetUri(postgres.Port, "app"), StringComparison.Ordinal);

        var result = await lab.RunAsync("experiment", [.. arguments.Split(' '), "--out", files["new"]]);

        Assert.Contains(expected, result.Error, StringComparison.Ordinal);
        Assert.Equal((1, false), (result.ExitCode, Directory.Exists(files["new"])));
    }

    private static async Task AssertRemovedAsync(LabScope lab)
    {
        Assert.False(Directory.Exists($"/var/lib/dcp-lab-{lab.Name}"));
        Assert.Equal($"lab {lab.Name} does not exist\n", (await lab.RunAsync("down")).Output);
    }
}
