using System.Text.Json;
using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.Admin;

/// <summary><c>dcp advise</c> against real clients, and its predictions against real transaction pooling.</summary>
public sealed class AdviseTests(PostgresFixture postgres, BrowserFixture browser) : IClassFixture<BrowserFixture>
{
    private const string Schema = """
        create table t (id serial, n int);
        create extension dblink;
        create table audited (n int);
        create function take_lock() returns void language sql as 'select pg_advisory_lock_shared(1)';
        create function give_lock() returns bool language sql as 'select pg_advisory_unlock_shared(1)';
        create function harmless() returns int language sql as 'select 1';
        create function run(q text) returns void language plpgsql as 'begin execute q; end';
        create function stamp() returns trigger language plpgsql
            as $$begin perform set_config('app.last', 'x', false); return new; end$$;
        create trigger stamp before insert on audited for each row execute function stamp();
        """;

    /// <summary>The statements of a client, separated by "|", and the state that the advice lists for them.</summary>
    private static readonly (string Script, string State)[] s_cases =
    [
        ("select harmless()|begin|set local work_mem = '5MB'|insert into t default values|commit", ""),
        ("begin|insert into t default values|select lastval()|commit", "follow sequence value"),
        ("select set_config('app.tenant', '1', true)|select pg_advisory_xact_lock(7)", ""),
        ("create table if not exists plain (n int)|create temp table gone (n int) on commit drop", ""),
        ("set search_path = a, public", "follow setting search_path"),
        ("select set_config('app.tenant', '1', false)", "follow setting app.tenant"),
        ("insert into audited values (1)", "follow setting app.last"),
        ("listen jobs", "follow LISTEN"),
        ("prepare p as select 1", "follow PREPARE"),
        ("prepare p as select 'now'::timestamptz", "pin PREPARE with the time"),
        ("select set_config(concat('app.', 'x'), '1', false)", "pin setting with a computed name"),
        ("select pg_advisory_lock_shared(1)", "pin advisory lock"),
        ("select pg_advisory_lock_shared(1)|select pg_advisory_unlock_shared(1)", "pin advisory lock"),
        ("select take_lock()|select take_lock()|select give_lock()", "pin advisory lock"),
        ("select take_lock()|select give_lock()", "pin advisory lock"),
        ("select take_lock()|select pg_advisory_unlock_all()", "pin advisory lock"),
        ("create temp table x (n int)", "pin temporary table"),
        ("create temp table x (n int)|drop table x", "pin temporary table"),
        ("create temp table x (n int)|discard all", "pin temporary table"),
        ("declare c cursor with hold for select 1", "pin cursor with hold"),
        ("declare c cursor with hold for select 1|close c", "pin cursor with hold"),
        ("declare c cursor with hold for select 1|close all", "pin cursor with hold"),
        ("declare c cursor with hold for select 1|discard temp", "pin cursor with hold"),
        ("select run('select 1')", "query unknown code"),
        ("select dblink_get_connections()", "limit extension state"),
        ("select setseed(0.5)", "follow random seed"),
        ("select nextval('t_id_seq')|select lastval()", "follow sequence value"),
    ];

