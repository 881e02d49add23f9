using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.Admin;

/// <summary>The lines of <c>dcp advise</c> are pasted as printed, while clients are connected and working.</summary>
public sealed class AppliedAdviceTests(PostgresFixture postgres) : IAsyncLifetime
{
    private const string Leak = "CAN REACH OTHER CLIENTS";

    private readonly PoolerConfig _config = PoolerConfig.For(
        postgres.Server,
        ("defaults", "pgbouncer"),
        ("observe_traffic", 1)
    );
    private readonly List<NpgsqlConnection> _clients = [];
    private PoolerProcess _pooler = null!;

    private string Host => _config.Databases["*"];

    public async ValueTask InitializeAsync() => _pooler = await DcpProcess.StartAsync(_config);

    public async ValueTask DisposeAsync()
    {
        foreach (var client in _clients)
            await client.DisposeAsync();
        await _pooler.DisposeAsync();
    }

    [Fact]
    public async Task A_smaller_transaction_pool_serves_new_clients_next_to_the_old_sessions()
    {
        await ConfigureAsync("pool_mode=session pool_size=10");
        var (sessions, unused) = (await ConnectAsync(10), await ConnectAsync(3));
        foreach (var session in sessions)
            await RepeatAsync(session, "set app.mine = 'yes'", 101);

        var (report, notices) = await ApplyAsync();

        Assert.Contains("add up to 2 server connections", report, StringComparison.Ordinal);
        Assert.Contains("still applies to 10 clients", notices, StringComparison.Ordinal);
        foreach (var client in unused.Concat(await ConnectAsync(3)))
            Assert.Null(await client.ScalarAsync("select current_setting('app.mine', true)"));
        foreach (var session in sessions)
        {
            Assert.Equal("yes", await session.ScalarAsync("show app.mine"));
            await session.CloseAsync();
        }

        await _pooler.WaitForConsoleAsync("SHOW SERVERS", servers => servers.Count('\n') <= 2);
    }

    [Fact]
    public async Task A_database_of_the_wildcard_keeps_its_host_and_its_rare_peak_and_other_entries_stay()
    {
        _config.Databases["migrations"] = $"{Host} dbname=app pool_mode=session pool_size=10";
        await _pooler.ReloadAsync(_config);
        var jobs = await ConnectAsync(6);
        await using var otherUser = await _pooler.ConnectAsync("app", Users.Admin);
        await Task.WhenAll(RepeatAsync(jobs[0], "select 1", 1000), RepeatAsync(otherUser, "select 1", 1000));
        await RunNightAsync();

        var (report, _) = await ApplyAsync();

        Assert.EndsWith(
            $"reload. [databases] app = {Host} pool_mode=transaction transaction_state=follow pool_size=6",
            report,
            StringComparison.Ordinal
        );
        Assert.Contains("add up to 12 server connections", report, StringComparison.Ordinal);
        await RunNightAsync();

        async Task RunNightAsync()
        {
            await Task.WhenAll(jobs.Select(job => job.ExecuteAsync("begin")));
            await Task.WhenAll(jobs.Select(job => job.ExecuteAsync("commit")));
        }
    }

    [Theory]
    [InlineData("pool_mode=session", "select 1", "pool_mode=transaction transaction_state=follow")]
    [InlineData("pool_size=7", "select 1", "pool_mode=transaction transaction_state=follow pool_size=2")]
    public async Task The_line_harms_no_other_user_of_the_database(string userKeys, string sql, string expected)
    {
        _config.UserSettings[Users.Admin] = userKeys;
        await ConfigureAsync("pool_mode=session");
        await using var otherUser = await _pooler.ConnectAsync("app", Users.Admin);
        await Task.WhenAll(
            RepeatAsync((await ConnectAsync(1))[0], "select 1", 1000),
            RepeatAsync(otherUser, sql, 1000)
        );

        await ApplyAsync();

        Assert.Equal($"{Host} {expected}", _config.Databases["app"]);
    }

