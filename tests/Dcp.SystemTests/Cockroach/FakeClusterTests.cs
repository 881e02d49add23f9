using System.Net;
using System.Text.RegularExpressions;
using Dcp.SystemTests.Cockroach.Fake;
using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.Cockroach;

/// <summary>
/// Tests the fake itself, without dcp: it must behave according to CockroachDB's documentation, in front of a real
/// PostgreSQL.
/// </summary>
public sealed class FakeClusterTests(PostgresFixture postgres)
{
    private static readonly HttpClient s_httpClient = new();

    public static TheoryData<string> Versions { get; } = [.. FakeVersion.AllTags];

    [Theory]
    [MemberData(nameof(Versions))]
    public async Task The_fake_reports_its_version_s_parameters_and_runs_queries_on_PostgreSQL(string version)
    {
        using FakeCluster cluster = new(postgres.Port, new FakeClusterOptions { Version = version });
        await using var connection = await ConnectAsync(cluster, 1);

        var isLikePostgres18 = version.StartsWith("v26.3", StringComparison.Ordinal);
        Assert.Equal(isLikePostgres18 ? "18.0.0" : "13.0.0", connection.PostgresParameters["server_version"]);
        Assert.StartsWith(
            $"CockroachDB CCL {version} (a stand-in",
            connection.PostgresParameters["crdb_version"],
            StringComparison.Ordinal
        );
        Assert.Equal(isLikePostgres18, connection.PostgresParameters.ContainsKey("in_hot_standby"));
        Assert.Equal(isLikePostgres18, connection.PostgresParameters.ContainsKey("search_path"));
        Assert.Equal("42", await connection.ScalarAsync("select 40 + 2"));
        await connection.ExecuteAsync("set search_path = pg_catalog");
        await connection.ExecuteAsync("set timezone = 'Asia/Tokyo'");
        Assert.Equal("Asia/Tokyo", connection.PostgresParameters["TimeZone"]);
        Assert.NotEqual("pg_catalog", connection.PostgresParameters.GetValueOrDefault("search_path"));
    }

