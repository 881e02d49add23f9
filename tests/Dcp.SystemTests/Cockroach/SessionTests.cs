using Dcp.SystemTests.Cockroach.Fake;
using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.Cockroach;

/// <summary>
/// Cancel requests, resets and virtual clusters, with the fake for CockroachDB (which is not CockroachDB).
/// </summary>
public sealed class SessionTests(PostgresFixture postgres)
{
    public static TheoryData<string> Versions { get; } = [.. FakeVersion.AllTags];

    [Fact]
    public async Task A_cancel_for_a_draining_node_is_sent_through_another_node()
    {
        FakeClusterOptions options = new()
        {
            InitialWait = TimeSpan.Zero,
            ConnectionsTimeout = TimeSpan.FromSeconds(60),
            TransactionsTimeout = TimeSpan.FromSeconds(5),
        };
        using FakeCluster cluster = new(postgres.Port, options);
        await using var pooler = await DcpProcess.StartAsync(CreateConfig(cluster, "inter=300ms"));
        await using var connection = await pooler.ConnectAsync();
        await connection.ExecuteAsync("begin");
        await using NpgsqlCommand sleepCommand = new("select pg_sleep(60) as goes_by_another", connection);
        var sleepTask = sleepCommand.ExecuteNonQueryAsync(TestContext.Current.CancellationToken);
        var node = await FindActiveNodeAsync(cluster);
        await using var direct = await postgres.ConnectAsync();
        await direct.WaitUntilSleepingAsync("app", "goes_by_another");
        _ = node.StopAsync();
        await pooler.WaitForLogAsync($"server app/{node.Address} is DRAIN");
        sleepCommand.Cancel();

        var error = await Assert.ThrowsAnyAsync<OperationCanceledException>(() => sleepTask);
        Assert.Equal("57014", Assert.IsType<PostgresException>(error.InnerException).SqlState);
        Assert.True(cluster.ForwardedCancelCount > 0);
        await connection.ExecuteAsync("rollback");
        Assert.Equal("1", await connection.ScalarAsync("select 1"));
    }

