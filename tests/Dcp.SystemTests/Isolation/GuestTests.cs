using System.Net;
using System.Text;
using Dcp.SystemTests.Differential;
using Dcp.SystemTests.Support;
using Dcp.SystemTests.Wire;
using Dcp.Wire;

namespace Dcp.SystemTests.Isolation;

/// <summary>dcp's own statements work wherever its clients' do. All clients here share one server.</summary>
public sealed class GuestTests(PostgresFixture postgres)
{
    private const string RevokeSql = "revoke execute on function set_config from public;";

    private const string FunctionsSql = """
        create function act_as(name text) returns text language sql as $$ select set_config('role', name, false) $$;
        create function enter(name text) returns text language sql
            as $$ select set_config('app.tenant', name, false) $$;
        create function leave() returns text language sql as $$ select set_config('app.tenant', '', false) $$;
        create function use_schema(name text) returns text language sql
            as $$ select set_config('search_path', name, false) $$;
        create function set_any(name text, value text) returns text language sql
            as $$ select set_config(name, value, false) $$;
        create function nothing() returns text language sql as $$ select null $$;
        create function log_out() returns text language sql as $$ select public.enter('') $$;
        create function enter_or_leave(name text) returns text language sql
            as $$ select set_config('app.tenant', coalesce(name, ''), false) $$;
        create function enter_checked(name text) returns text language plpgsql
            as $$ begin if name = '' then raise 'empty'; end if; return public.enter(nullif(name, '')); end $$;
        create function on_exit() returns trigger language plpgsql
            as $$ declare name text := ''; begin perform public.enter(name); return null; end $$;
        create table exits(n int);
        create trigger on_exit after insert on exits execute function on_exit();
        grant all on exits to public;
        """;

    private const string StateSql =
        "select current_user, current_setting('search_path'), nullif(current_setting('app.tenant', true), ''), "
        + "current_setting('application_name')";

    private const string DeferSql =
        "set session characteristics as transaction isolation level serializable, read only, deferrable";

    private readonly string _role = $"reader_{Guid.NewGuid():N}";

    [Theory]
    [InlineData("")]
    [InlineData($"grant execute on function set_config to {Users.Trust};")]
    public async Task Clients_keep_their_settings_without_set_config(string grantSql)
    {
        await using var setup = await StartAsync(RevokeSql + grantSql);
        using var anna = await setup.LogInAsync(new("application_name", "web"), new("app.tenant", "first"));
        using var ben = await setup.LogInAsync();
        foreach (var (client, name) in ((Twin, string)[])[(anna, "anna"), (ben, "it''s ben")])
        {
            await client.CompareAsync($"set role {_role}");
            await client.CompareAsync($"set app.tenant = '{name}'; set search_path = '{name}', public");
        }

        foreach (var sql in (string[])[StateSql, $"reset app.tenant; {StateSql}", "begin", "reset all", StateSql])
        {
            if (!anna.Pooled.IsInTransaction)
                await ben.CompareAsync(StateSql);

            await anna.CompareAsync(sql);
        }
    }

    [Fact]
    public async Task Clients_listen_without_set_config()
    {
        await using var setup = await StartAsync(RevokeSql);
        using var anna = await setup.LogInAsync();
        using var ben = await setup.LogInAsync();

        // A pinned listener would keep the only server.
        await anna.CompareAsync("listen news");
        await anna.CompareAsync("select pg_listening_channels()");
        await ben.CompareAsync("select pg_listening_channels()");
    }

    [Theory]
    [InlineData("server_clean_always", "0")]
    [InlineData("server_clean_always", "1")]
    [InlineData("server_check_delay", "0")]
    [InlineData(PoolerConfig.AuditDelaySetting, "0")]
    [InlineData("server_reset_query_always", "1")]
    public async Task A_deferrable_client_makes_no_other_client_wait(string setting, string value)
    {
        await using var setup = await StartAsync("create table orders(id int);" + FunctionsSql, (setting, value));
        using var report = await setup.LogInAsync(KeyValuePair.Create("application_name", "report"));
        using var web = await setup.LogInAsync(KeyValuePair.Create("application_name", "web"));
        using var writer = await RawClient.LogInAsync(postgres.Port, setup.Database, Users.Admin);
        await writer.QueryAsync("begin isolation level serializable; insert into orders values (1)");

        await report.CompareAsync(DeferSql);
        await web.CompareAsync(StateSql);
        await report.CompareAsync("begin read write; select enter('a'); prepare p as select 1; commit");
        using var newClient = await setup.LogInAsync(KeyValuePair.Create("work_mem", "5MB"));
        await report.CompareAsync("begin read write; execute p; create temp table t(); commit");
        await report.Pooled.TerminateAsync();
        await web.CompareAsync(StateSql);
    }

