using System.Net;
using System.Text.RegularExpressions;
using Dcp.Client;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Web;

/// <summary>
/// The causes of slowness that only the database knows. They are staged together, because each takes seconds to count
/// as a problem. Each has a role of its own, which cannot see the statements of the others.
/// </summary>
public sealed class SlowPoolDiagnosisTests(BrowserFixture browser) : IClassFixture<BrowserFixture>, IDisposable
{
    private const string JobName = "<img src=x>";
    private const string Secret = "hunter2";

    private static readonly (string Name, int Size)[] s_pools =
    [
        ("small", 1),
        ("busy", 1),
        ("locked", 2),
        ("migrated", 5),
        ("hot", 4),
        ("queued", 5),
    ];

    private static readonly string[] s_expectedBusyProblems =
    [
        @"busy\|busy/busy\|.*the database is busy: .* on 1 core\. .* The top statement is ""do \?""",
        @"busy\|cores/busy\|.*the pool is full with 1 server connection, and on average [\d.]+ statements are using "
            + @"CPU or disk\. .* A larger pool helps only if the database has more than \d+ cores?\.",
    ];

    private static readonly string[] s_expectedProblems =
    [
        @"pool\|small/small\|.*too small with 1 server connection, and the database has spare capacity.* "
            + @"shop holds 1 connection\. The top statement is ""select pg_sleep\(\?\)""\. Raise pool_size",
        $@"lock\|locked/locked\|.*{JobName} \(client (\d+)\) holds a lock and has been idle in transaction for .*, "
            + @"after ""update locked set t = \?""\. 1 statement is waiting for it, such as ""delete from locked""\. "
            + @"1 client is waiting for a server connection.* KILL_CLIENT \1 ",
        @"lock\|migrated/migrated\|.*migration \(backend PID (\d+)\) holds a lock.* pg_terminate_backend\(\1\)",
        @"lock\|queued/queued\|.*report \(backend PID \d+\) holds a lock.* schema \(backend PID (\d+)\) is waiting for it in "
            + @"""alter table queued add n int"", and 2 statements are waiting behind that.* pg_cancel_backend\(\1\)",
        @"lock\|hot/hot\|.*transactions are waiting for each other's locks.*""update hot set t = \?",
    ];

    private readonly CancellationTokenSource _stop = new(TimeSpan.FromMinutes(5));
    private readonly List<SimpleQueryClient> _clients = [];
    private readonly List<Task> _loadTasks = [];

    public void Dispose()
    {
        foreach (var client in _clients)
            client.Dispose();
        _stop.Dispose();
    }

    [Fact]
    public async Task The_console_and_the_page_tell_a_small_pool_a_busy_database_and_locks_apart()
    {
        await using var server = await PostgresServer.StartAsync(
            new() { Hba = ["local all all trust", "host all all 127.0.0.1/32 trust"] }
        );
        var webPort = Ports.Reserve();
        await using var pooler = await StartPoolerAsync(server, webPort);
        try
        {
            await StartLoadAsync(server.Port, pooler.Port);
            foreach (var expected in s_expectedBusyProblems)
                await WaitForMatchAsync(pooler, "SHOW PROBLEMS", expected);

            // Stops the busy loop, because other tests need the CPU.
            (await pooler.ConsoleAsync("KILL busy")).EnsureSuccess();
            (await pooler.ConsoleAsync("KILL cores")).EnsureSuccess();
            await using (var admin = await server.ConnectAsync("app", Users.Admin))
                await admin.ExecuteAsync(
                    "select pg_terminate_backend(pid) from pg_stat_activity where usename = 'busy'"
                );
            foreach (var expected in s_expectedProblems)
                await WaitForMatchAsync(pooler, "SHOW PROBLEMS", expected);
            await WaitForMatchAsync(
                pooler,
                "SHOW HOLDERS",
                @"locked\|\d+\|shop\|.*\|running\|.*\|\d+\|\d+\|delete from locked\n"
            );

            var page = await browser.OpenPageAsync();
            await page.GoToAsync($"http://127.0.0.1:{webPort}");
            const string findProblemScript =
                "[...document.querySelectorAll('#problems li.bad button')].find(one => "
                + $"one.textContent.includes('{JobName}') && one.querySelector('.advice').textContent.includes('lock_timeout'))";
            await page.WaitForFunctionAsync(
                $"() => {{ const one = {findProblemScript}; one?.click(); return !!one; }}",
                BrowserFixture.WaitOptions
            );
            await page.WaitForFunctionAsync(
                "() => /idle in transaction.*blocked by.*delete from locked/.test(document.querySelector('#clients').textContent)",
                BrowserFixture.WaitOptions
            );
            Assert.Equal(0, await page.EvaluateExpressionAsync<int>("document.images.length"));
            await page.BrowserContext.CloseAsync();
            Assert.DoesNotContain(
                Secret,
                (await pooler.ConsoleAsync("SHOW PROBLEMS")).Output,
                StringComparison.Ordinal
            );
            await FollowRemediesAsync(server, pooler);
        }
        finally
        {
            await _stop.CancelAsync();
            await Task.WhenAll(_loadTasks)
                .ConfigureAwait(
                    ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext
                );
        }

        Assert.DoesNotContain(Secret, await pooler.StopAndReadLogAsync(), StringComparison.Ordinal);
    }

    /// <summary>Runs the commands as they are printed. The busy pool's statements have already been stopped.</summary>
    private static async Task FollowRemediesAsync(PostgresServer server, PoolerProcess pooler)
    {
        await using var admin = await server.ConnectAsync("app", Users.Admin);
        await admin.ExecuteAsync($"select {await FindCommandAsync("queued", @"pg_cancel_backend\(\d+\)")}");
        await admin.ExecuteAsync($"select {await FindCommandAsync("migrated", @"pg_terminate_backend\(\d+\)")}");
        (await pooler.ConsoleAsync(await FindCommandAsync("locked", @"KILL_CLIENT \d+"))).EnsureSuccess();
        foreach (var problem in (string[])["lock|queued/", "lock|migrated/", "lock|locked/", "busy|busy/"])
            await pooler.WaitForEndOfProblemAsync(problem);

        async Task<string> FindCommandAsync(string pool, string pattern) =>
            Regex.Match(await pooler.WaitForProblemAsync($"lock|{pool}/"), pattern).Value;
    }

    private static async Task<PoolerProcess> StartPoolerAsync(PostgresServer server, int webPort)
    {
        PoolerConfig config = new() { ExtraSections = $"[web]\nlisten = 127.0.0.1:{webPort}\ninsecure = no-auth" };
        config.Settings["pool_mode"] = "transaction";
        config.Settings["query_wait_timeout"] = "0";
        await using var admin = await server.ConnectAsync("app", Users.Admin);
        foreach (var (name, size) in s_pools)
        {
            await admin.ExecuteAsync(
                $"create role {name} login; create table {name} as select text 'a' as t; grant all on {name} to {name}"
            );
            config.Databases[name] = $"host=127.0.0.1 port={server.Port} dbname=app user={name} pool_size={size}";
        }

        // The same load, once without the number of cores.
        config.Databases["cores"] = config.Databases["busy"];
        config.Databases["busy"] += " auto_pool_cores=1";
        var pooler = await DcpProcess.StartAsync(config);
        await pooler.WaitForLogAsync("(web)");
        return pooler;
    }

    private async Task StartLoadAsync(int databasePort, int poolerPort)
    {
        var job = await ConnectAsync(poolerPort, "locked", JobName);
        var migration = await ConnectAsync(databasePort, "app", "migration");
        await migration.QueryAsync("begin; update migrated set t = 'b'", _stop.Token);
        var report = await ConnectAsync(databasePort, "app", "report");
        await report.QueryAsync("alter table queued owner to queued", _stop.Token);
        await report.QueryAsync("begin; select from queued", _stop.Token);
        var schemaChange = await ConnectAsync(databasePort, "app", "schema", "queued");
        _loadTasks.Add(RepeatAsync(schemaChange, "alter table queued add n int"));
        await using (var observer = await Connections.OpenAsync(databasePort, "app", Users.Admin))
            await observer.WaitUntilWaitingForLockAsync("app");

        // A login may need a server, so all clients log in before any pool is full.
        List<(SimpleQueryClient Client, string Sql)> clientQueries = [];
        foreach (
            var (pool, clientCount, sql) in ((string, int, string)[])
                [
                    ("small", 2, "select pg_sleep(600)"),
                    ("locked", 2, "delete from locked"),
                    ("migrated", 1, "delete from migrated"),
                    ("queued", 2, "select from queued"),
                    ("hot", 12, "update hot set t = 'c'; select pg_sleep(0.05)"),
                    ("busy", 2, "do 'begin loop end loop; end'"),
                    ("cores", 2, "do 'begin loop end loop; end'"),
                ]
        )
        {
            for (var i = 0; i < clientCount; i++)
                clientQueries.Add((await ConnectAsync(poolerPort, pool, "shop"), sql));
        }

        await job.QueryAsync("begin", _stop.Token);
        await job.QueryAsync($"update locked set t = '{Secret}'", _stop.Token);
        _loadTasks.AddRange(clientQueries.Select(entry => RepeatAsync(entry.Client, entry.Sql)));
    }

    private async Task RepeatAsync(SimpleQueryClient client, string sql)
    {
        while (true)
            await client.QueryAsync(sql, _stop.Token);
    }

    private async Task<SimpleQueryClient> ConnectAsync(
        int port,
        string database,
        string application,
        string user = Users.Admin
    )
    {
        SimpleQuerySettings login = new(
            new IPEndPoint(IPAddress.Loopback, port),
            user,
            database,
            Users.Password,
            application
        );
        _clients.Add(await SimpleQueryClient.ConnectAsync(login, _stop.Token));
        return _clients[^1];
    }

    private static Task<string> WaitForMatchAsync(PoolerProcess pooler, string command, string pattern) =>
        Eventually.MatchAsync(
            async () => (await pooler.ConsoleAsync(command)).Output,
            response => Regex.IsMatch(response, pattern),
            seconds: 300,
            source: pattern
        );
}
