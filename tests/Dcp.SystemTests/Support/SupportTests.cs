using Npgsql;

namespace Dcp.SystemTests.Support;

public sealed class SupportTests(PostgresFixture postgres)
{
    [Theory]
    [InlineData(Users.Admin)]
    [InlineData(Users.Trust)]
    [InlineData(Users.Plain)]
    [InlineData(Users.Md5)]
    [InlineData(Users.Scram)]
    public async Task Every_user_logs_in_directly(string user)
    {
        await using var connection = await postgres.ConnectAsync(user: user);

        Assert.Equal(user, await connection.ScalarAsync("select current_user::text"));
    }

    [Fact]
    public async Task A_stopped_server_frees_its_port_while_other_tests_start_programs()
    {
        var port = Ports.Reserve();
        var starting = Parallel.ForAsync(0, 200, async (_, _) => await Tool.RunAsync("true", []));
        do
        {
            await new LoopbackServer((_, _) => Task.CompletedTask, port).DisposeAsync();
        } while (!starting.IsCompleted);

        await starting;
        Assert.False(await Ports.IsListeningAsync(port));
    }

    [Fact]
    public async Task Password_methods_reject_a_wrong_password()
    {
        foreach (var user in (string[])[Users.Plain, Users.Md5, Users.Scram])
        {
            var error = await Assert.ThrowsAsync<PostgresException>(() =>
                Connections.OpenAsync(postgres.Port, "app", user, "wrong")
            );
            Assert.Equal(PostgresErrorCodes.InvalidPassword, error.SqlState);
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_pooler_serves_a_query_and_a_console_command_and_stops(bool usesDcp)
    {
        var config = PoolerConfig.For(postgres.Server, ("default_pool_size", 3));
        await using var pooler = usesDcp
            ? await DcpProcess.StartAsync(config)
            : await PgBouncerProcess.StartAsync(config);
        await using (var connection = await pooler.ConnectAsync())
            Assert.Equal("app", await connection.ScalarAsync("select current_database()::text"));

        var pools = (await pooler.ConsoleAsync("SHOW POOLS")).EnsureSuccess();
        Assert.Contains(pools.Lines, line => line.StartsWith("app|trust_user|", StringComparison.Ordinal));
        Assert.Equal(0, await pooler.StopAsync(Signals.Int));
        await pooler.WaitForLogAsync("login attempt");
    }

    [Fact]
    public async Task A_pooler_that_rejects_its_file_gives_its_reason()
    {
        var config = PoolerConfig.For(postgres.Server, ("pool_mode", "swimming"));

        var error = await Assert.ThrowsAsync<PoolerStartException>(() => PgBouncerProcess.StartAsync(config));

        Assert.Contains("pool_mode", error.Log, StringComparison.Ordinal);
        Assert.NotEqual(0, error.ExitCode);
    }

    [Fact]
    public async Task Pgbench_runs_through_a_pooler()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var pooler = await PgBouncerProcess.StartAsync(
            PoolerConfig.For(postgres.Server, ("auth_type", "scram-sha-256"))
        );
        string[] connectionArguments = ["-h", "127.0.0.1", "-p", $"{pooler.Port}", "-U", Users.Scram, database];
        (await Tool.PgbenchAsync(["-i", "-q", .. connectionArguments], password: Users.Password)).EnsureSuccess();

        var result = await Tool.PgbenchAsync(
            ["-n", "-S", "-c", "4", "-t", "25", .. connectionArguments],
            password: Users.Password
        );

        Assert.Equal(100, Tool.ParsePgbenchTransactionCount(result.EnsureSuccess()));
    }
}
