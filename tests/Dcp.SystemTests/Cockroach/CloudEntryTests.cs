using Dcp.SystemTests.Cockroach.Fake;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Cockroach;

/// <summary>CockroachDB Cloud has one address, no HTTP port, and no user with the name of dcp's checks.</summary>
public sealed class CloudEntryTests(PostgresFixture postgres)
{
    private const string PrintedAddress = "host=my-cluster.example port=26257";

    [Fact]
    public async Task The_manual_s_entry_serves_clients_and_gets_no_warning()
    {
        var printed = File.ReadLines(Path.Combine(DcpBinary.Root, "docs", "cockroachdb.md"))
            .Single(line => line.Contains(PrintedAddress, StringComparison.Ordinal));
        using FakeCluster cluster = new(postgres.Port, new FakeClusterOptions { NodeCount = 1 });
        var config = CreateConfig(cluster, printed.Split(PrintedAddress)[1]);

        var check = (await CheckRun.RunAsync(config)).EnsureSuccess();
        await using var pooler = await DcpProcess.StartAsync(config);
        await using var client = await pooler.ConnectAsync("app", Users.Trust);

        Assert.Equal("1", await client.ScalarAsync("select 1"));
        Assert.DoesNotContain("check=", check.Output + check.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", true, true)]
    [InlineData("check_user=missing", false, true)]
    [InlineData($"check_user={Users.Scram}", false, false)]
    [InlineData($"user={Users.Trust}", false, false)]
    public async Task Check_warns_about_a_health_check_with_an_unknown_user(string keys, bool lacksUser, bool fails)
    {
        using FakeCluster cluster = new(postgres.Port, new FakeClusterOptions { NodeCount = 1 });

        var result = await CheckRun.RunAsync(
            CreateConfig(cluster, $"flavor=cockroachdb check=pgsql check_timeout=30s {keys}")
        );

        var text = result.EnsureSuccess().Output + result.Error;
        Assert.Equal(lacksUser, text.Contains("check=pgsql without check_user", StringComparison.Ordinal));
        Assert.Equal(fails, text.Contains("no host passes its health check", StringComparison.Ordinal));
        Assert.Equal(fails, text.Contains("password authentication failed for user", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Check_is_content_if_one_host_passes()
    {
        using FakeCluster cluster = new(postgres.Port, new FakeClusterOptions { NodeCount = 2 });
        var config = PoolerConfig.For(postgres.Server);
        config.Databases.Clear();
        config.Databases["app"] = cluster.EntryOptions;

        cluster.Nodes[0].IsPartitioned = true;
        var onePasses = (await CheckRun.RunAsync(config)).EnsureSuccess();
        cluster.Nodes[1].IsPartitioned = true;
        var nonePasses = (await CheckRun.RunAsync(config)).EnsureSuccess();

        Assert.DoesNotContain("no host passes", onePasses.Output + onePasses.Error, StringComparison.Ordinal);
        Assert.Contains("no host passes", nonePasses.Output + nonePasses.Error, StringComparison.Ordinal);
    }

    private PoolerConfig CreateConfig(FakeCluster cluster, string keys)
    {
        var config = PoolerConfig.For(postgres.Server);
        config.Databases.Clear();
        config.Databases["app"] = $"host={cluster.Hosts} port={cluster.Port} {keys}";
        return config;
    }
}
