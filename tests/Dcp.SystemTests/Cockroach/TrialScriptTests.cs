using Dcp.SystemTests.Cockroach.Fake;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Cockroach;

/// <summary><c>bench/cockroachdb-trial</c>, which is meant for a real cluster, on the fake and on PostgreSQL.</summary>
[Trait("Category", "Slow")]
public sealed class TrialScriptTests(PostgresFixture postgres)
{
    [Fact]
    public async Task The_trial_passes_while_a_simulated_node_drains()
    {
        using SharedTempDirectory files = new();
        using FakeCluster cluster = new(postgres.Port);
        var nodes = string.Join(',', cluster.Nodes.Select(node => $"{node.Address}:{cluster.Port}"));
        var check = Uri.EscapeDataString($"http://:{cluster.HttpPort}/health?ready=1");

        var trial = RunAsync(
            files,
            nodes,
            $"flavor=cockroachdb&check={check}&check_timeout=30s",
            "touch $OUT/drain; while [ -e $OUT/drain ]; do sleep 0.1; done"
        );
        await Eventually.MatchAsync(
            () => Task.FromResult(trial.IsCompleted || File.Exists(files["drain"])),
            isDue => isDue,
            seconds: 480
        );
        await cluster.Nodes[0].StopAsync();
        File.Delete(files["drain"]);

        (await trial).EnsureSuccess();
        Assert.Contains(File.ReadLines(files["dcp.log"]), line => line.Contains(" is DRAIN", StringComparison.Ordinal));
    }

    [Fact]
    public async Task On_PostgreSQL_only_a_drain_that_fails_requests_fails()
    {
        using SharedTempDirectory files = new();

        var result = await RunAsync(
            files,
            $"127.0.0.1:{postgres.Port}",
            "check=tcp",
            "psql $0 -c 'alter table dcp_ledger add check (attempt % 5 > 0) not valid'"
        );

        Assert.Equal(1, result.ExitCode);
        Assert.StartsWith(
            "ok      check\nok      flights\nok      train-text\nFAILED  drain\n",
            result.Output,
            StringComparison.Ordinal
        );
        Assert.Contains(File.ReadLines(files["drain.log"]), line => line.Contains("23514", StringComparison.Ordinal));
    }

    private async Task<ToolResult> RunAsync(SharedTempDirectory files, string hosts, string keys, string drain)
    {
        var uri = $"postgresql://{Users.Trust}@{hosts}/{await postgres.CreateDatabaseAsync()}";
        return await Tool.RunAsync(
            Path.Combine(DcpBinary.Root, "bench", "cockroachdb-trial"),
            [uri, keys, "sh", "-c", drain, uri],
            TimeSpan.FromMinutes(8),
            environment: new Dictionary<string, string>
            {
                ["DCP"] = await DcpBinary.GetPathAsync(),
                ["PORT"] = $"{Ports.Reserve()}",
                ["OUT"] = files.Path,
                ["WORKLOADS"] = "flights train-text",
                ["CYCLES"] = "16",
            }
        );
    }
}
