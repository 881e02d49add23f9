using System.Diagnostics;
using Dcp.SystemTests.Support;
using Dcp.SystemTests.Workload;

namespace Dcp.SystemTests.Hosting;

/// <summary>After a lost SSH connection, a command gets SIGHUP and all its output fails.</summary>
public sealed class ClosedTerminalTests(PostgresFixture postgres)
{
    [Fact]
    public async Task An_experiment_removes_its_lab_and_its_schema()
    {
        await using var lab = await LabScope.CreateAsync();
        using SharedTempDirectory files = new();
        var database = await postgres.CreateDatabaseAsync();
        await using var admin = await postgres.ConnectAsync(database, Users.Admin);
        await admin.ExecuteAsync($"grant create on database {database} to public");
        var uri = FlightsFixture.GetUri(postgres.Port, database);

        await CloseTerminalAsync(
            "% done",
            $"lab experiment --name {lab.Name} --rounds 0 --clients 4 --pool-size 2 --database {uri} --out {files["out"]}",
            files
        );

        Assert.Equal("0", await admin.ScalarAsync("select count(*) from pg_namespace where nspname like 'dcp%'"));
        Assert.Equal($"lab {lab.Name} does not exist\n", (await lab.RunAsync("down")).Output);
    }

    [Fact]
    public async Task A_demo_removes_its_database()
    {
        using SharedTempDirectory files = new();
        await CloseTerminalAsync("Data ", $"demo --quick --database postgres --out {files["out"]}", files);
    }

    [Fact]
    public async Task A_benchmark_removes_its_database()
    {
        using SharedTempDirectory files = new();
        await CloseTerminalAsync("warm-up", "bench --targets dcp --clients 1 --scale 1 --seconds 1 --rounds 99", files);
    }

    [Fact]
    public async Task A_drill_repairs_its_fault()
    {
        await using var lab = await LabScope.UpAsync();
        var holder = (await lab.GetVipHoldersAsync())["vip1"];
        using var drill = Process.Start(
            await DcpBinary.GetPathAsync(),
            ["lab", "drill", "--name", lab.Name, "--patience", "1000", "--faults", "database-unreachable"]
        );
        await Eventually.MatchAsync(ReadBlockedRoutesAsync, routes => routes.Length > 0, seconds: 120);

        // SIGHUP has the same effect, except under nohup.
        Signals.Send(drill.Id, Signals.Term);
        await drill.WaitForExitAsync(TestContext.Current.CancellationToken);

        Assert.Empty(await ReadBlockedRoutesAsync());

        async Task<string> ReadBlockedRoutesAsync() =>
            (await lab.ExecAsync(holder, "ip", "route", "show", "type", "unreachable")).EnsureSuccess().Output;
    }

    /// <summary>Asserts that the command ends in order, and leaves no temporary directory.</summary>
    private static async Task CloseTerminalAsync(string awaitedText, string arguments, SharedTempDirectory files)
    {
        var script = Path.Combine(DcpBinary.Root, "tests", "Dcp.SystemTests", "Support", "closed_terminal.py");
        var result = await Tool.RunAsync(
            "python3",
            [script, awaitedText, await DcpBinary.GetPathAsync(), .. arguments.Split(' ')],
            TimeSpan.FromMinutes(6),
            environment: new Dictionary<string, string> { ["TMPDIR"] = files.Path }
        );

        Assert.True(result.ExitCode == 128 + Signals.Hup, $"{result.ExitCode}: {result.Output}\n{result.Error}");
        Assert.Empty(Directory.GetDirectories(files.Path));
    }
}
