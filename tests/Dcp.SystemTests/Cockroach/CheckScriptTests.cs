using System.Globalization;
using Dcp.SystemTests.Cockroach.StandIn;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Cockroach;

/// <summary>
/// <c>bench/cockroachdb-check</c>, for people with a real cluster: here with the stand-in, which is not CockroachDB.
/// </summary>
[Trait("Category", "Tools")]
public sealed class CheckScriptTests(PostgresFixture postgres)
{
    private static readonly string s_script = Path.Combine(DcpBinary.Root, "bench", "cockroachdb-check");

    [Theory]
    [InlineData("v22.2.19")]
    [InlineData("v26.3.0")]
    public async Task A_cluster_that_behaves_as_dcp_expects_passes(string version)
    {
        var database = await postgres.CreateDatabaseAsync();
        StandInOptions options = new() { Version = version, InitialWait = TimeSpan.FromSeconds(2) };
        using StandInCluster cluster = new(postgres.Port, options);
        await StandInRegistry.PublishAsync(postgres.Server, database, cluster);

        var check = CheckAsync(cluster, database, "--drain", "15");
        await Progress.UntilAsync(() => check.IsCompleted || cluster.Nodes[0].Metrics.Selects > 200);
        await cluster.Nodes[0].StopAsync();
        cluster.Nodes[0].Start();
        var said = await check;
        Assert.True(said.ExitCode == 0, said.Output + said.Error);
        Assert.Contains($"CockroachDB CCL {version}", said.Output, StringComparison.Ordinal);
        Assert.Contains($"shared/{cluster.Nodes[0].Address} is DRAIN", said.Output, StringComparison.Ordinal);
        Assert.Contains(" as expected, 0 not. ", said.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_check_script_reports_every_difference()
    {
        var database = await postgres.CreateDatabaseAsync();
        using StandInCluster cluster = new(postgres.Port);
        await StandInRegistry.PublishAsync(postgres.Server, database, cluster);
        cluster.Nodes[1].IsCutOff = true;
        var said = await CheckAsync(cluster, database);
        Assert.Equal(1, said.ExitCode);
        Assert.Contains($"OTHER  {cluster.Nodes[1].Address} is ready: ", said.Output, StringComparison.Ordinal);
        Assert.Contains("OTHER  all nodes are up: ", said.Output, StringComparison.Ordinal);
        Assert.Contains(" as expected, 2 not. ", said.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_database_that_is_no_CockroachDB_is_refused()
    {
        var said = await CheckAsync("127.0.0.1", postgres.Port, httpPort: 1, "app");
        Assert.Equal(2, said.ExitCode);
        Assert.Contains(
            $"no CockroachDB server found at 127.0.0.1:{postgres.Port}",
            said.Error,
            StringComparison.Ordinal
        );
    }

    private static Task<ToolResult> CheckAsync(StandInCluster cluster, string database, params string[] arguments) =>
        CheckAsync(cluster.Hosts, cluster.Port, cluster.HttpPort, database, arguments);

    private static async Task<ToolResult> CheckAsync(
        string hosts,
        int port,
        int httpPort,
        string database,
        params string[] arguments
    ) =>
        await Tool.RunAsync(
            s_script,
            arguments,
            environment: new Dictionary<string, string>
            {
                ["PGHOST"] = hosts,
                ["PGPORT"] = port.ToString(CultureInfo.InvariantCulture),
                ["HTTP_PORT"] = httpPort.ToString(CultureInfo.InvariantCulture),
                ["PGUSER"] = Users.Trust,
                ["PGDATABASE"] = database,
                ["DCP"] = await DcpBinary.PathAsync(),
            }
        );
}
