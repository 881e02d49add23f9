using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.Pooler;

/// <summary>Session state of clients that share a server, in transaction pooling.</summary>
[Trait("Category", "Smoke")]
public sealed class SessionStateTests(PostgresFixture postgres)
{
    [Fact]
    public async Task A_setting_follows_its_client_and_no_other()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var pooler = await StartAsync();
        await using var firstClient = await pooler.ConnectAsync(database);
        await using var secondClient = await pooler.ConnectAsync(database);

        await firstClient.ExecuteAsync("set work_mem = '7MB'");
        await firstClient.ExecuteAsync("select set_config('app.tenant', 'blue', false)");
        await firstClient.ExecuteAsync(
            "begin; set work_mem = '8MB'; savepoint s; set work_mem = '9MB'; rollback to s; set local statement_timeout = 77; commit"
        );
        await firstClient.ExecuteAsync("begin; set work_mem = '1MB'; rollback");

        for (var round = 0; round < 3; round++)
        {
            Assert.Equal("4MB,,0", await secondClient.ScalarAsync(ThreeSettingsSql));
            Assert.Equal("8MB,blue,0", await firstClient.ScalarAsync(ThreeSettingsSql));
        }

        await firstClient.ExecuteAsync("reset all");
        Assert.Equal("4MB,,0", await firstClient.ScalarAsync(ThreeSettingsSql));
    }

    /// <summary>The first batch for a server that was idle takes another path than the next ones.</summary>
    [Fact]
    public async Task A_setting_in_the_middle_of_a_batch_follows_its_client_and_no_other()
    {
        await using var pooler = await DcpProcess.StartAsync(
            PoolerConfig.For(postgres.Server, ("default_pool_size", 1))
        );
        await using var client = await pooler.ConnectAsync("postgres");
        await using var otherClient = await pooler.ConnectAsync("postgres");
        foreach (var value in new[] { "7MB", "8MB" })
        {
            await using NpgsqlBatch batch = new(client)
            {
                BatchCommands = { new("select 1"), new($"set work_mem = '{value}'") },
            };
            await batch.ExecuteNonQueryAsync(TestContext.Current.CancellationToken);
            Assert.Equal("4MB", await otherClient.ScalarAsync("show work_mem"));
            Assert.Equal(value, await client.ScalarAsync("show work_mem"));
        }
    }

    [Fact]
    public async Task SET_ROLE_follows_its_client_and_no_other()
    {
        var database = await postgres.CreateDatabaseAsync();
        var role = $"role_{database}";
        await using var pooler = await StartAsync();
        await using var firstClient = await pooler.ConnectAsync(database);
        await using var secondClient = await pooler.ConnectAsync(database);
        var currentUser = (await secondClient.ScalarAsync("select current_user"))!;
        await using (var admin = await postgres.ConnectAsync(database, Users.Admin))
            await admin.ExecuteAsync($"create role {role}; grant {role} to \"{currentUser}\"");

        await firstClient.ExecuteAsync($"set role {role}");

        Assert.Equal(currentUser, await secondClient.ScalarAsync("select current_user"));
        Assert.Equal(role, await firstClient.ScalarAsync("select current_user"));
        await firstClient.ExecuteAsync("reset role");
        Assert.Equal(currentUser, await secondClient.ScalarAsync("select current_user"));
        Assert.Equal(currentUser, await firstClient.ScalarAsync("select current_user"));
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
        await using NpgsqlConnection firstClient = new(settings.ConnectionString);
        await firstClient.OpenAsync(TestContext.Current.CancellationToken);
        await using var secondClient = await pooler.ConnectAsync(database);

        foreach (var resetSql in (string[])["reset all", "discard all", "set statement_timeout to default"])
        {
            await firstClient.ExecuteAsync("set statement_timeout = '8s'");
            Assert.Equal("8s", await firstClient.ScalarAsync("show statement_timeout"));
            await firstClient.ExecuteAsync(resetSql);
            Assert.Equal("0", await secondClient.ScalarAsync("show statement_timeout"));
            Assert.Equal("7s", await firstClient.ScalarAsync("show statement_timeout"));
            Assert.Equal("pg_catalog", await firstClient.ScalarAsync("show search_path"));
        }
    }

    [Fact]
    public async Task PREPARE_works_on_every_server_and_only_for_its_client()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var pooler = await StartAsync(("default_pool_size", 2));
        await using var firstClient = await pooler.ConnectAsync(database);
        await using var secondClient = await pooler.ConnectAsync(database);
        await using var thirdClient = await pooler.ConnectAsync(database);

        await firstClient.ExecuteAsync("prepare p(int) as select $1 + 1; prepare \"Q;\" as select 'q'");
        await secondClient.ExecuteAsync("prepare p(int) as select $1 + 2");
        for (var round = 0; round < 4; round++)
        {
            // Another client uses one of the servers, so that the server changes.
            if (round % 2 == 0)
                await thirdClient.ExecuteAsync("begin");
            Assert.Equal("2", await firstClient.ScalarAsync("execute p(1)"));
            Assert.Equal("q", await firstClient.ScalarAsync("execute \"Q;\""));
            Assert.Equal("3", await secondClient.ScalarAsync("execute p(1)"));
            if (round % 2 == 0)
                await thirdClient.ExecuteAsync("commit");
            Assert.Equal("26000", await GetSqlStateAsync(thirdClient, "execute p(1)"));
        }

        await firstClient.ExecuteAsync("deallocate p");
        Assert.Equal("26000", await GetSqlStateAsync(firstClient, "execute p(1)"));
        Assert.Equal("q", await firstClient.ScalarAsync("execute \"Q;\""));
        Assert.Equal("3", await secondClient.ScalarAsync("execute p(1)"));
        await secondClient.ExecuteAsync("deallocate all");
        Assert.Equal("26000", await GetSqlStateAsync(secondClient, "execute p(1)"));
    }

    [Fact]
    public async Task An_idle_client_that_keeps_a_server_is_disconnected_after_pinned_idle_timeout()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var pooler = await StartAsync(("pinned_idle_timeout", "200ms"));
        await using var unpinnedClient = await pooler.ConnectAsync(database);
        await unpinnedClient.ExecuteAsync("select 1");
        await using var pinnedClient = await pooler.ConnectAsync(database);
        await pinnedClient.ExecuteAsync("create temp table t(a int)");

        // There is one server: this waits until it is free.
        Assert.Equal("1", await unpinnedClient.ScalarAsync("select 1"));
        Assert.Equal("57P05", await GetSqlStateAsync(pinnedClient, "select 1"));
    }

    [Theory]
    [InlineData("create temp table t(a int)", "drop table t", "temporary table")]
    [InlineData("select 1 as a into temp t", "discard temp", "temporary table")]
    [InlineData("select pg_advisory_lock(42)", "select pg_advisory_unlock(42)", "advisory lock")]
    [InlineData("declare c cursor with hold for select 1", "close c", "cursor with hold")]
    [InlineData("select set_config(lower('A.b'), 'x', false)", "discard all", "custom setting")]
    [InlineData("do $$begin execute 'create temp table t(a int)'; end$$", "drop table t", "temporary table")]
    public async Task State_that_cannot_be_restored_pins_the_client(string sql, string releaseSql, string pinReason)
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var pooler = await StartAsync();
        await using var firstClient = await pooler.ConnectAsync(database);
        await using var secondClient = await pooler.ConnectAsync(database);

        await firstClient.ExecuteAsync(sql);
        var pid = (await firstClient.ScalarAsync("select pg_backend_pid()"))!;
        Assert.Contains($"|{pinReason}", (await pooler.ConsoleAsync("SHOW CLIENTS")).Output, StringComparison.Ordinal);
        var waitingQuery = secondClient.ScalarAsync("select pg_backend_pid()");
        await pooler.WaitForConsoleAsync("SHOW CLIENTS", clients =>
            clients.Contains("|waiting|", StringComparison.Ordinal)
        );
        Assert.Equal(pid, await firstClient.ScalarAsync("select pg_backend_pid()"));
        Assert.False(waitingQuery.IsCompleted);
        await firstClient.ExecuteAsync(releaseSql);
        Assert.Equal(pid, await waitingQuery);

        await using var thirdClient = await pooler.ConnectAsync(database);
        Assert.Equal(pid, await thirdClient.ScalarAsync("select pg_backend_pid()"));
        Assert.DoesNotContain(
            $"|{pinReason}",
            (await pooler.ConsoleAsync("SHOW CLIENTS")).Output,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task State_that_was_rolled_back_pins_no_client()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var pooler = await StartAsync();
        await using var firstClient = await pooler.ConnectAsync(database);
        await using var secondClient = await pooler.ConnectAsync(database);

        await firstClient.ExecuteAsync(
            "begin; create temp table t(a int); select set_config('app.x', 'y', false); rollback"
        );
        await firstClient.ExecuteAsync("begin; create temp table t(a int) on commit drop; commit");

        Assert.Equal("", await secondClient.ScalarAsync("select coalesce(current_setting('app.x', true), '')"));
        Assert.Equal("42P01", await GetSqlStateAsync(firstClient, "select * from t"));
    }

    [Fact]
    public async Task A_client_that_disconnects_leaves_no_state_behind()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var pooler = await StartAsync();
        await using (var firstClient = await pooler.ConnectAsync(database))
        {
            await firstClient.ExecuteAsync("create temp table t(a int); set work_mem = '7MB'; prepare p as select 1");
            await firstClient.ExecuteAsync("select pg_advisory_lock(7)");
        }

        await using var secondClient = await pooler.ConnectAsync(database);

        Assert.Equal("4MB", await secondClient.ScalarAsync("show work_mem"));
        Assert.Equal("42P01", await GetSqlStateAsync(secondClient, "select * from t"));
        Assert.Equal("26000", await GetSqlStateAsync(secondClient, "execute p"));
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
    public async Task In_refuse_mode_a_stateful_statement_fails_like_a_database_error(string sql)
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var pooler = await StartAsync(("transaction_state", "refuse"));
        await using var firstClient = await pooler.ConnectAsync(database);

        Assert.Equal("0A000", await GetSqlStateAsync(firstClient, sql));
        Assert.Equal("1", await firstClient.ScalarAsync("select 1"));
        await firstClient.ExecuteAsync("begin");
        Assert.Equal("0A000", await GetSqlStateAsync(firstClient, sql));
        Assert.Equal("25P02", await GetSqlStateAsync(firstClient, "select 1"));
        await firstClient.ExecuteAsync("rollback");
        await firstClient.ExecuteAsync("set local work_mem = '1MB'");
        Assert.Equal("4MB", await firstClient.ScalarAsync("show work_mem"));
        NpgsqlCommand command = new(sql, firstClient) { AllResultTypesAreUnknown = true };
        Assert.Equal(
            "0A000",
            (
                await Assert.ThrowsAsync<PostgresException>(() =>
                    command.ExecuteNonQueryAsync(TestContext.Current.CancellationToken)
                )
            ).SqlState
        );
    }

    /// <summary>dcp keeps a copy of the request for retries, but must still replace the statement.</summary>
    [Fact]
    public async Task In_refuse_mode_a_retryable_statement_is_rejected_too()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var pooler = await StartAsync(("transaction_state", "refuse"), ("retry_serialization", 2));
        await using var firstClient = await pooler.ConnectAsync(database);
        Assert.Equal("1", await firstClient.ScalarAsync("select 1"));
        NpgsqlCommand command = new("select set_config('work_mem', '7MB', false)", firstClient)
        {
            AllResultTypesAreUnknown = true,
        };

        var rejection = await Assert.ThrowsAsync<PostgresException>(() =>
            command.ExecuteNonQueryAsync(TestContext.Current.CancellationToken)
        );
        Assert.Equal("0A000", rejection.SqlState);
    }

    [Fact]
    public async Task A_setting_pins_its_client_in_pin_mode_and_leaks_in_ignore_mode()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var pooler = await StartAsync(("transaction_state", "pin"));
        await using var firstClient = await pooler.ConnectAsync(database);
        await firstClient.ExecuteAsync("set work_mem = '7MB'");
        Assert.Equal("7MB", await firstClient.ScalarAsync("show work_mem"));
        Assert.Contains("|settings", (await pooler.ConsoleAsync("SHOW CLIENTS")).Output, StringComparison.Ordinal);

        await using var ignoringPooler = await StartAsync(("transaction_state", "ignore"));
        await using var secondClient = await ignoringPooler.ConnectAsync(database);
        await using var thirdClient = await ignoringPooler.ConnectAsync(database);
        await secondClient.ExecuteAsync("set work_mem = '7MB'");
        Assert.Equal("7MB", await thirdClient.ScalarAsync("show work_mem"));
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

    private static async Task<string> GetSqlStateAsync(NpgsqlConnection connection, string sql) =>
        (await Assert.ThrowsAsync<PostgresException>(() => connection.ScalarAsync(sql))).SqlState;
}
