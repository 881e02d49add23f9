using System.Text.RegularExpressions;
using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.Takeover;

/// <summary>The old and the new process share the limits, and the clients of both are served.</summary>
public sealed class SharedLimitsTests(PostgresFixture postgres) : IAsyncLifetime
{
    private readonly ProcessChain _chain = new();
    private readonly List<NpgsqlConnection> _clients = [];
    private NpgsqlConnection _direct = null!;
    private string _database = "";

    public async ValueTask InitializeAsync()
    {
        _database = await postgres.CreateDatabaseAsync();
        _clients.Add(_direct = await postgres.Server.ConnectAsync("postgres", Users.Admin));
        _chain.Config.Databases["app"] = $"host=127.0.0.1 port={postgres.Port} dbname={_database}";
    }

    public async ValueTask DisposeAsync()
    {
        await _chain.DisposeAsync();
        foreach (var client in _clients)
            await client.DisposeAsync();
    }

    [Theory]
    [InlineData("max_db_connections", 4)]
    [InlineData("max_user_connections", 4)]
    [InlineData("max_host_connections", 4)]
    [InlineData("default_pool_size", 3)]
    public async Task A_listener_strands_no_busy_server_and_its_own_queries_get_one(string limit, int value)
    {
        _chain.Config.Settings[limit] = $"{value}";
        await _direct.ExecuteAsync($"alter database {_database} connection limit 4");

        // Only the new process can end the pause after a refused login.
        (_chain.Config.Settings["server_fast_login"], _chain.Config.Settings["server_login_retry"]) = ("0", "3600");
        await _chain.StartAsync();
        var listener = await ConnectAsync("listen jobs");
        NpgsqlConnection[] workers =
        [
            await ConnectAsync("begin; select"),
            await ConnectAsync("begin; select"),
            await ConnectAsync("begin; select"),
        ];

        await _chain.RestartAsync();
        await RunAllAsync("commit");
        for (var round = 0; round < 2; round++)
        {
            await WaitForOldPoolAsync(clients: 1);
            await RunAllAsync("begin; select");
            await WaitForOldPoolAsync(clients: 1, servers: 1);
            await RunAllAsync("commit");
            Assert.Equal("1", await listener.ScalarAsync("select count(*) from pg_sleep(0)"));
        }

        Task RunAllAsync(string sql) => Task.WhenAll(workers.Select(worker => worker.ExecuteAsync(sql)));
    }

    [Fact]
    public async Task The_servers_of_all_old_processes_count_until_the_remedy_ends_them()
    {
        _chain.Config.Settings["max_db_connections"] = "4";
        await _chain.StartAsync();
        List<PoolerProcess> oldProcesses = [];
        for (var i = 0; i < 3; i++)
        {
            await ConnectAsync("create temp table mine ()");
            oldProcesses.Add(_chain.Current);
            await _chain.RestartAsync();
        }

        foreach (var old in oldProcesses)
            await WaitForProblemAsync(
                $"old process {old.Pid} \\({DcpProcess.VersionPattern}\\) still has 1 client .*RECONNECT.*kill {old.Pid}"
            );
        var second = await ConnectAsync("select");
        await ConnectAsync("begin; select");
        var waiting = second.ExecuteAsync("begin; select");
        await _chain.Current.WaitForConsoleAsync("SHOW CLIENTS", rows =>
            rows.Contains("|waiting|", StringComparison.Ordinal)
        );
        await Eventually.EqualAsync("4", CountConnectionsAsync);
        Assert.False(waiting.IsCompleted);

        oldProcesses[0].Signal(Signals.Term);
        await waiting;
        await _chain.RunAsync("RECONNECT");
        foreach (var old in oldProcesses)
            Assert.Equal(0, await old.WaitForExitAsync());
        await _chain.Current.WaitForEndOfProblemAsync("old_process|");
    }