    [Theory]
    [InlineData("LATIN1", "UTF8", "utf-8")]
    [InlineData("LATIN1", "UTF8", "latin1")]
    [InlineData("LATIN1", "LATIN1", "utf-8")]
    [InlineData("LATIN1", "LATIN1", "latin1")]
    [InlineData("SQL_ASCII", "SQL_ASCII", "latin1")]
    [InlineData("SQL_ASCII", "UTF8", "utf-8")]
    [InlineData("UTF8", "WIN1252", "utf-8")]
    [InlineData("UTF8", "LATIN1", "utf-8")]
    public async Task Startup_parameters_are_bytes(
        string databaseEncoding,
        string clientEncoding,
        string packetEncoding
    )
    {
        const string sql =
            "select encode(convert_to(current_setting('app.tenant', true), getdatabaseencoding()), 'hex'), "
            + "current_setting('application_name'), current_setting('client_encoding')";
        await using var setup = await StartAsync(
            "",
            databaseEncoding,
            ("default_pool_size", "2"),
            ("server_round_robin", "1")
        );
        KeyValuePair<string, string>[] startup =
        [
            new("client_encoding", clientEncoding),
            new("application_name", "Report – Íд \uDCFF"),
            new(
                "options",
                $"-c app.tenant={WireText.GetString(Encoding.GetEncoding(packetEncoding).GetBytes("Müller"))}"
            ),
        ];
        using var anna = await setup.LogInAsync(startup);
        using var cachedLogin = await setup.LogInAsync(startup);
        using var ben = await setup.LogInAsync(new("client_encoding", "UTF8"), new("app.tenant", "ben"));
        await ben.CompareAsync("set app.tenant = 'grün'");
        foreach (
            var request in (string[])["select 1", "set work_mem = '5MB'", "reset all", "begin", "reset all", "commit"]
        )
        {
            await ben.CompareAsync(sql);
            await anna.CompareAsync(request);
            await anna.CompareAsync(sql);
        }

        await anna.Pooled.TerminateAsync();
        await cachedLogin.CompareAsync(sql);
    }

    [Fact]
    public async Task A_user_name_need_not_be_UTF8()
    {
        const string user = "\uDCC8\uDCE2\uDCE0\uDCED";
        await using var server = await PostgresServer.StartAsync(
            new PostgresOptions { Hba = ["local all all trust", "host all all 127.0.0.1/32 trust"], Databases = [] }
        );
        IPEndPoint address = new(IPAddress.Loopback, server.Port);
        using (BlockingClient admin = new(address, "postgres", Users.Admin))
            admin.Execute("create database legacy encoding 'WIN1251' locale 'C' template template0");

        using (BlockingClient admin = new(address, "legacy", Users.Admin))
            admin.Execute($"create role \"{user}\" login");

        var config = PoolerConfig.For(server);
        config.Userlist[user] = "";
        await using var pooler = await DcpProcess.StartAsync(config);
        using BlockingClient direct = new(address, "legacy", user);
        using BlockingClient pooled = new(new(IPAddress.Loopback, pooler.Port), "legacy", user);

        Assert.Equal(direct.Parameters, pooled.Parameters);
        Assert.Equal(direct.Execute("select current_user"), pooled.Execute("select current_user"));
    }

