using Dcp.SystemTests.Cockroach.Fake;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Cockroach;

/// <summary>A SQL proxy rejects any login whose options do not name a cluster, so checks must send them too.</summary>
public sealed class ClusterOptionTests(PostgresFixture postgres)
{
    [Theory]
    [InlineData("pgsql")]
    [InlineData("query")]
    public async Task Health_checks_send_the_options_of_their_own_entry(string check)
    {
        using var cluster = CreateCluster();
        var config = CreateConfig(cluster, "acme", $"check={check}");
        config.Databases["gone"] = config.Databases["app"].Replace("=acme", "=gone", StringComparison.Ordinal);
        await using var pooler = await DcpProcess.StartAsync(config);

        await pooler.WaitForConsoleAsync("SHOW TARGETS", output =>
            HasRow(output, "app", "L7OK") && HasRow(output, "gone", "cluster gone not found")
        );

        await using var client = await pooler.ConnectAsync("app", Users.Trust);
        Assert.Equal("1", await client.ScalarAsync("select 1"));

        static bool HasRow(string output, string database, string text) =>
            output
                .Split('\n')
                .Any(row =>
                    row.StartsWith($"{database}|", StringComparison.Ordinal)
                    && row.Contains(text, StringComparison.Ordinal)
                );
    }

    [Fact]
    public async Task Check_ask_sends_the_options()
    {
        using var cluster = CreateCluster();

        (await CheckRun.RunAsync(CreateConfig(cluster, "acme", "check=pgsql"))).EnsureSuccess();
        var result = await CheckRun.RunAsync(CreateConfig(cluster, "gone", "check=pgsql"));

        Assert.Equal(1, result.ExitCode);
        Assert.Contains("cluster gone not found", result.Error, StringComparison.Ordinal);
    }

    private FakeCluster CreateCluster() =>
        new(
            postgres.Port,
            new FakeClusterOptions
            {
                NodeCount = 1,
                Tenants = new Dictionary<string, string> { ["acme"] = "app" },
            }
        );

    private PoolerConfig CreateConfig(FakeCluster cluster, string clusterName, string keys)
    {
        var config = PoolerConfig.For(postgres.Server);
        config.Databases.Clear();
        config.Databases["app"] =
            $"host={cluster.Hosts} port={cluster.Port} dbname=app flavor=cockroachdb user={Users.Trust} "
            + $"options='--cluster={clusterName}' {keys}";
        return config;
    }
}
