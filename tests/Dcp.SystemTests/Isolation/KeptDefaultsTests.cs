using Dcp.SystemTests.Support;
using Dcp.SystemTests.Takeover;
using Npgsql;

namespace Dcp.SystemTests.Isolation;

/// <summary>ALTER DATABASE … SET reaches new clients, and connected ones keep the defaults of their login.</summary>
public sealed class KeptDefaultsTests(PostgresFixture postgres)
{
    private const string ShowSql =
        "select concat_ws(' ', current_setting('work_mem'), current_setting('search_path'), "
        + "current_setting('lock_timeout'), current_setting('TimeZone'), current_setting('app.region'))";

    private const string OldSql = "set lock_timeout = '2min'; set app.region = 'north'; set timezone = 'Europe/Oslo'";

    private const string NewSql =
        "set work_mem = '7MB'; set search_path = api; reset lock_timeout; set app.region = 'south'; "
        + "set timezone = 'Asia/Tokyo'";

    private const string OldValues = "4MB \"$user\", public 2min Europe/Oslo north";

    private const string NewValues = "7MB api 0 Asia/Tokyo south";

    [Fact]
    public async Task A_connected_client_keeps_its_defaults_through_a_reset_and_an_online_restart_until_RECONNECT()
    {
        var database = await postgres.CreateDatabaseAsync();
        await AlterAsync(database, OldSql);
        await using ProcessChain chain = new();
        chain.Config.Databases["*"] = $"host=127.0.0.1 port={postgres.Port} pool_size=1 pool_mode=transaction";
        await chain.StartAsync();

        // The first process may be the last release, which keeps no defaults.
        await chain.RestartCompletelyAsync();
        await using var client = await chain.Current.ConnectAsync(database);
        await using var idle = await chain.Current.ConnectAsync(database);
        Assert.Equal(OldValues, await idle.ScalarAsync(ShowSql));

        await AlterAsync(database, NewSql);
        await AssertNewClientsGetAsync(chain.Current, database, ShowSql, NewValues);

        Assert.Equal(OldValues, await client.ScalarAsync(ShowSql));
        await client.ExecuteAsync("set work_mem = '1MB'; reset all");
        Assert.Equal(OldValues, await client.ScalarAsync(ShowSql));

        await chain.RestartCompletelyAsync();
        await AssertNewClientsGetAsync(chain.Current, database, ShowSql, NewValues);
        Assert.Equal((OldValues, OldValues), (await client.ScalarAsync(ShowSql), await idle.ScalarAsync(ShowSql)));

        await chain.RunAsync("RECONNECT");
        Assert.Equal((NewValues, NewValues), (await client.ScalarAsync(ShowSql), await idle.ScalarAsync(ShowSql)));
    }

    [Fact]
    public async Task The_first_statement_of_a_client_that_logs_in_after_a_change_has_the_new_defaults()
    {
        var database = await postgres.CreateDatabaseAsync();
        await AlterAsync(database, OldSql);
        await using var pooler = await StartAsync(postgres.Server);
        await using var client = await pooler.ConnectAsync(database);
        await client.ExecuteAsync(ShowSql);

        await AlterAsync(database, NewSql);
        await Delay.ElapseAsync(1500);
        await using var newcomer = await pooler.ConnectAsync(database);

        Assert.Equal((NewValues, OldValues), (await newcomer.ScalarAsync(ShowSql), await client.ScalarAsync(ShowSql)));
    }

    [Theory]
    [InlineData("set app.region = north", "select 1", "north")]
    [InlineData("select 1", "set app.region = north", "north")]
    [InlineData("select 1", "select enter('north')", "north")]
    [InlineData("select 1", "select enter('south')", "south")]
    public async Task A_client_s_own_value_holds_even_if_it_equals_a_default(string before, string after, string region)
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var direct = await postgres.ConnectAsync(database, Users.Admin);
        await direct.ExecuteAsync(
            "create function enter(r text) returns text return set_config('app.region', r, false)"
        );
        await AlterAsync(database, OldSql);
        await using var pooler = await StartAsync(postgres.Server);
        await using var client = await pooler.ConnectAsync(database);
        await client.ExecuteAsync(before);