    [Theory]
    [InlineData("select public.act_as(null)")]
    [InlineData("select public.act_as(public.nothing())")]
    [InlineData("select public.enter('')")]
    [InlineData("select public.leave()")]
    [InlineData("select public.log_out()")]
    [InlineData("select public.enter(coalesce(null, ''))")]
    [InlineData("select public.enter_or_leave(null)")]
    [InlineData("insert into public.exits values (null)")]
    [InlineData("select public.use_schema(null)")]
    [InlineData("select public.use_schema('\"$user\", public')")]
    [InlineData("select public.set_any('role', null)")]
    [InlineData("select public.set_any('search_path', public.nothing())")]
    [InlineData("select set_config('role', public.nothing(), false)")]
    [InlineData("select set_config('search_path', nullif('a', 'a'), false)")]
    [InlineData("do $$ begin perform public.enter(''); end $$")]
    [InlineData("do $$ declare name text; begin perform set_config('role', name, false); end $$")]
    [InlineData("begin\nselect public.act_as(null)\nselect current_user\ncommit")]
    [InlineData("set role none\nselect public.act_as(null)")]
    [InlineData("reset all; set local search_path = other; select public.set_any('work_mem', '5MB')")]
    [InlineData("reset all; set local search_path = other; select public.enter('b')")]
    [InlineData("begin; reset all; set local search_path = other\nselect public.set_any('work_mem', '5MB')\ncommit")]
    public async Task Startup_values_survive_a_computed_NULL_or_a_hidden_RESET(string script)
    {
        await using var setup = await StartAsync(FunctionsSql);
        foreach (var toRequest in (Func<string, Request>[])[Request.Query, ToBatch])
        {
            using var anna = await setup.LogInAsync(
                KeyValuePair.Create("options", $"-c role={_role} -c search_path=shop -c app.tenant=acme")
            );

            // The function's own result is the database's default (a documented limit).
            foreach (var sql in script.Split('\n'))
            {
                await anna.Direct.QueryAsync(toRequest(sql));
                await anna.Pooled.QueryAsync(toRequest(sql));
                await anna.CompareAsync(StateSql);
            }

            await anna.Pooled.TerminateAsync();
        }

        static Request ToBatch(string sql) =>
            Request.Create(
                sql,
                1,
                [
                    .. (sql.StartsWith("do", StringComparison.Ordinal) ? [sql] : sql.Split("; ")).SelectMany(one =>
                        new[] { Send.Parse("", one), Send.Bind(""), Send.Execute }
                    ),
                    Send.Sync,
                ]
            );
    }

    /// <summary>No query tells a computed NULL from the default, so the reading with fewer rights counts.</summary>
    [Theory]
    [InlineData("select public.act_as('none')", "acme")]
    [InlineData("select public.enter(null)", "NULL")]
    [InlineData("select public.enter(public.nothing())", "NULL")]
    [InlineData("select public.enter(nullif('', ''))", "NULL")]
    [InlineData("select public.enter_checked(null)", "NULL")]
    [InlineData("begin; reset role; set local role none\nselect public.set_any('work_mem', '5MB')", "acme")]
    public async Task A_computed_default_restores_the_startup_role_but_no_tenant(string script, string tenant)
    {
        await using var setup = await StartAsync(FunctionsSql);
        using var anna = await setup.LogInAsync(
            KeyValuePair.Create("options", $"-c role={_role} -c search_path=shop -c app.tenant=acme")
        );

        foreach (var sql in script.Split('\n'))
            await anna.Pooled.QueryAsync(sql);

        Assert.Equal([$"{_role}|shop|{tenant}|"], await anna.Pooled.QueryAsync(StateSql));
    }

    private Task<Setup> StartAsync(string sql, params (string Name, string Value)[] settings) =>
        StartAsync(sql, "UTF8", settings);

    private async Task<Setup> StartAsync(string sql, string encoding, params (string Name, string Value)[] settings)
    {
        var database = await postgres.CreateDatabaseAsync(encoding);
        using (var admin = await RawClient.LogInAsync(postgres.Port, database, Users.Admin))
            Assert.Empty(await admin.QueryAsync($"create role {_role}; grant {_role} to {Users.Trust}; {sql}"));

        var config = PoolerConfig.For(postgres.Server, ("default_pool_size", 1), ("ignore_startup_parameters", ""));
        foreach (var (name, value) in settings)
            config.Settings[name] = value;

        return new Setup(await DcpProcess.StartAsync(config), postgres.Port, database);
    }

    private sealed record Setup(PoolerProcess Pooler, int DirectPort, string Database) : IAsyncDisposable
    {
        internal async Task<Twin> LogInAsync(params KeyValuePair<string, string>[] startup)
        {
            Twin twin = new(
                await RawClient.LogInAsync(DirectPort, Database, Users.Trust, startup),
                await RawClient.LogInAsync(Pooler.Port, Database, Users.Trust, startup)
            );
            Assert.Equal(twin.Direct.Parameters, twin.Pooled.Parameters);
            return twin;
        }

        public ValueTask DisposeAsync() => Pooler.DisposeAsync();
    }

    private sealed record Twin(RawClient Direct, RawClient Pooled) : IDisposable
    {
        internal async Task CompareAsync(string sql)
        {
            var expected = await Direct.QueryAsync(sql);
            Assert.DoesNotContain(expected, line => line.StartsWith("error", StringComparison.Ordinal));
            Assert.Equal(expected, await Pooled.QueryAsync(sql));
            Assert.Equal(Direct.Parameters, Pooled.Parameters);
        }

        public void Dispose()
        {
            Direct.Dispose();
            Pooled.Dispose();
        }
    }
}
