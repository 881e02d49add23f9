using System.Globalization;
using Dcp.SystemTests.Support;
using Npgsql;
using NpgsqlTypes;

namespace Dcp.SystemTests.Pooler;

/// <summary>Drivers that prepare statements, with four clients per server.</summary>
[Trait("Category", "Smoke")]
public sealed class PreparedStatementTests(PostgresFixture postgres)
{
    private const int ClientCount = 12;
    private const int PoolSize = 3;

    [Fact]
    public async Task Npgsql_works_with_automatic_and_explicit_preparation()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var pooler = await DcpProcess.StartAsync(
            PoolerConfig.For(postgres.Server, ("default_pool_size", PoolSize), ("max_prepared_statements", 10))
        );

        await Task.WhenAll(
            Enumerable.Range(0, ClientCount).Select(seed => RunNpgsqlClientAsync(pooler.Port, database, seed))
        );

        var statistics = (await pooler.ConsoleAsync("SHOW STATS_TOTALS")).EnsureSuccess().Output;
        Assert.Contains(database, statistics, StringComparison.Ordinal);
        var servers = (await pooler.ConsoleAsync("SHOW SERVERS")).EnsureSuccess().Output;
        Assert.All(servers.Split('\n', StringSplitOptions.RemoveEmptyEntries), server =>
            Assert.InRange(int.Parse(server.Split('|')[^2], CultureInfo.InvariantCulture), 1, 10)
        );
    }

    [Theory]
    [InlineData("prepared")]
    [InlineData("extended")]
    public async Task Pgbench_works_with_prepared_and_unnamed_statements(string protocol)
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var pooler = await DcpProcess.StartAsync(
            PoolerConfig.For(postgres.Server, ("default_pool_size", PoolSize))
        );
        (
            await Tool.PsqlAsync(
                pooler.Conninfo(database),
                "create table t(a int); insert into t values (1)",
                password: Users.Password
            )
        ).EnsureSuccess();
        var script = Path.Combine(pooler.Directory, "t.sql");
        await File.WriteAllTextAsync(
            script,
            "\\set n random(1, 1000)\nbegin;\nselect a + :n from t;\nupdate t set a = a where a = :n;\nend;\n"
        );

        // A thread for each client: pgbench blocks the whole thread while it waits for a PREPARE.
        var result = await Tool.PgbenchAsync(
            [
                "-n",
                "-M",
                protocol,
                "-c",
                $"{ClientCount}",
                "-j",
                $"{ClientCount}",
                "-t",
                "50",
                "-f",
                script,
                "-h",
                "127.0.0.1",
                "-p",
                $"{pooler.Port}",
                "-U",
                Users.Trust,
                database,
            ],
            password: Users.Password
        );

        Assert.Equal(ClientCount * 50, Tool.ParsePgbenchTransactionCount(result.EnsureSuccess()));
    }

    [Fact]
    public async Task Psycopg_works_with_automatic_preparation()
    {
        var importCheck = await Tool.RunAsync("/usr/bin/python3", ["-c", "import psycopg"]);
        Assert.SkipUnless(importCheck.ExitCode == 0, "python3-psycopg is not installed");
        var database = await postgres.CreateDatabaseAsync();
        await using var pooler = await DcpProcess.StartAsync(
            PoolerConfig.For(postgres.Server, ("default_pool_size", PoolSize))
        );

        var result = await Tool.RunAsync(
            "/usr/bin/python3",
            ["-c", PsycopgScript, $"{pooler.Conninfo(database)} password='{Users.Password}'", $"{ClientCount}"]
        );

        Assert.Equal("done", result.EnsureSuccess().Output.Trim());
    }

    /// <summary>The same SQL refers to a new type after the first type's creation was rolled back.</summary>
    [Fact]
    public async Task A_statement_is_prepared_again_if_its_type_was_rolled_back()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var pooler = await DcpProcess.StartAsync(
            PoolerConfig.For(postgres.Server, ("default_pool_size", 1))
        );
        await using var client = await pooler.ConnectAsync(database);
        for (var i = 0; i < 3; i++)
        {
            await client.ScalarAsync("begin");
            await client.ScalarAsync("create type mood as enum ('good')");
            await using NpgsqlCommand command = new("select $1::mood::text", client);
            command.Parameters.Add(new NpgsqlParameter { Value = "good", NpgsqlDbType = NpgsqlDbType.Unknown });
            await command.PrepareAsync(TestContext.Current.CancellationToken);
            Assert.Equal("good", await command.ExecuteScalarAsync(TestContext.Current.CancellationToken));
            await command.UnprepareAsync(TestContext.Current.CancellationToken);
            await client.ScalarAsync("rollback");
        }
    }

    [Fact]
    public async Task Npgsql_prepares_in_a_transaction_after_a_migration_that_bypassed_the_pooler()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var pooler = await DcpProcess.StartAsync(
            PoolerConfig.For(postgres.Server, ("default_pool_size", 1))
        );
        await using var migrationConnection = await postgres.ConnectAsync(database, Users.Admin);
        await migrationConnection.ExecuteAsync("create table t as select 42 price; grant select on t to public");
        await using var earlyClient = await pooler.ConnectAsync(database);
        await using NpgsqlCommand staleCommand = new("select * from t", earlyClient);
        await staleCommand.PrepareAsync(TestContext.Current.CancellationToken);
        await migrationConnection.ExecuteAsync("alter table t drop price, add note text default 'new'");

        await using var lateClient = await pooler.ConnectAsync(database);
        await lateClient.ExecuteAsync("begin");
        await using NpgsqlCommand freshCommand = new("select * from t", lateClient);
        await freshCommand.PrepareAsync(TestContext.Current.CancellationToken);
        Assert.Equal("new", await freshCommand.ExecuteScalarAsync(TestContext.Current.CancellationToken));
        await lateClient.ExecuteAsync("commit");

        var failure = await Assert.ThrowsAsync<PostgresException>(() =>
            staleCommand.ExecuteScalarAsync(TestContext.Current.CancellationToken)
        );
        Assert.Equal(PostgresErrorCodes.FeatureNotSupported, failure.SqlState);
    }

    private const string PsycopgScript = """
        import psycopg, random, sys, threading
        failures = []
        def use(seed):
            try:
                r = random.Random(seed)
                with psycopg.connect(sys.argv[1], autocommit=seed % 2 == 0) as c:
                    for i in range(100):
                        q, v = r.randrange(40), r.randrange(1000)
                        assert c.execute(f"select {q} + %s::int", (v,)).fetchone()[0] == q + v
                        if i % 10 == 0:
                            with c.transaction():
                                for n in range(7):
                                    assert c.execute("select %s::text", ("a" * n,)).fetchone()[0] == "a" * n
                        if i % 37 == 5:
                            try:
                                c.execute("select 1 / %s::int", (0,))
                            except psycopg.errors.DivisionByZero:
                                c.rollback()
                        if i % 50 == 20:
                            with c.pipeline():
                                sent = [c.execute("select %s::int * 2", (n,), prepare=True) for n in range(20)]
                                assert [s.fetchone()[0] for s in sent] == [2 * n for n in range(20)]
                        if seed % 2: c.commit()
            except BaseException as failure:
                failures.append((seed, repr(failure)))
        threads = [threading.Thread(target=use, args=(seed,)) for seed in range(int(sys.argv[2]))]
        for thread in threads: thread.start()
        for thread in threads: thread.join()
        print(failures or "done")
        """;

    private static async Task RunNpgsqlClientAsync(int port, string database, int seed)
    {
        Random random = new(seed);
        NpgsqlConnectionStringBuilder settings = new(Connections.GetConnectionString(port, database, Users.Trust))
        {
            MaxAutoPrepare = 5,
            AutoPrepareMinUsages = 2,
        };
        await using var source = new NpgsqlSlimDataSourceBuilder(settings.ConnectionString)
            .ConfigureTypeLoading(types => types.EnableTypeLoading(false))
            .Build();
        await using var connection = await source.OpenConnectionAsync(TestContext.Current.CancellationToken);
        await using NpgsqlCommand preparedCommand = new("select $1 * 3", connection)
        {
            Parameters = { new NpgsqlParameter<int> { TypedValue = 0 } },
        };
        await preparedCommand.PrepareAsync(TestContext.Current.CancellationToken);
        for (var i = 0; i < 100; i++)
        {
            var addend = random.Next(12);
            await using NpgsqlCommand command = new($"select $1 + {addend}", connection)
            {
                Parameters = { new NpgsqlParameter<int> { TypedValue = i } },
            };
            Assert.Equal(i + addend, await command.ExecuteScalarAsync(TestContext.Current.CancellationToken));
            ((NpgsqlParameter<int>)preparedCommand.Parameters[0]).TypedValue = i;
            Assert.Equal(3 * i, await preparedCommand.ExecuteScalarAsync(TestContext.Current.CancellationToken));
            if (i % 20 != 7)
                continue;
            await using NpgsqlCommand failingCommand = new("select 1 / $1", connection)
            {
                Parameters = { new NpgsqlParameter<int> { TypedValue = 0 } },
            };
            var failure = await Assert.ThrowsAsync<PostgresException>(() =>
                failingCommand.ExecuteScalarAsync(TestContext.Current.CancellationToken)
            );
            Assert.Equal(PostgresErrorCodes.DivisionByZero, failure.SqlState);
        }
    }
}