        await AlterAsync(database, NewSql);
        await AssertNewClientsGetAsync(pooler, database, ShowSql, NewValues);
        await client.ExecuteAsync(ShowSql);
        await client.ExecuteAsync(after);
        Assert.Equal(region, await client.ScalarAsync("show app.region"));

        await pooler.ConsoleAsync("RECONNECT");
        Assert.Equal($"7MB api 0 Asia/Tokyo {region}", await client.ScalarAsync(ShowSql));
    }

    [Fact]
    public async Task A_default_that_cannot_be_kept_fails_no_statement()
    {
        const string showSql =
            "select current_setting('default_text_search_config') "
            + "|| coalesce(current_setting('app.size', true), '5')::int";
        var database = await postgres.CreateDatabaseAsync();
        await using var direct = await postgres.ConnectAsync(database, Users.Admin);
        await direct.ExecuteAsync("create text search configuration former (copy = simple)");
        await AlterAsync(database, "set default_text_search_config = 'public.former'");
        await using var pooler = await StartAsync(postgres.Server);
        await using var client = await pooler.ConnectAsync(database);

        await AlterAsync(database, "set default_text_search_config = simple; set app.size = 9");
        await direct.ExecuteAsync("drop text search configuration former");
        await AssertNewClientsGetAsync(pooler, database, showSql, "pg_catalog.simple9");

        Assert.Equal("pg_catalog.simple9", await client.ScalarAsync(showSql));
    }

    [Fact]
    public async Task A_read_only_default_fences_all_clients_but_the_one_that_has_set_it()
    {
        const string showSql = "show default_transaction_read_only";
        var database = await postgres.CreateDatabaseAsync();
        await using var pooler = await StartAsync(postgres.Server);
        await using var script = await pooler.ConnectAsync(database, Users.Admin);
        await using var other = await pooler.ConnectAsync(database, Users.Admin);

        await script.ExecuteAsync($"alter database {database} set default_transaction_read_only = on");
        await pooler.RefreshAsync();

        Assert.Equal("on", await other.ScalarAsync(showSql));
        Assert.Equal("off", await script.ScalarAsync(showSql));
        await script.ExecuteAsync($"alter database {database} reset default_transaction_read_only");
    }

    [Fact]
    public async Task Privileged_settings_and_the_configuration_follow_the_database()
    {
        const string showSql = "select concat_ws(' ', current_setting('log_statement'), current_setting('work_mem'))";
        await using var server = await PostgresServer.StartAsync();
        await using var direct = await server.ConnectAsync("postgres", Users.Admin);
        await using var pooler = await StartAsync(server);
        await using var client = await pooler.ConnectAsync("postgres");

        await direct.ExecuteAsync("alter system set work_mem = '5MB'");
        await direct.ExecuteAsync("select pg_reload_conf()");

        // PostgreSQL reloads its configuration in the background.
        await Eventually.EqualAsync("none 5MB", async () =>
        {
            await pooler.RefreshAsync();
            return await client.ScalarAsync(showSql);
        });
        await direct.ExecuteAsync("alter database postgres set work_mem = '7MB'");
        await direct.ExecuteAsync("alter database postgres set log_statement = ddl");
        await AssertNewClientsGetAsync(pooler, "postgres", showSql, "ddl 7MB");

        Assert.Equal("ddl 5MB", await client.ScalarAsync(showSql));
    }

    [Fact]
    public async Task A_client_keeps_its_default_role_until_that_is_revoked()
    {
        var database = await postgres.CreateDatabaseAsync();
        var role = $"clerk_{database}";
        await using var direct = await postgres.ConnectAsync(database, Users.Admin);
        await direct.ExecuteAsync($"create role {role}; grant {role} to {Users.Trust}");
        await AlterAsync(database, $"set role = {role}");
        await using var pooler = await StartAsync(postgres.Server);
        await using var client = await pooler.ConnectAsync(database);

        await direct.ExecuteAsync($"alter database {database} reset role");
        await AssertNewClientsGetAsync(pooler, database, "show role", "none");
        Assert.Equal(role, await client.ScalarAsync("show role"));

        await direct.ExecuteAsync($"revoke {role} from {Users.Trust}");
        await AssertNewClientsGetAsync(pooler, database, "show role", "none");
        var error = await Assert.ThrowsAsync<PostgresException>(() => client.ScalarAsync("show role"));
        Assert.Equal(("FATAL", "42501"), (error.Severity, error.SqlState));
    }

    /// <summary>post_auth_delay holds a backend after it has taken its defaults.</summary>
    [Theory]
    [InlineData("listen news")]
    [InlineData("select")]
    public async Task A_change_during_the_login_of_a_server_reaches_only_new_clients(string openingSql)
    {
        await using var server = await PostgresServer.StartAsync(
            new PostgresOptions { Settings = new Dictionary<string, string> { ["post_auth_delay"] = "1" } }
        );
        await using var admin = await server.ConnectAsync("app", Users.Admin);
        await admin.ExecuteAsync("alter database app set search_path = old");
        await using var pooler = await DcpProcess.StartAsync(PoolerConfig.For(server, ("default_pool_size", 2)));
        await using var client = await pooler.ConnectAsync();
        await using var other = await pooler.ConnectAsync();
        await other.ExecuteAsync("select");
        await client.ExecuteAsync(openingSql == "select" ? "begin; select" : "select");

        var opening = other.ExecuteAsync(openingSql);
        const string hasLoginBegunSql = """
            select (exists(select from pg_locks where classid = 'pg_database'::regclass)
                or count(*) > 2)::text from pg_stat_activity where datname = 'app'
            """;
        await Eventually.EqualAsync("true", () => admin.ScalarAsync(hasLoginBegunSql));
        await admin.ExecuteAsync("alter database app reset search_path");
        await opening;
        await client.ExecuteAsync("commit");

        await AssertNewClientsGetAsync(pooler, "app", "show search_path", "\"$user\", public");
        await client.ExecuteAsync("reset search_path");
        Assert.Equal("old", await client.ScalarAsync("show search_path"));
    }

    [Fact]
    public async Task Hosts_with_different_defaults_behind_one_address_both_serve()
    {
        await using var first = await PostgresServer.StartAsync();
        await using var second = await PostgresServer.StartAsync();
        await using var admin = await second.ConnectAsync("app", Users.Admin);
        await admin.ExecuteAsync("alter database app set work_mem = '8MB'");
        await using ProviderProxy proxy = new([first.Port, second.Port]);
        var config = PoolerConfig.For(first, ("default_pool_size", 3), ("server_tls_sslmode", "disable"));
        config.Databases["app"] = $"host=127.0.0.1 port={proxy.Port}";
        await using var pooler = await DcpProcess.StartAsync(config.WithoutBackgroundWork());
        await using var one = await pooler.ConnectAsync();
        await using var two = await pooler.ConnectAsync();
        await using var three = await pooler.ConnectAsync();

        // The first login on the second host may have met an ALTER, and is repeated.
        const string portSql = "begin; select inet_server_port()";
        string?[] ports =
        [
            await one.ScalarAsync(portSql),
            await two.ScalarAsync(portSql),
            await three.ScalarAsync(portSql),
        ];

        Assert.Contains($"{first.Port}", ports);
        Assert.Contains($"{second.Port}", ports);
    }

    private static Task<PoolerProcess> StartAsync(PostgresServer server) =>
        DcpProcess.StartAsync(PoolerConfig.For(server, ("pool_mode", "transaction"), ("default_pool_size", 1)));

    private static async Task AssertNewClientsGetAsync(
        PoolerProcess pooler,
        string database,
        string sql,
        string expected
    )
    {
        await pooler.RefreshAsync();
        await using var client = await pooler.ConnectAsync(database);
        Assert.Equal(expected, await client.ScalarAsync(sql));
    }

    private async Task AlterAsync(string database, string changes)
    {
        await using var direct = await postgres.ConnectAsync(database, Users.Admin);
        await direct.ExecuteAsync(
            string.Join(';', changes.Split(';').Select(change => $"alter database {database} {change}"))
        );
    }
}
