using System.Globalization;
using Dcp.SystemTests.Cockroach.Fake;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Cockroach;

/// <summary>
/// <c>bench/cockroachdb-check</c>, which is meant for a real cluster, run against the fake.
/// </summary>
public sealed class CheckScriptTests(PostgresFixture postgres)
{
    private static readonly string s_scriptPath = Path.Combine(DcpBinary.Root, "bench", "cockroachdb-check");

    [Theory]
    [InlineData("v22.2.19")]
    [InlineData("v26.3.0")]
    public async Task A_cluster_that_behaves_as_dcp_expects_passes(string version)
    {
        var database = await postgres.CreateDatabaseAsync();
        FakeClusterOptions options = new() { Version = version, InitialWait = TimeSpan.FromSeconds(2) };
        using FakeCluster cluster = new(postgres.Port, options);
        await FakeGossipNodes.PublishAsync(postgres.Server, database, cluster);

        var checkTask = CheckAsync(cluster, database, "--drain", "15");
        await Eventually.TrueAsync(() => checkTask.IsCompleted || cluster.Nodes[0].Metrics.SelectCount > 200);
        await cluster.Nodes[0].StopAsync();
        cluster.Nodes[0].Start();
        var result = await checkTask;
        Assert.True(result.ExitCode == 0, result.Output + result.Error);
        Assert.Contains($"CockroachDB CCL {version}", result.Output, StringComparison.Ordinal);
        Assert.Contains($"shared/{cluster.Nodes[0].Address} is DRAIN", result.Output, StringComparison.Ordinal);
        Assert.Contains(" as expected, 0 not. ", result.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_check_script_reports_every_difference()
    {
        var database = await postgres.CreateDatabaseAsync();
        using FakeCluster cluster = new(postgres.Port);
        await FakeGossipNodes.PublishAsync(postgres.Server, database, cluster);
        cluster.Nodes[1].IsPartitioned = true;
        var result = await CheckAsync(cluster, database);
        Assert.Equal(1, result.ExitCode);
        Assert.Contains($"OTHER  {cluster.Nodes[1].Address} is ready: ", result.Output, StringComparison.Ordinal);
        Assert.Contains("OTHER  all nodes are up: ", result.Output, StringComparison.Ordinal);
        Assert.Contains(" as expected, 2 not. ", result.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_database_that_is_no_CockroachDB_is_rejected()
    {
        var result = await CheckAsync("127.0.0.1", postgres.Port, httpPort: 1, "app");
        Assert.Equal(2, result.ExitCode);
        Assert.Contains(
            $"no CockroachDB server found at 127.0.0.1:{postgres.Port}",
            result.Error,
            StringComparison.Ordinal
        );
    }

    private static Task<ToolResult> CheckAsync(FakeCluster cluster, string database, params string[] arguments) =>
        CheckAsync(cluster.Hosts, cluster.Port, cluster.HttpPort, database, arguments);

    private static async Task<ToolResult> CheckAsync(
        string hosts,
        int port,
        int httpPort,
        string database,
        params string[] arguments
    ) =>
        await Tool.RunAsync(
            s_scriptPath,
            arguments,
            environment: new Dictionary<string, string>
            {
                ["PGHOST"] = hosts,
                ["PGPORT"] = port.ToString(CultureInfo.InvariantCulture),
                ["HTTP_PORT"] = httpPort.ToString(CultureInfo.InvariantCulture),
                ["PGUSER"] = Users.Trust,
                ["PGDATABASE"] = database,
                ["DCP"] = await DcpBinary.GetPathAsync(),
            }
        );
}
