using System.Text.RegularExpressions;
using Dcp.SystemTests.Support;
using Dcp.Workload.Database;
using Dcp.Workload.Report;
using Dcp.Workload.Results;

namespace Dcp.SystemTests.Demo;

/// <summary>
/// With <see cref="FakeCockroach"/> in the place of <c>cockroach</c>: the real program is not available here. What
/// these tests show is that the command lines are the documented ones, in order, and that processes and files go away;
/// nothing about CockroachDB itself.
/// </summary>
public sealed class ScratchCockroachTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Three_nodes_are_started_and_initialized_by_the_documented_commands()
    {
        using FakeCockroach fake = new();
        int[] pids;
        string callLog;
        var (sqlPort, httpPort) = (0, 0);
        await using (var cockroach = await ScratchCockroach.StartAsync(fake.ProgramPath, Cancellation))
        {
            (sqlPort, httpPort) = (cockroach.Port, cockroach.HttpUris[0].Port);
            pids = [.. cockroach.Pids];
            callLog = fake.CallLog;
            Assert.Equal("CockroachDB v25.2.1, 3 nodes", cockroach.Version);
            Assert.Equal(
                CockroachPlan.Addresses.Select(address => $"https://{address}:{httpPort}/"),
                cockroach.HttpUris.Select(uri => uri.ToString())
            );
            Assert.Contains("user=pgb&", cockroach.UserUri, StringComparison.Ordinal);
            Assert.Contains(
                $"host=127.0.0.1,127.0.0.2,127.0.0.3&port={sqlPort}&sslmode=verify-full&",
                cockroach.UserUri,
                StringComparison.Ordinal
            );
            Assert.Contains($"host=127.0.0.1&port={sqlPort}&", cockroach.AdminUri, StringComparison.Ordinal);
            Assert.All(pids, pid => Assert.True(Directory.Exists($"/proc/{pid}")));
        }

        Assert.Equal(3, pids.Length);
        Assert.All(pids, pid => Assert.False(Directory.Exists($"/proc/{pid}"), $"process {pid} is left"));
        var joinOptions =
            $"--join=127.0.0.1:{sqlPort},127.0.0.2:{sqlPort},127.0.0.3:{sqlPort} --listening-url-file=listening-url";
        string GetStartPattern(int node) =>
            $"start --certs-dir=[^ ]*certs --store=data --listen-addr=127.0.0.{node}:{sqlPort} --http-addr=127.0.0.{node}:{httpPort} {joinOptions}";
        var initCommand = $"init --certs-dir=certs --host=127.0.0.1:{sqlPort}";
        AssertInOrder(
            callLog,
            "cert create-ca --certs-dir=certs --ca-key=safe/ca.key",
            "cert create-node 127.0.0.1 127.0.0.2 127.0.0.3 localhost --certs-dir=certs --ca-key=safe/ca.key",
            "cert create-client root --certs-dir=certs --ca-key=safe/ca.key",
            GetStartPattern(1),
            initCommand,
            initCommand,
            $"sql --certs-dir=certs --host=127.0.0.1:{sqlPort} --file=users.sql",
            "CREATE ROLE me WITH LOGIN PASSWORD '[0-9a-f]{32}';",
            "GRANT admin TO me;",
            "CREATE ROLE pgb WITH LOGIN PASSWORD '[0-9a-f]{32}';",
            "version --build-tag"
        );
        AssertInOrder(callLog, GetStartPattern(2), initCommand);
        AssertInOrder(callLog, GetStartPattern(3), initCommand);
    }

    [Fact]
    public async Task A_node_that_does_not_start_reports_the_end_of_its_log()
    {
        using FakeCockroach fake = new();
        fake.FailNodeStarts();

        var error = await Assert.ThrowsAsync<DatabaseUnavailableException>(() =>
            ScratchCockroach.StartAsync(fake.ProgramPath, Cancellation)
        );

        Assert.Contains("no store for you", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_file_that_is_not_executable_is_rejected()
    {
        var file = Path.GetTempFileName();

        var error = await Assert.ThrowsAsync<DatabaseUnavailableException>(() =>
            ScratchCockroach.StartAsync(file, Cancellation)
        );
        File.Delete(file);

        Assert.Contains("Permission denied", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_demo_runs_directly_on_three_nodes_and_through_dcp_and_leaves_nothing()
    {
        using FakeCockroach fake = new();
        await using var postgres = await StartPostgresAsync(fake);
        fake.SetPostgresPort(postgres.Port);
        await using var demo = await DemoRun.StartAsync(
            "--database",
            "cockroach",
            "--binary",
            fake.ProgramPath,
            "--connections",
            "12",
            "--pool-size",
            "6",
            "--workers",
            "2",
            "--rounds",
            "1",
            "--iterations",
            "96",
            "--steps",
            "2",
            "--duration",
            "1",
            "--flights",
            "2000"
        );

        var (exitCode, error) = await demo.WaitForExitAsync();

        Assert.True(exitCode == 0, $"exit code {exitCode}: {error}\n{demo.Output}");
        Assert.Contains("CockroachDB v25.2.1, 3 nodes", demo.Output, StringComparison.Ordinal);
        Assert.All(["flights.direct.r1", "flights.managed.r1"], name =>
        {
            var run = RunResultFile.Read(RunResultFile.GetPath(demo.OutputPath, name));
            Assert.Empty(run.Errors);
            Assert.Equal(96, RunMetrics.FindCycleResult(run)!.Count);
            Assert.Contains("--database cockroach", run.Options["command"], StringComparison.Ordinal);
            Assert.DoesNotContain("password", run.Uri, StringComparison.Ordinal);
        });
        await demo.AssertNothingLeftAsync();
    }

    private static async Task<PostgresServer> StartPostgresAsync(FakeCockroach fake)
    {
        if (UnixAccount.ForDatabase() is { } account)
            (await Tool.RunAsync("chown", [$"{account.Uid}:{account.Gid}", fake.KeyPath])).EnsureSuccess();
        var postgres = await PostgresServer.StartAsync(
            new PostgresOptions
            {
                Databases = ["defaultdb"],
                Hba =
                [
                    $"host all {Users.Admin} 127.0.0.1/32 trust",
                    "local all all trust",
                    "hostssl all all 127.0.0.1/32 scram-sha-256",
                ],
                Settings = new Dictionary<string, string>
                {
                    ["ssl"] = "on",
                    ["ssl_cert_file"] = fake.CertificatePath,
                    ["ssl_key_file"] = fake.KeyPath,
                },
            }
        );
        await using var connection = await postgres.ConnectAsync("postgres", Users.Admin);
        await connection.ExecuteAsync("create role admin; grant pg_monitor to admin");
        return postgres;
    }

    private static void AssertInOrder(string callLog, params string[] patterns)
    {
        var searchStart = 0;
        foreach (var pattern in patterns)
        {
            var match = new Regex(pattern).Match(callLog, searchStart);
            Assert.True(match.Success, $"'{pattern}' is missing, or out of order, in:\n{callLog}");
            searchStart = match.Index + match.Length;
        }
    }
}