    [Fact]
    public async Task A_pool_whose_clients_call_lastval_is_advised_to_track_sequences()
    {
        await ConfigureAsync($"dbname={await postgres.CreateDatabaseAsync()} pool_mode=session pool_size=1");
        await (await ConnectAsync(1))[0].ExecuteAsync("create sequence ids; select nextval('ids'); select lastval()");

        await ApplyAsync();

        Assert.EndsWith(
            "pool_mode=transaction transaction_state=follow track_sequences=always",
            _config.Databases["app"],
            StringComparison.Ordinal
        );
        var clients = await ConnectAsync(2);
        var ownId = await clients[0].ScalarAsync("select nextval('ids')");
        await clients[1].ExecuteAsync("select nextval('ids')");
        Assert.Equal(ownId, await clients[0].ScalarAsync("select lastval()"));
    }

    [Fact]
    public async Task A_quiet_pool_gets_room_for_its_pins()
    {
        const string work = "create temp table if not exists scratch (n int)";
        await ConfigureAsync("pool_size=3");
        foreach (var worker in await ConnectAsync(4))
            await worker.ExecuteAsync(work);

        await ApplyAsync();

        foreach (var worker in await ConnectAsync(4))
            await worker.ExecuteAsync(work);
        Assert.Equal("1", await (await ConnectAsync(1))[0].ScalarAsync("select 1"));
    }

    [Fact]
    public async Task A_leak_is_reported_until_the_advised_commands_have_ended_it()
    {
        await ConfigureAsync("pool_size=1");
        await (await ConnectAsync(1))[0].ExecuteAsync("set lock_timeout = '7s'");
        Assert.Matches("RECONNECT_CLIENTS app.*RECONNECT app", (await ApplyAsync()).Report);
        Assert.Matches($"{Leak}.*still applies to 1 client", await AdviseAsync());

        (await _pooler.ConsoleAsync("RECONNECT_CLIENTS app 0")).EnsureSuccess();
        await _pooler.WaitForConsoleAsync("SHOW ADVICE", advice =>
            advice.Contains("|Run RECONNECT app", StringComparison.Ordinal)
        );
        Assert.Contains(Leak, await AdviseAsync(), StringComparison.Ordinal);

        (await _pooler.ConsoleAsync("RECONNECT app")).EnsureSuccess();
        (await _pooler.ConsoleAsync("WAIT_CLOSE app")).EnsureSuccess();
        Assert.DoesNotMatch($"{Leak}|RECONNECT", await AdviseAsync());
        Assert.Equal("0", await (await ConnectAsync(1))[0].ScalarAsync("show lock_timeout"));
    }

    private static async Task RepeatAsync(NpgsqlConnection client, string sql, int count)
    {
        for (var i = 0; i < count; i++)
            await client.ExecuteAsync(sql);
    }

    private Task ConfigureAsync(string keys)
    {
        _config.Databases["app"] = $"{Host} {keys}";
        return _pooler.ReloadAsync(_config);
    }

    private async Task<NpgsqlConnection[]> ConnectAsync(int count)
    {
        for (var i = 0; i < count; i++)
            _clients.Add(await _pooler.ConnectAsync());
        return [.. _clients[^count..]];
    }

    /// <summary>The report on one line.</summary>
    private async Task<string> AdviseAsync()
    {
        var result = await DcpProcess.RunAsync(["advise", _pooler.Conninfo("pgbouncer", Users.Admin)]);
        return string.Join(
            ' ',
            result.EnsureSuccess().Output.Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries)
        );
    }

    /// <summary>Pastes the line, and reloads while the first client runs queries.</summary>
    private async Task<(string Report, string Notices)> ApplyAsync()
    {
        var report = await AdviseAsync();
        _config.Databases["app"] = report.Split("[databases] app = ")[1];
        await _pooler.RewriteAsync(_config);
        var reload = _pooler.ConsoleAsync("RELOAD");
        while (!reload.IsCompleted)
            await _clients[0].ExecuteAsync("select 1");
        return (report, (await reload).EnsureSuccess().Error);
    }
}
