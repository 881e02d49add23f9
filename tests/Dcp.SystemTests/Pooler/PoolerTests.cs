using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.Pooler;

/// <summary>End-to-end tests of the pooler, with real clients and a real PostgreSQL.</summary>
[Trait("Category", "Smoke")]
public sealed class PoolerTests(PostgresFixture postgres)
{
    [Theory]
    [InlineData("trust", Users.Trust)]
    [InlineData("md5", Users.Md5)]
    [InlineData("scram-sha-256", Users.Scram)]
    public async Task Clients_log_in_by_every_method_and_see_their_own_parameters(string method, string user)
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var pooler = await DcpProcess.StartAsync(
            PoolerConfig.For(postgres.Server, ("auth_type", method), ("default_pool_size", 1))
        );
        await using var firstClient = await pooler.ConnectAsync(database, user);
        await using var secondClient = await pooler.ConnectAsync(database, user);
        await firstClient.ExecuteAsync("set application_name to 'first'");

        Assert.Equal("first", await firstClient.ScalarAsync("show application_name"));
        Assert.NotEqual("first", await secondClient.ScalarAsync("show application_name"));
        Assert.Equal("first", await firstClient.ScalarAsync("show application_name"));
    }

    [Fact]
    public async Task A_wrong_password_and_an_unknown_database_have_their_sqlstates()
    {
        await using var pooler = await DcpProcess.StartAsync(
            PoolerConfig.For(postgres.Server, ("auth_type", "scram-sha-256"))
        );
        var wrongPasswordError = await Assert.ThrowsAsync<PostgresException>(() =>
            pooler.ConnectAsync("app", Users.Scram, "no")
        );
        var unknownDatabaseError = await Assert.ThrowsAsync<PostgresException>(() =>
            pooler.ConnectAsync("nowhere", Users.Scram)
        );

        Assert.Equal(PostgresErrorCodes.InvalidPassword, wrongPasswordError.SqlState);
        Assert.Equal(PostgresErrorCodes.InvalidCatalogName, unknownDatabaseError.SqlState);
    }

    [Theory]
    [InlineData("simple")]
    [InlineData("extended")]
    public async Task Many_pgbench_clients_share_few_servers_and_none_fails(string protocol)
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var pooler = await DcpProcess.StartAsync(
            PoolerConfig.For(postgres.Server, ("default_pool_size", 3))
        );
        (
            await Tool.PsqlAsync(
                pooler.Conninfo(database),
                "create table t(a int); insert into t values (1)",
                password: Users.Password
            )
        ).EnsureSuccess();
        var script = Path.Combine(pooler.Directory, "t.sql");
        await File.WriteAllTextAsync(script, "begin;\nselect a from t;\nupdate t set a = a where false;\nend;\n");

        var result = await Tool.PgbenchAsync(
            [
                "-n",
                "-M",
                protocol,
                "-c",
                "30",
                "-t",
                "40",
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

        Assert.Equal(30 * 40, Tool.ParsePgbenchTransactionCount(result.EnsureSuccess()));
        var servers = (await pooler.ConsoleAsync("SHOW SERVERS")).EnsureSuccess().Output;
        Assert.InRange(servers.Split('\n').Count(line => line.Contains(database, StringComparison.Ordinal)), 1, 3);
    }

    [Fact]
    public async Task A_cancel_ends_the_query_and_the_connection_continues()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var pooler = await DcpProcess.StartAsync(
            PoolerConfig.For(postgres.Server, ("default_pool_size", 1))
        );
        await using var connection = await pooler.ConnectAsync(database);

        // Makes sure that the client has a server: a cancel request before the query begins has no effect.
        Assert.Equal("1", await connection.ScalarAsync("select 1"));
        await using NpgsqlCommand sleepCommand = new("select pg_sleep(60)", connection) { CommandTimeout = 3 };

        var failure = await Assert.ThrowsAnyAsync<NpgsqlException>(() => sleepCommand.ExecuteNonQueryAsync());

        Assert.IsType<TimeoutException>(failure.InnerException);
        Assert.Equal("1", await connection.ScalarAsync("select 1"));
    }

    [Fact]
    public async Task COPY_works_in_both_directions()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var pooler = await DcpProcess.StartAsync(PoolerConfig.For(postgres.Server));
        var rows = string.Concat(Enumerable.Range(0, 20_000).Select(i => $"{i}\trow {i}\n"));
        await using var connection = await pooler.ConnectAsync(database);
        await connection.ExecuteAsync("create table t(a int, b text)");
        await using (TextWriter writer = await connection.BeginTextImportAsync("copy t from stdin"))
            await writer.WriteAsync(rows);

        using TextReader reader = await connection.BeginTextExportAsync("copy (select * from t order by a) to stdout");

        Assert.Equal(rows, await reader.ReadToEndAsync());
    }

    [Fact]
    public async Task Queries_time_out_while_the_database_is_down_and_succeed_after_its_restart()
    {
        await using var ownServer = await PostgresServer.StartAsync();
        var config = PoolerConfig.For(ownServer, ("server_login_retry", 1), ("default_pool_size", 1));
        await using var pooler = await DcpProcess.StartAsync(config);
        await using (var earlierClient = await pooler.ConnectAsync())
        {
            Assert.Equal("1", await earlierClient.ScalarAsync("select 1"));
            config.Settings["query_wait_timeout"] = "2";
            await pooler.ReloadAsync(config);
            await pooler.WaitUntilIdleAsync();
            await ownServer.KillAsync();
            var error = await Assert.ThrowsAsync<PostgresException>(() => earlierClient.ScalarAsync("select 1"));
            Assert.Contains("query_wait_timeout", error.MessageText, StringComparison.Ordinal);
        }

        config.Settings["query_wait_timeout"] = "60";
        await pooler.ReloadAsync(config);
        await ownServer.RestartAsync();
        await using var laterClient = await pooler.ConnectAsync();
        Assert.Equal("1", await laterClient.ScalarAsync("select 1"));
    }

    [Fact]
    public async Task Sigterm_waits_for_clients_and_then_exits_with_code_0()
    {
        await using var pooler = await DcpProcess.StartAsync(PoolerConfig.For(postgres.Server));
        var connection = await pooler.ConnectAsync();
        pooler.Signal(Signals.Term);
        await pooler.WaitForLogAsync("shutting down");
        Assert.Equal("1", await connection.ScalarAsync("select 1"));
        await connection.DisposeAsync();

        Assert.Equal(0, await pooler.WaitForExitAsync());
    }
}