    private readonly int _webPort = Ports.Reserve();
    private string _database = "";

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    /// <summary>Two clients run each case in turn. Both count as pinned only if the first has stayed pinned.</summary>
    [Theory]
    [InlineData("pool_mode=session", false)]
    [InlineData("pool_mode=session", true)]
    [InlineData("pool_mode=transaction transaction_state=ignore pool_size=1", false)]
    public async Task Clients_are_predicted_to_stay_pinned_exactly_if_they_would(string keys, bool prepares)
    {
        await using var pooler = await DcpProcess.StartAsync(await CreateConfigAsync(keys));
        await WaitForCatalogAsync(pooler);
        var isShared = keys.Contains("ignore", StringComparison.Ordinal);
        foreach (var (index, (script, expectedState)) in s_cases.Index())
        {
            var name = $"case{index}";
            await using var first = await RunAsync(pooler, "app", name, script, prepares);
            if (isShared)
                await (await RunAsync(pooler, "app", "cleaner", "discard all")).DisposeAsync();
            await using var second = await RunAsync(pooler, "app", name, script, prepares);
            await using var real = await RunAsync(pooler, "real", $"real{index}", $"{script}|select 1");
            var isPinned = (await ShowAsync(pooler, "DCP_CLIENTS")).Any(row =>
                row.Contains($"real{index}") && row[^1].Length > 0
            );

            var state = (await ShowAsync(pooler, "ADVICE_STATE")).Where(row =>
                row[2] == name && row[3] != "prepared statement"
            );
            var pinned = (await ShowAsync(pooler, "ADVICE")).Single(row => row[2] == name)[8];
            Assert.Equal(
                (script, expectedState, isPinned),
                (script, string.Join(", ", state.Select(row => $"{row[6]} {row[3]}")), pinned == "2")
            );
            if (isShared)
                await (await RunAsync(pooler, "app", "cleaner", "discard all")).DisposeAsync();
        }
    }

    [Theory]
    [InlineData("pool_mode=session", "0")]
    [InlineData("pool_mode=transaction transaction_state=ignore", "1")]
    [InlineData("pool_mode=transaction transaction_state=follow", "0")]
    public async Task State_is_said_to_leak_exactly_if_the_next_client_sees_it(string keys, string canLeak)
    {
        await using var pooler = await DcpProcess.StartAsync(await CreateConfigAsync($"{keys} pool_size=1"));
        await (await RunAsync(pooler, "app", "setter", "set app.tenant = 'secret'")).DisposeAsync();
        await using var next = await pooler.ConnectAsync("app", Users.Admin);

        var row = (await ShowAsync(pooler, "ADVICE_STATE")).Single(row => row[2] == "setter");
        Assert.Equal((canLeak, "set app.tenant = ?"), (row[5], row[8]));
        Assert.Equal(canLeak == "1", await next.ScalarAsync("select current_setting('app.tenant', true)") == "secret");
    }

    [Theory]
    [InlineData("pool_mode=session")]
    [InlineData("pool_mode=transaction transaction_state=ignore")]
    public async Task A_client_s_server_gets_the_same_statements_with_and_without_observing(string keys)
    {
        var config = await CreateConfigAsync($"{keys} pool_size=1");
        await using (var direct = await postgres.ConnectAsync(_database, Users.Admin))
            await direct.ExecuteAsync($"alter database {_database} set log_statement = 'all'");
        List<string[]> logs = [];
        foreach (var isOn in (string[])["0", "1"])
        {
            config.Settings["observe_traffic"] = isOn;
            await using var pooler = await DcpProcess.StartAsync(config);
            if (isOn == "1")
                await WaitForCatalogAsync(pooler);
            await using var client = await pooler.ConnectAsync("app", Users.Admin);
            var pid = await client.ScalarAsync($"select pg_backend_pid() as first_of_{_database}");
            foreach (var sql in s_cases.SelectMany(item => $"{item.Script}|discard all".Split('|')))
                await client.ExecuteAsync(sql);
            await client.ExecuteAsync("select 1 as last");

            var lines = await Eventually.MatchAsync(
                () =>
                    Task.FromResult(
                        postgres
                            .Server.Log.Split('\n')
                            .Where(line => line.Contains($"[{pid}]", StringComparison.Ordinal))
                            .Select(line => line[(line.IndexOf(']', StringComparison.Ordinal) + 1)..])
                            .SkipWhile(line => !line.EndsWith($"first_of_{_database}", StringComparison.Ordinal))
                            .ToArray()
                    ),
                lines => lines is [.., var last] && last.EndsWith("as last", StringComparison.Ordinal)
            );
            logs.Add(lines);
        }

        Assert.Equal(logs[0], logs[1]);
    }