    [Fact]
    public async Task If_the_old_process_has_the_whole_limit_one_more_server_is_opened_and_reported()
    {
        _chain.Config.Settings["max_db_connections"] = "2";
        await _chain.StartAsync();
        NpgsqlConnection[] holders = [await ConnectAsync("begin; select"), await ConnectAsync("begin; select")];

        await _chain.RestartAsync();
        var second = await ConnectAsync("select");
        var first = await ConnectAsync("begin; select");
        var waiting = second.ExecuteAsync("select pg_sleep(0)");
        await WaitForProblemAsync("max_db_connections of app is 2, and is exceeded by 1");
        await Eventually.EqualAsync("3", CountConnectionsAsync);
        Assert.False(waiting.IsCompleted);

        foreach (var client in holders.Append(first))
            await client.ExecuteAsync("commit");
        await waiting;
        Assert.Equal(0, await _chain.First.WaitForExitAsync());
        await Eventually.MatchAsync(CountConnectionsAsync, count => count is "1" or "2");
    }

    [Fact]
    public async Task A_pinned_old_client_takes_nothing_from_the_size_of_a_pool_with_overflow()
    {
        _chain.Config.Settings["default_pool_size"] = "2";
        await _chain.StartAsync();
        await ConnectAsync("select pg_advisory_lock(7)");
        await _chain.RestartAsync();

        await ConnectAsync("begin; select");
        await ConnectAsync("begin; select");

        await Eventually.EqualAsync("3", CountConnectionsAsync);
    }

    [Fact]
    public async Task An_old_process_keeps_its_idle_server_until_another_client_waits()
    {
        _chain.Config.Settings["max_db_connections"] = "3";
        await _direct.ExecuteAsync($"alter database {_database} connection limit 3");
        await _chain.StartAsync();
        var listener = await ConnectAsync("listen jobs");
        await _chain.RestartAsync();

        // The idle timeout of a handover is far shorter than this pause.
        await Eventually.TrueAsync(async () =>
        {
            var backend = await listener.ScalarAsync("select pg_backend_pid()");
            await Delay.ElapseAsync(TimeSpan.FromSeconds(2));
            return backend == await listener.ScalarAsync("select pg_backend_pid()");
        });

        await ConnectAsync("begin; select");
        await ConnectAsync("begin; select");
        await WaitForOldPoolAsync(clients: 1, servers: 1);
    }

    [Fact]
    public async Task An_old_process_that_keeps_more_than_its_share_is_named_as_the_cause()
    {
        _chain.Config.Settings["default_pool_size"] = "4";
        await _chain.StartAsync();
        NpgsqlConnection[] holders =
        [
            await ConnectAsync("begin; select"),
            await ConnectAsync("begin; select"),
            await ConnectAsync("begin; select"),
        ];
        await _chain.RestartAsync();
        var (first, second) = (await ConnectAsync("select"), await ConnectAsync("select"));
        await first.ExecuteAsync("begin; select");
        var waiting = second.ExecuteAsync("select pg_sleep(0)");

        await WaitForProblemAsync($"old processes use 3 while clients wait here.*kill {_chain.First.Pid}");

        await holders[0].ExecuteAsync("commit");
        await waiting;
    }

    private async Task<NpgsqlConnection> ConnectAsync(string sql)
    {
        var client = await _chain.Current.ConnectAsync();
        _clients.Add(client);
        await client.ExecuteAsync(sql);
        return client;
    }

    private Task<string?> CountConnectionsAsync() =>
        _direct.ScalarAsync($"select count(*) from pg_stat_activity where datname = '{_database}'");

    private Task WaitForOldPoolAsync(int clients, int? servers = null) =>
        _chain.Current.WaitForConsoleAsync("SHOW OLD_POOLS", rows =>
            rows.Contains(
                $"|app|{Users.Trust}|{clients}|{(servers is null ? "" : $"{servers}|")}",
                StringComparison.Ordinal
            )
        );

    private Task WaitForProblemAsync(string pattern) =>
        _chain.Current.WaitForConsoleAsync("SHOW PROBLEMS", rows => Regex.IsMatch(rows, pattern));
}
