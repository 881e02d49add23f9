using Dcp.SystemTests.Cockroach.Fake;
using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.Cockroach;

/// <summary>
/// Tests the fake itself, without dcp: its sessions and transactions must differ from PostgreSQL's where
/// CockroachDB's documentation says so.
/// </summary>
public sealed class FakeTransactionsTests(PostgresFixture postgres)
{
    private const string OldVersion = "v24.3.9";
    private const string NewVersion = "v26.3.0";

    /// <param name="requests">Separated by <c>|</c>. They may fail.</param>
    [Theory]
    [InlineData("begin|set timezone = 'Asia/Tokyo'|rollback", "Asia/Tokyo")]
    [InlineData("begin|set timezone = 'Asia/Tokyo'|select 1 / 0|commit", "Asia/Tokyo")]
    [InlineData("begin|savepoint here|set timezone = 'Asia/Tokyo'|rollback to here", "Asia/Tokyo")]
    [InlineData("set timezone = 'Asia/Tokyo'; select 1 / 0; set timezone = 'Europe/Oslo'", "Asia/Tokyo")]
    [InlineData("set timezone = 'Asia/Tokyo'|begin|reset timezone|rollback", "Europe/Paris")]
    [InlineData("set timezone = 'Asia/Tokyo'|begin|reset all|rollback", "Europe/Paris")]
    [InlineData("begin|select set_config('timezone', 'Asia/Tokyo', false)|rollback", "Asia/Tokyo")]
    [InlineData("begin|set local timezone = 'Asia/Tokyo'|rollback", "Europe/Paris")]
    [InlineData("begin|select 1 / 0|set timezone = 'Asia/Tokyo'|rollback", "Europe/Paris")]
    public async Task SET_and_RESET_are_never_rolled_back(string requests, string expectedZone)
    {
        using var cluster = CreateCluster(NewVersion);

        // Npgsql sends a batch in the extended protocol.
        await using var connection = await ConnectAsync(cluster, "app");
        foreach (var sql in requests.Split('|'))
            await GetSqlStateAsync(connection, sql);

        Assert.Equal(expectedZone, connection.PostgresParameters["TimeZone"]);
        Assert.Equal(expectedZone, await connection.ScalarAsync("show timezone"));
        string[] simpleQueries = [.. requests.Split('|'), "show timezone"];
        Assert.EndsWith($"{expectedZone}\n", await PsqlAsync(cluster, "app", simpleQueries), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(OldVersion, "0")]
    [InlineData(NewVersion, "1")]
    public async Task A_schema_change_commits_the_block_since_version_25_1(string version, string expectedCount)
    {
        using var cluster = CreateCluster(version);
        var database = await postgres.CreateDatabaseAsync();
        await using var connection = await ConnectAsync(cluster, database);
        await connection.ExecuteAsync("create table log(n int)");
        foreach (var sql in (string[])["begin", "insert into log values (1)", "create table one()", "rollback"])
            await connection.ExecuteAsync(sql);

        Assert.Equal(expectedCount, await connection.ScalarAsync("select count(*) from log where n = 1"));
        Assert.Equal(
            $"BEGIN\nINSERT 0 1\nCREATE TABLE\nROLLBACK\n{expectedCount}\n",
            await PsqlAsync(
                cluster,
                database,
                "begin; insert into log values (2); create table two()",
                "rollback",
                "select count(*) from log where n = 2"
            )
        );
    }

    [Theory]
    [InlineData(OldVersion, "")]
    [InlineData(NewVersion, "COMMIT\n")]
    public async Task COMMIT_outside_a_block_fails_before_25_1(string version, string expectedOutput)
    {
        using var cluster = CreateCluster(version);
        Assert.Equal(expectedOutput, await PsqlAsync(cluster, "app", "commit"));
    }

    [Fact]
    public async Task SET_LOCAL_does_nothing_outside_a_block()
    {
        const string SetLocalSql = "set local statement_timeout = '7s'; show statement_timeout";
        using var cluster = CreateCluster(NewVersion);
        Assert.Equal("SET\n0\n", await PsqlAsync(cluster, "app", SetLocalSql));
        Assert.Equal("BEGIN\nSET\n7s\n", await PsqlAsync(cluster, "app", $"begin; {SetLocalSql}"));
    }

    [Fact]
    public async Task Only_SET_changes_tracing()
    {
        using var cluster = CreateCluster(NewVersion);
        await using var connection = await ConnectAsync(cluster, "app");
        await connection.ExecuteAsync("set tracing = on");
        Assert.Equal("55P02", await GetSqlStateAsync(connection, "reset tracing"));
        Assert.Equal("55P02", await GetSqlStateAsync(connection, "select set_config('tracing', 'off', false)"));
        await connection.ExecuteAsync("reset all");
        await connection.ExecuteAsync("discard all");
        Assert.Equal("on", await connection.ScalarAsync("show tracing"));
        await connection.ExecuteAsync("set tracing = off");
        Assert.Equal("off", await connection.ScalarAsync("show tracing"));
    }

    [Theory]
    [InlineData(OldVersion, Users.Admin)]
    [InlineData(NewVersion, Users.Trust)]
    public async Task RESET_ALL_resets_the_role_in_old_versions(string version, string expectedRole)
    {
        using var cluster = CreateCluster(version);
        await using var connection = await ConnectAsync(cluster, "app");
        await connection.ExecuteAsync($"set role {Users.Trust}");
        await connection.ExecuteAsync("reset all");
        Assert.Equal(expectedRole, await connection.ScalarAsync("select current_user::text"));
    }

    private FakeCluster CreateCluster(string version) =>
        new(postgres.Port, new FakeClusterOptions { NodeCount = 1, Version = version });

    private static async Task<NpgsqlConnection> ConnectAsync(FakeCluster cluster, string database)
    {
        var source = new NpgsqlSlimDataSourceBuilder(
            $"Host={cluster.Hosts};Port={cluster.Port};Database={database};Username={Users.Admin};Pooling=false;Timezone=Europe/Paris"
        )
            .ConfigureTypeLoading(types => types.EnableTypeLoading(false))
            .Build();
        return await source.OpenConnectionAsync(TestContext.Current.CancellationToken);
    }

    /// <summary>Sends simple queries, and returns their tags and rows.</summary>
    private static async Task<string> PsqlAsync(FakeCluster cluster, string database, params string[] queries)
    {
        var conninfo =
            $"host={cluster.Hosts} port={cluster.Port} dbname={database} user={Users.Admin} options=-ctimezone=Europe/Paris";
        return (await Tool.RunAsync("psql", ["-XAt", conninfo, .. queries.Select(sql => $"--command={sql}")])).Output;
    }

    private static async Task<string?> GetSqlStateAsync(NpgsqlConnection connection, string sql)
    {
        try
        {
            await connection.ExecuteAsync(sql);
            return null;
        }
        catch (PostgresException error)
        {
            return error.SqlState;
        }
    }
}