    [Fact]
    public async Task The_report_ends_with_a_line_that_dcp_accepts_and_that_serves_the_same_clients()
    {
        var config = await CreateConfigAsync("pool_mode=session");
        config.Settings["defaults"] = "pgbouncer";
        await using var pooler = await DcpProcess.StartAsync(config);
        await RunTrafficAsync(pooler, transactions: 1000);

        var report = (await AdviseAsync(pooler)).EnsureSuccess();
        using var json = JsonDocument.Parse((await AdviseAsync(pooler, "--json")).EnsureSuccess().Output);

        const string keys = "pool_mode=transaction transaction_state=follow pool_size=4";
        Assert.EndsWith(
            $"\n[databases]\napp = {config.Databases["real"]} retry_drained=0 {keys}\n",
            report.Output,
            StringComparison.Ordinal
        );
        Assert.Contains("3 at the 99th percentile, 3 at the peak", report.Output, StringComparison.Ordinal);
        Assert.Contains("> select pg_advisory_lock_shared(?)\n", report.Output, StringComparison.Ordinal);
        var web = json.RootElement.GetProperty("applications").EnumerateArray().Last();
        Assert.Equal((4, 1), (web.GetProperty("clients").GetInt32(), web.GetProperty("pinned").GetInt32()));

        config.Databases["app"] = config.Databases["app"].Replace("pool_mode=session", keys, StringComparison.Ordinal);
        await pooler.ReloadAsync(config);
        await RunTrafficAsync(pooler, transactions: 10);
    }

    [Fact]
    public async Task Observing_is_off_by_default_and_can_begin_while_clients_are_connected()
    {
        var config = await CreateConfigAsync("pool_mode=session");
        config.Settings.Remove("observe_traffic");
        await using var pooler = await DcpProcess.StartAsync(config);
        await using var client = await RunAsync(pooler, "app", "early", "listen jobs");

        var result = await AdviseAsync(pooler);
        Assert.Equal((1, ""), (result.ExitCode, result.Output));
        Assert.Contains("Set observe_traffic = 1 in [pgbouncer]", result.Error, StringComparison.Ordinal);

        (await pooler.ConsoleAsync("SET observe_traffic = 1")).EnsureSuccess();
        await Eventually.TrueAsync(async () =>
            await client.ScalarAsync("select 1") == "1"
            && (await ShowAsync(pooler, "ADVICE")) is [[_, _, "early", .., var gaps, _, _]]
            && gaps.StartsWith("1 client connected before observing began", StringComparison.Ordinal)
        );

        (await pooler.ConsoleAsync("SET observe_traffic = 0")).EnsureSuccess();
        Assert.Empty(await ShowAsync(pooler, "ADVICE"));
    }

