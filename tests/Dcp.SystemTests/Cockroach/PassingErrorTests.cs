using Dcp.SystemTests.Cockroach.Fake;
using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.Cockroach;

/// <summary>Errors of one node or one moment, with the fake (which is not CockroachDB).</summary>
public sealed class PassingErrorTests(PostgresFixture postgres)
{
    [Theory]
    [InlineData("XXUUU", false)]
    [InlineData("28000", false)]
    [InlineData("XXC02", false)]
    [InlineData("XXUUU", true)]
    [InlineData("28000", true)]
    public async Task A_node_that_cannot_look_up_users_fails_no_client(string sqlState, bool isPassthrough)
    {
        using FakeCluster cluster = new(postgres.Port);
        (cluster.Nodes[0].LoginError, cluster.Nodes[1].LoginError) = (sqlState, sqlState);
        await using var pooler = await StartAsync(cluster, isPassthrough);

        await using var first = await pooler.ConnectAsync(user: Users.Scram);
        await using var second = await pooler.ConnectAsync(user: Users.Scram);
        await first.ExecuteAsync("begin; select 1");

        Assert.Equal("2", await second.ScalarAsync("select 2"));
        Assert.InRange(cluster.Nodes[0].LoginCount + cluster.Nodes[1].LoginCount, 2, int.MaxValue);
    }

    [Theory]
    [InlineData("28P01", "cockroachdb", 1)]
    [InlineData("3D000", "cockroachdb", 1)]
    [InlineData("XXUUU", "cockroachdb", 3)]
    [InlineData("XXUUU", "postgresql", 1)]
    public async Task An_error_of_all_nodes_reaches_the_client(string sqlState, string flavor, int attempts)
    {
        using FakeCluster cluster = new(postgres.Port);
        foreach (var node in cluster.Nodes)
            node.LoginError = sqlState;
        await using var pooler = await StartAsync(cluster, flavor: flavor);

        var error = await Assert.ThrowsAsync<PostgresException>(() => pooler.ConnectAsync());

        Assert.Equal((sqlState, attempts), (error.SqlState, cluster.Nodes.Sum(node => node.LoginCount)));
    }

    [Fact]
    public async Task A_wrong_password_costs_one_attempt_with_pass_through()
    {
        using FakeCluster cluster = new(postgres.Port);
        await using var pooler = await StartAsync(cluster, isPassthrough: true);

        var psql = await Tool.PsqlAsync(pooler.Conninfo(user: Users.Scram), "select 1", password: "wrong");

        Assert.Contains("authentication failed", psql.Error, StringComparison.Ordinal);
        Assert.Equal(1, cluster.Nodes.Sum(node => node.LoginCount));
    }

    [Fact]
    public async Task A_dead_node_does_not_hide_the_error_of_the_others()
    {
        using FakeCluster cluster = new(postgres.Port);
        (cluster.Nodes[0].LoginError, cluster.Nodes[1].LoginError) = ("28000", "28000");
        cluster.Nodes[2].Kill();
        await using var pooler = await StartAsync(cluster);

        Assert.Equal("28000", (await Assert.ThrowsAsync<PostgresException>(() => pooler.ConnectAsync())).SqlState);
    }

    [Fact]
    public async Task A_throttled_state_query_pins_its_client_only_until_the_refusals_end()
    {
        using FakeCluster cluster = new(postgres.Port, new() { NodeCount = 1 });
        await using var pooler = await StartAsync(cluster, poolSize: 1);
        await using var first = await pooler.ConnectAsync();
        var refusals = 0;
        cluster.Throttles = sql =>
            sql.Contains("current_setting", StringComparison.Ordinal) && Interlocked.Increment(ref refusals) > 0;

        await first.ExecuteAsync("set lock_timeout = '5s'");

        // The next request waits for the state query.
        await first.ExecuteAsync("select 1");
        Assert.NotEqual(0, Volatile.Read(ref refusals));
        cluster.Throttles = _ => false;

        await using var second = await pooler.ConnectAsync();
        Assert.Equal("0", await second.ScalarAsync("show lock_timeout"));
        Assert.Equal("5s", await first.ScalarAsync("show lock_timeout"));
        Assert.DoesNotContain("rejected dcp's", await pooler.StopAndReadLogAsync(), StringComparison.Ordinal);
    }

    private async Task<PoolerProcess> StartAsync(
        FakeCluster cluster,
        bool isPassthrough = false,
        string flavor = "cockroachdb",
        int poolSize = 2
    )
    {
        var config = PoolerConfig.For(
            postgres.Server,
            ("pool_mode", "transaction"),
            ("auth_type", isPassthrough ? "passthrough" : "trust"),
            ("auth_passthrough_require_tls", 0),
            ("server_tls_sslmode", "disable")
        );
        if (isPassthrough)
            config.Userlist.Remove(Users.Scram);
        config.Databases["app"] =
            $"host={cluster.Hosts} port={cluster.Port} flavor={flavor} check=off dbname={await postgres.CreateDatabaseAsync()} pool_size={poolSize}";
        return await DcpProcess.StartAsync(config);
    }
}