    [Fact]
    public async Task A_server_that_was_cancelled_is_not_reused()
    {
        using FakeCluster cluster = new(postgres.Port, new FakeClusterOptions { NodeCount = 1 });
        await using var pooler = await DcpProcess.StartAsync(CreateConfig(cluster, ""));
        await using var connection = await pooler.ConnectAsync();
        await using NpgsqlCommand sleepCommand = new("select pg_sleep(60) as given_to_nobody", connection);
        var sleepTask = sleepCommand.ExecuteNonQueryAsync(TestContext.Current.CancellationToken);
        await using var direct = await postgres.ConnectAsync();
        await direct.WaitUntilSleepingAsync("app", "given_to_nobody");
        sleepCommand.Cancel();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => sleepTask);
        await pooler.WaitForLogAsync("closing because: canceled: the request may still take effect");
        Assert.Equal("1", await connection.ScalarAsync("select 1"));
    }

    [Theory]
    [MemberData(nameof(Versions))]
    public async Task A_session_is_reset_without_DISCARD_ALL(string version)
    {
        FakeClusterOptions options = new()
        {
            NodeCount = 1,
            FailsDiscardAll = true,
            Version = version,
        };
        using FakeCluster cluster = new(postgres.Port, options);
        var config = CreateConfig(cluster, "pool_mode=session pool_size=1");
        await using var pooler = await DcpProcess.StartAsync(config);
        string? pid;
        await using (var firstClient = await pooler.ConnectAsync())
        {
            await firstClient.ExecuteAsync("set statement_timeout = '77s'");
            await firstClient.ExecuteAsync("set search_path = pg_catalog");
            await firstClient.ExecuteAsync("prepare mine as select 1");
            await firstClient.ExecuteAsync("set app.tenant = 'blue'");
            await firstClient.ExecuteAsync("set allow_prepare_as_opt_plan = on");
            await firstClient.ExecuteAsync("set default_transaction_use_follower_reads = on");
            pid = await firstClient.ScalarAsync("select pg_backend_pid()");
        }

        await using var secondClient = await pooler.ConnectAsync();
        Assert.Equal(pid, await secondClient.ScalarAsync("select pg_backend_pid()"));
        Assert.Equal("0", await secondClient.ScalarAsync("show statement_timeout"));
        Assert.Equal("\"$user\", public", await secondClient.ScalarAsync("show search_path"));
        Assert.Equal(
            "0",
            await secondClient.ScalarAsync("select count(*) from pg_prepared_statements where name = 'mine'")
        );
        Assert.Equal("", await secondClient.ScalarAsync("select coalesce(current_setting('app.tenant', true), '')"));
        Assert.Equal("off", await secondClient.ScalarAsync("show allow_prepare_as_opt_plan"));
        Assert.Equal("off", await secondClient.ScalarAsync("show default_transaction_use_follower_reads"));
    }

    [Theory]
    [MemberData(nameof(Versions))]
    public async Task Session_state_follows_its_client_from_node_to_node(string version)
    {
        using FakeCluster cluster = new(postgres.Port, new FakeClusterOptions { Version = version });
        var config = CreateConfig(cluster, "pool_size=3 min_pool_size=3 transaction_state=follow");
        config.Settings["server_round_robin"] = "1";
        await using var pooler = await DcpProcess.StartAsync(config);
        await using var connection = await pooler.ConnectAsync();
        await connection.ExecuteAsync("set statement_timeout = '77s'");
        await connection.ExecuteAsync("prepare mine as select 40 + 2");
        await connection.ExecuteAsync("prepare \"My Stmt\" as select 40 + 3");
        await connection.ExecuteAsync("set search_path = pg_catalog");
        await connection.ExecuteAsync("set app.tenant = 'blue'");
        await connection.ExecuteAsync("set default_transaction_quality_of_service = background");
        await Eventually.TrueAsync(() => cluster.Nodes.All(node => node.ConnectionCount > 0));
        HashSet<string?> backendPids = [];
        for (var i = 0; i < 6 || (i < 600 && backendPids.Count < 3); i++)
        {
            await connection.ExecuteAsync("begin");
            backendPids.Add(await connection.ScalarAsync("select pg_backend_pid()"));
            Assert.Equal("77s", await connection.ScalarAsync("show statement_timeout"));
            Assert.Equal("42", await connection.ScalarAsync("execute mine"));
            Assert.Equal("43", await connection.ScalarAsync("execute \"My Stmt\""));
            Assert.Equal("pg_catalog", await connection.ScalarAsync("show search_path"));
            Assert.Equal("blue", await connection.ScalarAsync("show app.tenant"));
            Assert.Equal("background", await connection.ScalarAsync("show default_transaction_quality_of_service"));
            await connection.ExecuteAsync("commit");
        }

        Assert.Equal(3, backendPids.Count);
    }

    /// <summary>The client shares servers, but its settings keep it on one of them (transaction_state=pin).</summary>
    [Fact]
    public async Task A_client_that_is_pinned_moves_with_its_session()
    {
        FakeClusterOptions options = new() { NodeCount = 2, InitialWait = TimeSpan.FromSeconds(2) };
        using FakeCluster cluster = new(postgres.Port, options);
        await using var pooler = await DcpProcess.StartAsync(
            CreateConfig(cluster, "transaction_state=pin inter=300ms")
        );
        await using var connection = await pooler.ConnectAsync();
        await using NpgsqlCommand preparedCommand = new("select 40 + $1", connection);
        preparedCommand.Parameters.Add(new NpgsqlParameter<int> { TypedValue = 2 });
        await preparedCommand.PrepareAsync(TestContext.Current.CancellationToken);
        await connection.ExecuteAsync("set statement_timeout = '77s'");
        await connection.ExecuteAsync("prepare mine as select 43");
        for (var round = 0; round < 2; round++)
        {
            var node = await FindConnectedNodeAsync(cluster);
            await node.StopAsync(pooler.WaitForLogAsync($"server app/{node.Address} is DRAIN"));
            Assert.Equal("77s", await connection.ScalarAsync("show statement_timeout"));
            Assert.Equal("43", await connection.ScalarAsync("execute mine"));
            Assert.Equal(42, await preparedCommand.ExecuteScalarAsync(TestContext.Current.CancellationToken));
            node.Start();
            await pooler.WaitForLogAsync($"server app/{node.Address} is READY");
        }

        await pooler.WaitForLogAsync("migrating the client's session");
    }

    [Theory]
    [InlineData("pool_mode=session")]
    [InlineData("transaction_state=pin")]
    public async Task A_migrated_session_s_statements_are_prepared_under_its_own_search_path(string entryOptions)
    {
        using FakeCluster cluster = new(postgres.Port, new FakeClusterOptions { NodeCount = 1, Version = "v26.3.0" });
        await using var pooler = await DcpProcess.StartAsync(CreateConfig(cluster, entryOptions));
        await using var connection = await pooler.ConnectAsync();
        await connection.ExecuteAsync("set search_path = \"it's\", information_schema");
        await connection.ExecuteAsync("prepare mine as select 43 from schemata limit 1");

        await pooler.ConsoleAsync("RECONNECT");
        await pooler.WaitForLogAsync("migrating the client's session");

        Assert.Equal("43", await connection.ScalarAsync("execute mine"));
    }

    /// <summary>CockroachDB cannot migrate a session that has created a temporary table.</summary>
    [Fact]
    public async Task A_session_that_cannot_move_stays_until_its_node_ends_it()
    {
        FakeClusterOptions options = new() { NodeCount = 2, InitialWait = TimeSpan.Zero };
        using FakeCluster cluster = new(postgres.Port, options);
        await using var pooler = await DcpProcess.StartAsync(CreateConfig(cluster, "pool_mode=session inter=300ms"));
        await using var connection = await pooler.ConnectAsync();
        await connection.ExecuteAsync("set experimental_enable_temp_tables = on");
        await connection.ExecuteAsync("create temp table mine (a int)");
        var node = cluster.Nodes.First(node => node.ConnectionCount > 0);
        TaskCompletionSource drainNoticed = new(TaskCreationOptions.RunContinuationsAsynchronously);
        var stopTask = node.StopAsync(drainNoticed.Task);
        await pooler.WaitForLogAsync(
            "could not be moved off a server connection that is due to close: "
                + "cannot serialize session with temporary schemas"
        );
        Assert.Equal("0", await connection.ScalarAsync("select count(*) from mine"));
        drainNoticed.SetResult();
        await stopTask;
        var error = await Assert.ThrowsAsync<PostgresException>(() => connection.ScalarAsync("select 1"));
        Assert.Equal("57P01", error.SqlState);
    }

    [Fact]
    public async Task CockroachDB_is_recognized_without_a_flavor_by_its_parameters()
    {
        using FakeCluster cluster = new(
            postgres.Port,
            new FakeClusterOptions { NodeCount = 1, FailsDiscardAll = true }
        );
        PoolerConfig config = new();
        config.Databases["app"] = $"host={cluster.Hosts} port={cluster.Port} pool_mode=session pool_size=1";
        await using var pooler = await DcpProcess.StartAsync(config);
        for (var i = 0; i < 3; i++)
        {
            await using var connection = await pooler.ConnectAsync();
            await connection.ExecuteAsync("set statement_timeout = '77s'");
        }

        await pooler.WaitForLogAsync("app appears to be CockroachDB");
        Assert.Equal(1, cluster.Nodes[0].Metrics.NewConnectionCount);
        Assert.DoesNotContain("reset query failed", await pooler.StopAndReadLogAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Virtual_clusters_have_pools_of_their_own()
    {
        string firstDatabase = await postgres.CreateDatabaseAsync(),
            secondDatabase = await postgres.CreateDatabaseAsync();
        FakeClusterOptions options = new()
        {
            NodeCount = 2,
            Tenants = new Dictionary<string, string>
            {
                ["acme-1"] = firstDatabase,
                ["acme-2"] = secondDatabase,
                ["hidden"] = secondDatabase,
            },
        };
        using FakeCluster cluster = new(postgres.Port, options);
        await using var pooler = await DcpProcess.StartAsync(
            CreateConfig(cluster, "virtual_clusters='acme-1, acme-2' pool_size=2")
        );

        Assert.Equal(firstDatabase, await GetDatabaseAsync("--cluster=acme-1", "app"));
        Assert.Equal(firstDatabase, await GetDatabaseAsync("-c cluster=acme-1 -c TimeZone=UTC", "app"));
        Assert.Equal(secondDatabase, await GetDatabaseAsync(null, "acme-2.app"));
        var error = await Assert.ThrowsAsync<PostgresException>(() => GetDatabaseAsync("--cluster=hidden", "app"));
        Assert.Equal("3D000", error.SqlState);
        var pools = (await pooler.ConsoleAsync("SHOW POOLS")).Output;
        Assert.Contains($"acme-1.app|{Users.Trust}|", pools, StringComparison.Ordinal);
        Assert.Contains($"acme-2.app|{Users.Trust}|", pools, StringComparison.Ordinal);
        Assert.DoesNotContain("hidden", pools, StringComparison.Ordinal);

        async Task<string?> GetDatabaseAsync(string? startupOptions, string database)
        {
            NpgsqlConnectionStringBuilder connectionString = new(
                Connections.GetConnectionString(pooler.Port, database, Users.Trust)
            )
            {
                Options = startupOptions,
            };
            await using var source = new NpgsqlSlimDataSourceBuilder(connectionString.ConnectionString)
                .ConfigureTypeLoading(types => types.EnableTypeLoading(false))
                .Build();
            await using var connection = await source.OpenConnectionAsync(TestContext.Current.CancellationToken);
            return await connection.ScalarAsync("select current_database()");
        }
    }

    private static PoolerConfig CreateConfig(FakeCluster cluster, string entryOptions)
    {
        PoolerConfig config = new();
        config.Databases["app"] = $"{cluster.EntryOptions} {entryOptions}";
        return config;
    }

    private static async Task<FakeNode> FindConnectedNodeAsync(FakeCluster cluster)
    {
        await Eventually.TrueAsync(() => cluster.Nodes.Any(node => node.ConnectionCount > 0));
        return cluster.Nodes.First(node => node.ConnectionCount > 0);
    }

    private static async Task<FakeNode> FindActiveNodeAsync(FakeCluster cluster)
    {
        FakeNode? activeNode = null;
        await Eventually.TrueAsync(() =>
            (
                activeNode = cluster.Nodes.FirstOrDefault(node =>
                    node.Sessions.Any(session => session.HasPendingRequest && session.IsInTransaction)
                )
            )
                is not null
        );
        return activeNode!;
    }
}