    [Fact]
    public async Task A_function_that_is_newer_than_the_catalog_copy_is_analyzed_after_its_only_call()
    {
        await using var pooler = await DcpProcess.StartAsync(await CreateConfigAsync("pool_mode=session"));
        await WaitForCatalogAsync(pooler);
        await using (var direct = await postgres.ConnectAsync(_database, Users.Admin))
            await direct.ExecuteAsync("create function enter() returns void language plpgsql as 'begin listen a; end'");

        await (await RunAsync(pooler, "app", "late", "select enter()")).DisposeAsync();

        await pooler.WaitForConsoleAsync("SHOW ADVICE_STATE", text =>
            text.Contains("|select enter()|calls enter, which runs LISTEN", StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task The_catalog_is_not_read_beyond_a_connection_limit_and_the_advice_says_so()
    {
        await using var pooler = await DcpProcess.StartAsync(
            await CreateConfigAsync("pool_mode=session max_db_connections=1")
        );
        await using var client = await RunAsync(pooler, "app", "limited", "listen jobs");

        await pooler.WaitForConsoleAsync("SHOW ADVICE", text =>
            text.Contains("triggers: max_db_connections has been reached", StringComparison.Ordinal)
        );
        Assert.Contains(await ShowAsync(pooler, "ADVICE_STATE"), row => row[3] == "LISTEN");
    }

    [Fact]
    public async Task The_dashboard_shows_the_advice_and_names_stay_text()
    {
        var config = await CreateConfigAsync("pool_mode=transaction transaction_state=ignore");
        config.ExtraSections = $"[web]\nlisten = 127.0.0.1:{_webPort}";
        await using var pooler = await DcpProcess.StartAsync(config);
        await pooler.WaitForLogAsync("(web)");
        await using var client = await RunAsync(pooler, "app", "<img src=x>", "create temp table x (n int)");

        var page = await browser.OpenPageAsync();
        await page.GoToAsync($"http://127.0.0.1:{_webPort}/");
        await page.WaitForFunctionAsync(
            """
            () => [...document.querySelectorAll('#advice-state tbody tr > *')].map(cell => cell.textContent).join('|')
                    .startsWith('<img src=x> · app/postgres|temporary table|1|yes|pin|')
                && document.querySelector('#advice-lines').textContent.includes('transaction_state=follow')
            """,
            BrowserFixture.WaitOptions
        );
        Assert.Equal(0, await page.EvaluateExpressionAsync<int>("document.images.length"));
        await page.BrowserContext.CloseAsync();
    }

    /// <summary>The entry "app" has these keys, and "real" is the same database in transaction pooling.</summary>
    private async Task<PoolerConfig> CreateConfigAsync(string keys)
    {
        _database = await postgres.CreateDatabaseAsync();
        await using (var direct = await postgres.ConnectAsync(_database, Users.Admin))
            await direct.ExecuteAsync(Schema);
        PoolerConfig config = new();
        var entry = $"host=127.0.0.1 port={postgres.Port} dbname={_database}";
        config.Databases["app"] = $"{entry} {keys}";
        config.Databases["real"] = entry;
        config.Settings["observe_traffic"] = "1";
        config.Settings["track_sequences"] = "always";
        return config.WithoutBackgroundWork();
    }

    private static async Task WaitForCatalogAsync(PoolerProcess pooler)
    {
        await (await RunAsync(pooler, "app", "first", "select take_lock()|select give_lock()")).DisposeAsync();
        await pooler.WaitForConsoleAsync("SHOW ADVICE_STATE", text =>
            text.Contains("calls take_lock", StringComparison.Ordinal)
        );
    }

    /// <summary>One client is pinned, two stay in a transaction, and a fourth runs transactions.</summary>
    private static async Task RunTrafficAsync(PoolerProcess pooler, int transactions)
    {
        await using var pinned = await RunAsync(pooler, "app", "web", "select pg_advisory_lock_shared(1)");
        await using var first = await RunAsync(pooler, "app", "web", "begin");
        await using var second = await RunAsync(pooler, "app", "web", "begin");
        var script = string.Join('|', Enumerable.Repeat("select 1", transactions));
        await using var busy = await RunAsync(pooler, "app", "web", script);
    }

    /// <param name="prepares">Each statement gets a name, and is prepared before it runs.</param>
    private static async Task<NpgsqlConnection> RunAsync(
        PoolerProcess pooler,
        string database,
        string application,
        string script,
        bool prepares = false
    )
    {
        NpgsqlSlimDataSourceBuilder builder = new(Connections.GetConnectionString(pooler.Port, database, Users.Admin));
        builder.ConnectionStringBuilder.ApplicationName = application;
        var source = builder.ConfigureTypeLoading(types => types.EnableTypeLoading(false)).Build();
        var client = await source.OpenConnectionAsync(Cancellation);
        foreach (var sql in script.Split('|'))
        {
            await using NpgsqlCommand command = new(sql, client);
            if (prepares)
                await command.PrepareAsync(Cancellation);
            await command.ExecuteNonQueryAsync(Cancellation);
        }

        return client;
    }

    private static async Task<string[][]> ShowAsync(PoolerProcess pooler, string subject) =>
        [.. (await pooler.ConsoleAsync($"SHOW {subject}")).EnsureSuccess().Lines.Select(line => line.Split('|'))];

    private static Task<ToolResult> AdviseAsync(PoolerProcess pooler, params string[] options) =>
        DcpProcess.RunAsync(["advise", pooler.Conninfo("pgbouncer", Users.Trust), .. options]);
}
