using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.Takeover;

/// <summary>Busy listeners stay on the old process, and the two processes split each limit by demand.</summary>
public sealed class LimitSplitTests(PostgresFixture postgres) : IAsyncLifetime
{
    private readonly ProcessChain _chain = new();
    private readonly List<NpgsqlConnection> _clients = [];
    private readonly List<(string Kind, Task Task)> _loops = [];
    private volatile string[] _stoppedKinds = [];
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
        await StopAsync("web", "jobs", "mail").ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _chain.DisposeAsync();
        foreach (var client in _clients)
            await client.DisposeAsync();
    }

    /// <remarks>The shared LISTEN connection counts under every limit but the pool's size.</remarks>
    [Theory]
    [InlineData("default_pool_size", 6, false)]
    [InlineData("max_db_connections", 7, true)]
    [InlineData("max_user_connections", 7, false)]
    [InlineData("max_host_connections", 7, false)]
    public async Task Each_process_gets_half_or_all_that_the_other_leaves(string limit, int value, bool isEnforced)
    {
        _chain.Config.Settings[limit] = $"{value}";
        if (isEnforced)
            await _direct.ExecuteAsync($"alter database {_database} connection limit {value}");
        await _chain.StartAsync();
        await StartAsync("jobs", 8, "listen jobs");
        await WaitForRunningAsync("jobs 6");

        await _chain.RestartAsync();
        await StartAsync("web", 8);
        await WaitForRunningAsync("jobs 3, web 3");

        await StopAsync("web");
        await WaitForRunningAsync("jobs 6");
        await StopAsync("jobs");
    }

    [Fact]
    public async Task Pinned_clients_stay_connected_and_the_processes_split_the_rest()
    {
        (_chain.Config.Settings["default_pool_size"], _chain.Config.Settings["pinned_overflow"]) = ("8", "0");
        await _chain.StartAsync();
        List<NpgsqlConnection> holders = [];
        for (var i = 0; i < 4; i++)
            holders.Add(await ConnectAsync($"select pg_advisory_lock({i})", Users.Trust));
        await StartAsync("jobs", 6, "listen jobs");

        await _chain.RestartAsync();
        await StartAsync("web", 6);

        await WaitForRunningAsync("jobs 2, web 2");
        foreach (var (i, holder) in holders.Index())
            Assert.Equal("True", await holder.ScalarAsync($"select pg_advisory_unlock({i})"));
        await StopAsync("web", "jobs");
    }

    [Fact]
    public async Task Two_old_logins_share_their_half()
    {
        _chain.Config.Settings["max_db_connections"] = "9";
        await _chain.StartAsync();
        await StartAsync("jobs", 6, "listen jobs");
        await StartAsync("mail", 6, "listen jobs", Users.Plain);

        await _chain.RestartAsync();
        await StartAsync("web", 6);

        await WaitForRunningAsync("jobs 2, mail 2, web 4");
        await StopAsync("web", "jobs", "mail");
    }

    [Fact]
    public async Task An_old_process_splits_its_half_with_an_older_one()
    {
        _chain.Config.Settings["default_pool_size"] = "8";
        await _chain.StartAsync();
        await StartAsync("jobs", 6, "listen jobs");
        await _chain.RestartAsync();
        await StartAsync("mail", 6, "listen jobs");
        await _chain.RestartAsync();
        await StartAsync("web", 6);

        await WaitForRunningAsync("jobs 2, mail 2, web 4");
        await StopAsync("web", "jobs", "mail");
    }

    [Theory]
    [InlineData("default_pool_size", 6, 0)]
    [InlineData("default_pool_size", 2, 4)]
    [InlineData("max_db_connections", 7, 0)]
    public async Task An_old_job_gets_more_than_half_if_it_needs_its_connections_at_once(
        string limit,
        int value,
        int reserve
    )
    {
        var settings = _chain.Config.Settings;
        (settings[limit], settings["reserve_pool_size"], settings["reserve_pool_timeout"]) = (
            $"{value}",
            $"{reserve}",
            "0.1"
        );
        await _chain.StartAsync();
        List<NpgsqlConnection> job = [];
        while (job.Count < 5)
            job.Add(await ConnectAsync("listen jobs", Users.Trust));
        await _chain.RestartAsync();
        await StartAsync("web", 6);
        await WaitForRunningAsync("web 6");

        await Task.WhenAll(job.Select(client => client.ExecuteAsync("begin")));

        foreach (var client in job)
            Assert.Equal("jobs", await client.ScalarAsync("select pg_listening_channels(); commit"));
        await StopAsync("web");
    }

    private async Task<NpgsqlConnection> ConnectAsync(string sql, string user)
    {
        var client = await _chain.Current.ConnectAsync(user: user);
        _clients.Add(client);
        await client.ExecuteAsync(sql);
        return client;
    }

    private async Task StartAsync(string kind, int count, string setup = "select", string user = Users.Trust)
    {
        List<NpgsqlConnection> clients = [];
        while (clients.Count < count)
            clients.Add(await ConnectAsync(setup, user));
        _loops.AddRange(clients.Select(client => (kind, RunAsync(client))));

        async Task RunAsync(NpgsqlConnection client)
        {
            await using (client)
            {
                while (!_stoppedKinds.Contains(kind))
                    await client.ExecuteAsync($"select '{kind}', pg_sleep(0.3)");
            }
        }
    }

    /// <summary>Fails if one of these clients has had an error.</summary>
    private Task StopAsync(params string[] kinds)
    {
        _stoppedKinds = [.. _stoppedKinds, .. kinds];
        return Task.WhenAll(_loops.Where(loop => kinds.Contains(loop.Kind)).Select(loop => loop.Task));
    }

    /// <summary>Waits until the database runs this many statements of each kind, several times in a row.</summary>
    private Task WaitForRunningAsync(string expected) =>
        Eventually.EqualAsync(
            expected,
            async () =>
            {
                var running = expected;
                for (var i = 0; i < 4 && running == expected; i++)
                    running = await _direct.ScalarAsync(
                        $"""
                        select string_agg(kind || ' ' || count, ', ' order by kind), pg_sleep(0.2) from (
                            select split_part(query, '''', 2) as kind, count(*) from pg_stat_activity
                            where datname = '{_database}' and wait_event = 'PgSleep' group by 1) kinds
                        """
                    );
                return running;
            },
            () => _chain.Current.Log
        );
}
