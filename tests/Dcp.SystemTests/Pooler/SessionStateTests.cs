using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.Pooler;

/// <summary>Session state of clients that share a server, in transaction pooling.</summary>
public sealed class SessionStateTests(PostgresFixture postgres)
{
    [Fact]
    public async Task A_setting_follows_its_client_and_no_other()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var pooler = await StartAsync();
        await using var one = await pooler.ConnectAsync(database);
        await using var two = await pooler.ConnectAsync(database);

        await one.ExecuteAsync("set work_mem = '7MB'");
        await one.ExecuteAsync("select set_config('app.tenant', 'blue', false)");
        await one.ExecuteAsync(
            "begin; set work_mem = '8MB'; savepoint s; set work_mem = '9MB'; rollback to s; set local statement_timeout = 77; commit"
        );
        await one.ExecuteAsync("begin; set work_mem = '1MB'; rollback");

        for (var round = 0; round < 3; round++)
        {
            Assert.Equal("4MB,,0", await two.ScalarAsync(ThreeSettingsSql));
            Assert.Equal("8MB,blue,0", await one.ScalarAsync(ThreeSettingsSql));
        }

        await one.ExecuteAsync("reset all");
        Assert.Equal("4MB,,0", await one.ScalarAsync(ThreeSettingsSql));
    }

    /// <summary>The first batch for a server that was idle takes another path than the next ones.</summary>
    [Fact]
    public async Task A_setting_in_the_middle_of_a_batch_follows_its_client_and_no_other()
    {
        await using var pooler = await DcpProcess.StartAsync(
            PoolerConfig.For(postgres.Server, ("default_pool_size", 1))
        );
        await using var client = await pooler.ConnectAsync("postgres");
        await using var other = await pooler.ConnectAsync("postgres");
        foreach (var value in new[] { "7MB", "8MB" })
        {
            await using NpgsqlBatch batch = new(client)
            {
                BatchCommands = { new("select 1"), new($"set work_mem = '{value}'") },
            };
            await batch.ExecuteNonQueryAsync(TestContext.Current.CancellationToken);
            Assert.Equal("4MB", await other.ScalarAsync("show work_mem"));
            Assert.Equal(value, await client.ScalarAsync("show work_mem"));
        }
    }

    [Fact]
    public async Task The_role_goes_with_the_client()
    {
        var database = await postgres.CreateDatabaseAsync();
        var role = $"role_{database}";
        await using var pooler = await StartAsync();
        await using var one = await pooler.ConnectAsync(database);
        await using var two = await pooler.ConnectAsync(database);
        var currentUser = (await two.ScalarAsync("select current_user"))!;
        await using (var admin = await postgres.ConnectAsync(database, Users.Admin))
            await admin.ExecuteAsync($"create role {role}; grant {role} to \"{currentUser}\"");

        await one.ExecuteAsync($"set role {role}");

        Assert.Equal(currentUser, await two.ScalarAsync("select current_user"));
        Assert.Equal(role, await one.ScalarAsync("select current_user"));
        await one.ExecuteAsync("reset role");
        Assert.Equal(currentUser, await two.ScalarAsync("select current_user"));
        Assert.Equal(currentUser, await one.ScalarAsync("select current_user"));
    }

    [Fact]
    public async Task Reset_restores_the_settings_of_the_startup_packet()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var pooler = await StartAsync(("ignore_startup_parameters", ""));
        NpgsqlConnectionStringBuilder settings = new(
            Connections.GetConnectionString(pooler.Port, database, Users.Trust)
        )
        {
            Options = "-c statement_timeout=7s -c search_path=pg_catalog",
        };
        await using NpgsqlConnection one = new(settings.ConnectionString);
        await one.OpenAsync(TestContext.Current.CancellationToken);
        await using var two = await pooler.ConnectAsync(database);

        foreach (var reset in (string[])["reset all", "discard all", "set statement_timeout to default"])
        {
            await one.ExecuteAsync("set statement_timeout = '8s'");
            Assert.Equal("8s", await one.ScalarAsync("show statement_timeout"));
            await one.ExecuteAsync(reset);
            Assert.Equal("0", await two.ScalarAsync("show statement_timeout"));
            Assert.Equal("7s", await one.ScalarAsync("show statement_timeout"));
            Assert.Equal("pg_catalog", await one.ScalarAsync("show search_path"));
        }
    }

    [Fact]
    public async Task PREPARE_works_on_every_server_and_only_for_its_client()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var pooler = await StartAsync(("default_pool_size", 2));
        await using var one = await pooler.ConnectAsync(database);
        await using var two = await pooler.ConnectAsync(database);
        await using var three = await pooler.ConnectAsync(database);

        await one.ExecuteAsync("prepare p(int) as select $1 + 1; prepare \"Q;\" as select 'q'");
        await two.ExecuteAsync("prepare p(int) as select $1 + 2");
        for (var round = 0; round < 4; round++)
        {
            // Another client uses one of the servers, so that the server changes.
            if (round % 2 == 0)
                await three.ExecuteAsync("begin");
            Assert.Equal("2", await one.ScalarAsync("execute p(1)"));
            Assert.Equal("q", await one.ScalarAsync("execute \"Q;\""));
            Assert.Equal("3", await two.ScalarAsync("execute p(1)"));
            if (round % 2 == 0)
                await three.ExecuteAsync("commit");
            Assert.Equal("26000", await GetErrorStateAsync(three, "execute p(1)"));
        }

        await one.ExecuteAsync("deallocate p");
        Assert.Equal("26000", await GetErrorStateAsync(one, "execute p(1)"));
        Assert.Equal("q", await one.ScalarAsync("execute \"Q;\""));
        Assert.Equal("3", await two.ScalarAsync("execute p(1)"));
        await two.ExecuteAsync("deallocate all");
        Assert.Equal("26000", await GetErrorStateAsync(two, "execute p(1)"));
    }

    [Fact]
    public async Task An_idle_client_that_keeps_a_server_is_disconnected_after_pinned_idle_timeout()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var pooler = await StartAsync(("pinned_idle_timeout", "200ms"));
        await using var unpinned = await pooler.ConnectAsync(database);
        await unpinned.ExecuteAsync("select 1");
        await using var pinned = await pooler.ConnectAsync(database);
        await pinned.ExecuteAsync("create temp table t(a int)");

        // There is one server: this waits until it is free.
        Assert.Equal("1", await unpinned.ScalarAsync("select 1"));
        Assert.Equal("57P05", await GetErrorStateAsync(pinned, "select 1"));
    }

    [Theory]
    [InlineData("create temp table t(a int)", "drop table t", "temporary table")]
    [InlineData("select 1 as a into temp t", "discard temp", "temporary table")]
    [InlineData("select pg_advisory_lock(42)", "select pg_advisory_unlock(42)", "advisory lock")]
    [InlineData("declare c cursor with hold for select 1", "close c", "cursor with hold")]
    [InlineData("select set_config(lower('A.b'), 'x', false)", "discard all", "custom setting")]
    [InlineData("do $$begin execute 'create temp table t(a int)'; end$$", "drop table t", "temporary table")]
    public async Task State_that_cannot_follow_keeps_the_client_on_its_server(
        string sql,
        string releaseSql,
        string pinReason
    )
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var pooler = await StartAsync();
        await using var one = await pooler.ConnectAsync(database);
        await using var two = await pooler.ConnectAsync(database);

        await one.ExecuteAsync(sql);
        var pid = (await one.ScalarAsync("select pg_backend_pid()"))!;
        Assert.Contains($"|{pinReason}", (await pooler.ConsoleAsync("SHOW CLIENTS")).Output, StringComparison.Ordinal);
        var waitingQuery = two.ScalarAsync("select pg_backend_pid()");
        await pooler.WaitForConsoleAsync("SHOW CLIENTS", clients =>
            clients.Contains("|waiting|", StringComparison.Ordinal)
        );
        Assert.Equal(pid, await one.ScalarAsync("select pg_backend_pid()"));
        Assert.False(waitingQuery.IsCompleted);
        await one.ExecuteAsync(releaseSql);
        Assert.Equal(pid, await waitingQuery);

        await using var three = await pooler.ConnectAsync(database);
        Assert.Equal(pid, await three.ScalarAsync("select pg_backend_pid()"));
        Assert.DoesNotContain(
            $"|{pinReason}",
            (await pooler.ConsoleAsync("SHOW CLIENTS")).Output,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task State_that_was_rolled_back_keeps_no_client_on_its_server()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var pooler = await StartAsync();
        await using var one = await pooler.ConnectAsync(database);
        await using var two = await pooler.ConnectAsync(database);

        await one.ExecuteAsync("begin; create temp table t(a int); select set_config('app.x', 'y', false); rollback");
        await one.ExecuteAsync("begin; create temp table t(a int) on commit drop; commit");

        Assert.Equal("", await two.ScalarAsync("select coalesce(current_setting('app.x', true), '')"));
        Assert.Equal("42P01", await GetErrorStateAsync(one, "select * from t"));
    }

    [Fact]
    public async Task A_client_that_disconnects_leaves_no_state_behind()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var pooler = await StartAsync();
        await using (var one = await pooler.ConnectAsync(database))
        {
            await one.ExecuteAsync("create temp table t(a int); set work_mem = '7MB'; prepare p as select 1");
            await one.ExecuteAsync("select pg_advisory_lock(7)");
        }

        await using var two = await pooler.ConnectAsync(database);

        Assert.Equal("4MB", await two.ScalarAsync("show work_mem"));
        Assert.Equal("42P01", await GetErrorStateAsync(two, "select * from t"));
        Assert.Equal("26000", await GetErrorStateAsync(two, "execute p"));
        await using var direct = await postgres.ConnectAsync(database, Users.Admin);

        // Its server may have been closed, which takes a moment.
        await direct.ExecuteAsync("select pg_advisory_lock(7)");
    }

    [Theory]
    [InlineData("set work_mem = '7MB'")]
    [InlineData("select set_config('work_mem', '7MB', false)")]
    [InlineData("listen a")]
    [InlineData("prepare p as select 1")]
    [InlineData("create temp table t(a int)")]
    [InlineData("select pg_advisory_lock(1)")]
    public async Task With_refuse_a_statement_fails_like_a_database_error(string sql)
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var pooler = await StartAsync(("transaction_state", "refuse"));
        await using var one = await pooler.ConnectAsync(database);

        Assert.Equal("0A000", await GetErrorStateAsync(one, sql));
        Assert.Equal("1", await one.ScalarAsync("select 1"));
        await one.ExecuteAsync("begin");
        Assert.Equal("0A000", await GetErrorStateAsync(one, sql));
        Assert.Equal("25P02", await GetErrorStateAsync(one, "select 1"));
        await one.ExecuteAsync("rollback");
        await one.ExecuteAsync("set local work_mem = '1MB'");
        Assert.Equal("4MB", await one.ScalarAsync("show work_mem"));
        NpgsqlCommand simple = new(sql, one) { AllResultTypesAreUnknown = true };
        Assert.Equal(
            "0A000",
            (
                await Assert.ThrowsAsync<PostgresException>(() =>
                    simple.ExecuteNonQueryAsync(TestContext.Current.CancellationToken)
                )
            ).SqlState
        );
    }

    /// <summary>dcp keeps a copy of the request for retries, but must still replace the statement.</summary>
    [Fact]
    public async Task With_refuse_a_retryable_statement_is_rejected_too()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var pooler = await StartAsync(("transaction_state", "refuse"), ("retry_serialization", 2));
        await using var one = await pooler.ConnectAsync(database);
        Assert.Equal("1", await one.ScalarAsync("select 1"));
        NpgsqlCommand simple = new("select set_config('work_mem', '7MB', false)", one)
        {
            AllResultTypesAreUnknown = true,
        };

        var rejection = await Assert.ThrowsAsync<PostgresException>(() =>
            simple.ExecuteNonQueryAsync(TestContext.Current.CancellationToken)
        );
        Assert.Equal("0A000", rejection.SqlState);
    }

    [Fact]
    public async Task With_pin_a_setting_keeps_the_client_and_with_ignore_it_stays_behind()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var pooler = await StartAsync(("transaction_state", "pin"));
        await using var one = await pooler.ConnectAsync(database);
        await one.ExecuteAsync("set work_mem = '7MB'");
        Assert.Equal("7MB", await one.ScalarAsync("show work_mem"));
        Assert.Contains("|settings", (await pooler.ConsoleAsync("SHOW CLIENTS")).Output, StringComparison.Ordinal);

        await using var other = await StartAsync(("transaction_state", "ignore"));
        await using var two = await other.ConnectAsync(database);
        await using var three = await other.ConnectAsync(database);
        await two.ExecuteAsync("set work_mem = '7MB'");
        Assert.Equal("7MB", await three.ScalarAsync("show work_mem"));
    }

    private const string ThreeSettingsSql =
        "select concat_ws(',', current_setting('work_mem'), coalesce(current_setting('app.tenant', true), ''), current_setting('statement_timeout'))";

    private async Task<PoolerProcess> StartAsync(params (string, object)[] settings) =>
        await DcpProcess.StartAsync(
            PoolerConfig.For(
                postgres.Server,
                [
                    ("default_pool_size", 1),
                    ("pinned_overflow", 0),
                    .. settings.Any(setting => setting.Item1 == "transaction_state")
                        ? []
                        : new (string, object)[] { ("transaction_state", "follow") },
                    .. settings,
                ]
            )
        );

    private static async Task<string> GetErrorStateAsync(NpgsqlConnection connection, string sql) =>
        (await Assert.ThrowsAsync<PostgresException>(() => connection.ScalarAsync(sql))).SqlState;
}