    [Theory]
    [MemberData(nameof(Versions))]
    public async Task The_fake_rejects_what_its_version_rejects(string version)
    {
        using FakeCluster cluster = new(postgres.Port, new FakeClusterOptions { Version = version });
        await using var connection = await ConnectAsync(cluster, 1);

        Assert.Equal("0A000", await GetSqlStateAsync("listen news"));
        Assert.Equal("0A000", await GetSqlStateAsync("create temp table t (a int)"));
        Assert.Equal("42704", await GetSqlStateAsync("set work_mem = '4MB'"));
        Assert.Equal("42704", await GetSqlStateAsync("show work_mem"));
        Assert.Null(await GetSqlStateAsync("set app.tenant = 'blue'"));
        Assert.Null(await GetSqlStateAsync("set default_transaction_use_follower_reads = on"));
        var isOldVersion = version is "v22.2.19" or "v24.3.9";
        Assert.Equal(isOldVersion ? "42601" : null, await GetSqlStateAsync("reset all"));
        Assert.Null(await GetSqlStateAsync("reset default_transaction_use_follower_reads"));
        Assert.Null(await GetSqlStateAsync("reset all"));
        Assert.Equal(isOldVersion ? "42704" : null, await GetSqlStateAsync("set allow_unsafe_internals = off"));
        Assert.Equal(
            isOldVersion ? "3F000" : "42501",
            await GetSqlStateAsync("create table crdb_internal.mine (a int)")
        );

        async Task<string?> GetSqlStateAsync(string sql)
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

    [Theory]
    [MemberData(nameof(Versions))]
    public async Task The_fake_s_catalog_views_match_its_version(string version)
    {
        using FakeCluster cluster = new(postgres.Port, new FakeClusterOptions { Version = version });
        await using var connection = await ConnectAsync(cluster, 1);
        await connection.ExecuteAsync("set app.tenant = 'blue'; set allow_prepare_as_opt_plan = on");
        await connection.ExecuteAsync("set default_transaction_quality_of_service = background");
        await connection.ExecuteAsync("prepare \"My Stmt\"(int) as select $1");

        var changedSettings = await connection.ScalarAsync(
            "select string_agg(name, ' ' order by name) from pg_catalog.pg_settings where setting<>reset_val and name not in ('client_encoding', 'datestyle', 'DateStyle')"
        );
        var isOldVersion = version is "v22.2.19" or "v24.3.9";
        Assert.Equal(
            isOldVersion
                ? "default_transaction_quality_of_service idle_in_transaction_session_timeout idle_session_timeout lock_timeout statement_timeout"
                : "default_transaction_quality_of_service initial_retry_backoff_for_read_committed",
            changedSettings
        );
        Assert.Equal(
            "PREPARE My Stmt(int) as select $1",
            await connection.ScalarAsync("select statement from pg_prepared_statements where from_sql")
        );
    }

    [Fact]
    public async Task Cancel_keys_contain_the_node_id_and_any_node_forwards_a_cancel()
    {
        using FakeCluster cluster = new(postgres.Port);
        await using var connection = await ConnectAsync(cluster, 2);
        var key = Assert.Single(cluster.Nodes[1].Sessions).CancelKey;
        Assert.Equal(2, FakeCancelKey.GetNodeId(key));
        Assert.Equal(5000, FakeCancelKey.GetNodeId(FakeCancelKey.Create(5000)));

        var sleepTask = connection.ScalarAsync("select pg_sleep(60)");
        await Eventually.TrueAsync(() =>
            cluster
                .Nodes[1]
                .FormatMetrics()
                .Contains("sql_statements_active{node_id=\"2\"} 1", StringComparison.Ordinal)
        );
        await CancelUntilDoneAsync(cluster, key, sleepTask);

        Assert.Equal("57014", (await Assert.ThrowsAsync<PostgresException>(() => sleepTask)).SqlState);
        Assert.True(cluster.ForwardedCancelCount > 0);
    }

    [Fact]
    public async Task A_drain_goes_through_the_documented_phases()
    {
        FakeClusterOptions options = new()
        {
            InitialWait = TimeSpan.FromSeconds(3),
            ConnectionsTimeout = TimeSpan.FromSeconds(3),
            TransactionsTimeout = TimeSpan.FromSeconds(60),
        };
        using FakeCluster cluster = new(postgres.Port, options);
        var node = cluster.Nodes[0];
        await using var idleClient = await ConnectAsync(cluster, 1);
        await using var busyClient = await ConnectAsync(cluster, 1);
        await busyClient.ExecuteAsync("begin");
        Assert.Equal(HttpStatusCode.OK, await GetHttpStatusAsync(cluster, node, "/health?ready=1"));

        node.IsPartitioned = true;
        Assert.Contains("node is not healthy", await GetReadinessAsync(cluster, node), StringComparison.Ordinal);
        node.IsPartitioned = false;

        var stopTask = node.StopAsync();
        Assert.Contains("node is shutting down", await GetReadinessAsync(cluster, node), StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, await GetHttpStatusAsync(cluster, node, "/health?ready=1"));
        Assert.Equal(HttpStatusCode.OK, await GetHttpStatusAsync(cluster, node, "/health"));
        await WaitForPhaseAsync(node, FakeNodePhase.Rejecting);
        var error = await Assert.ThrowsAsync<PostgresException>(() => ConnectAsync(cluster, 1));
        Assert.Equal("57P01", error.SqlState);
        await WaitForPhaseAsync(node, FakeNodePhase.Closing);
        await Eventually.TrueAsync(() => node.ConnectionCount <= 1);
        Assert.Equal(
            "57P01",
            (await Assert.ThrowsAsync<PostgresException>(() => idleClient.ScalarAsync("select 1"))).SqlState
        );

        Assert.Equal("1", await busyClient.ScalarAsync("select 1"));
        await busyClient.ExecuteAsync("commit");
        await stopTask;
        Assert.Equal(FakeNodePhase.Down, node.Phase);
        await Assert.ThrowsAnyAsync<HttpRequestException>(() => GetHttpStatusAsync(cluster, node, "/health"));
        node.Start();
        await (await ConnectAsync(cluster, 1)).DisposeAsync();
    }

    [Fact]
    public async Task An_idle_session_is_closed_without_a_reset()
    {
        using FakeCluster cluster = new(postgres.Port);
        var node = cluster.Nodes[0];

        // A race would reset only some connections.
        for (var i = 0; i < 50; i++)
        {
            await using var client = await ConnectAsync(cluster, 1);
            Assert.True(await Assert.Single(node.Sessions).CloseIfIdleAsync());
            await Eventually.TrueAsync(() => node.ConnectionCount == 0);

            var error = await Assert.ThrowsAsync<PostgresException>(() => client.ScalarAsync("select 1"));
            Assert.Equal("57P01", error.SqlState);
        }
    }

    [Theory]
    [InlineData("v25.2.1", "2000000")]
    [InlineData("v26.1.0", "2000000000")]
    public async Task Metrics_have_the_units_of_the_version(string version, string expectedDuration)
    {
        using FakeCluster cluster = new(postgres.Port, new FakeClusterOptions { Version = version });
        var node = cluster.Nodes[2];
        node.Metrics.SlotsExhaustedTime = TimeSpan.FromSeconds(2);
        await using var connection = await ConnectAsync(cluster, 3);
        await connection.ExecuteAsync("select 1");
        var page = await s_httpClient.GetStringAsync(
            new Uri($"http://{node.Address}:{cluster.HttpPort}/_status/vars"),
            TestContext.Current.CancellationToken
        );

        Assert.Contains(
            $"admission_granter_slots_exhausted_duration_kv{{node_id=\"3\"}} {expectedDuration}\n",
            page,
            StringComparison.Ordinal
        );
        Assert.Contains("sql_conns{node_id=\"3\"} 1\n", page, StringComparison.Ordinal);
        Assert.Contains("sql_select_count{node_id=\"3\"} 1\n", page, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_injected_40001_error_aborts_the_transaction()
    {
        using FakeCluster cluster = new(postgres.Port);
        await using var connection = await ConnectAsync(cluster, 1);
        await connection.ExecuteAsync("begin");
        cluster.RetryErrorRate = 1;
        var error = await Assert.ThrowsAsync<PostgresException>(() => connection.ScalarAsync("select 1"));
        Assert.Equal("40001", error.SqlState);
        Assert.StartsWith("restart transaction", error.MessageText, StringComparison.Ordinal);
        cluster.RetryErrorRate = 0;
        Assert.Equal(
            "25P02",
            (await Assert.ThrowsAsync<PostgresException>(() => connection.ScalarAsync("select 1"))).SqlState
        );
        await connection.ExecuteAsync("rollback");
        Assert.Equal("1", await connection.ScalarAsync("select 1"));
        Assert.Matches(new Regex("txn_restarts_serializable\\S+ 1\n"), cluster.Nodes[0].FormatMetrics());
    }

    [Fact]
    public async Task The_cluster_option_selects_the_tenant_s_database()
    {
        string firstDatabase = await postgres.CreateDatabaseAsync(),
            secondDatabase = await postgres.CreateDatabaseAsync();
        FakeClusterOptions options = new()
        {
            Tenants = new Dictionary<string, string>
            {
                ["tenant-one"] = firstDatabase,
                ["tenant-two"] = secondDatabase,
            },
        };
        using FakeCluster cluster = new(postgres.Port, options);

        Assert.Equal(firstDatabase, await GetDatabaseAsync("--cluster=tenant-one"));
        Assert.Equal(secondDatabase, await GetDatabaseAsync("-ccluster=tenant-two -c statement_timeout=1000"));
        Assert.Equal(
            "08004",
            (await Assert.ThrowsAsync<PostgresException>(() => GetDatabaseAsync("--cluster=tenant-three"))).SqlState
        );
        Assert.Equal("08004", (await Assert.ThrowsAsync<PostgresException>(() => GetDatabaseAsync(null))).SqlState);

        async Task<string?> GetDatabaseAsync(string? startupOptions)
        {
            await using var connection = await ConnectAsync(cluster, 1, startupOptions);
            return await connection.ScalarAsync("select current_database()");
        }
    }

    private static async Task<NpgsqlConnection> ConnectAsync(FakeCluster cluster, int nodeId, string? options = null)
    {
        NpgsqlConnectionStringBuilder connectionString = new(
            Connections.GetConnectionString(cluster.Port, "app", Users.Trust)
        )
        {
            Host = cluster.Nodes[nodeId - 1].Address.ToString(),
            Options = options,
        };
        var source = new NpgsqlSlimDataSourceBuilder(connectionString.ConnectionString)
            .ConfigureTypeLoading(types => types.EnableTypeLoading(false))
            .Build();
        return await source.OpenConnectionAsync(TestContext.Current.CancellationToken);
    }

    private static async Task<HttpStatusCode> GetHttpStatusAsync(FakeCluster cluster, FakeNode node, string path)
    {
        using var response = await s_httpClient.GetAsync(
            new Uri($"http://{node.Address}:{cluster.HttpPort}{path}"),
            TestContext.Current.CancellationToken
        );
        return response.StatusCode;
    }

    private static async Task<string> GetReadinessAsync(FakeCluster cluster, FakeNode node)
    {
        using var response = await s_httpClient.GetAsync(
            new Uri($"http://{node.Address}:{cluster.HttpPort}/health?ready=1"),
            TestContext.Current.CancellationToken
        );
        return await response.Content.ReadAsStringAsync(TestContext.Current.CancellationToken);
    }

    private static Task WaitForPhaseAsync(FakeNode node, FakeNodePhase phase) =>
        Eventually.TrueAsync(() => node.Phase >= phase);

    /// <summary>
    /// Cancels another node's query through the first node. Repeats until the query ends, because a cancel may arrive
    /// before the query.
    /// </summary>
    private static Task CancelUntilDoneAsync(FakeCluster cluster, ulong key, Task query) =>
        Eventually.TrueAsync(async () =>
        {
            if (!query.IsCompleted)
                await cluster.CancelAsync(cluster.Nodes[0], key);
            return query.IsCompleted;
        });
}
