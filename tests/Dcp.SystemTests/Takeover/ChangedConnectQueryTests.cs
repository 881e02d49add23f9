using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.Takeover;

/// <summary>A changed connect_query has the same effect on clients after a reload and an online restart.</summary>
public sealed class ChangedConnectQueryTests(PostgresFixture postgres) : IAsyncDisposable
{
    private const string Message = "connect_query has changed: connect again";

    private readonly ProcessChain _chain = new();

    public ValueTask DisposeAsync() => _chain.DisposeAsync();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task RECONNECT_disconnects_only_the_clients_whose_settings_differ(bool isRestart)
    {
        const string OwnValue = "select set_config(''app.server'', pg_backend_pid()::text, false)";
        _chain.Config.Settings.Remove("ignore_startup_parameters");
        Configure(("changed", "set work_mem = 777"), ("reworded", "set work_mem = 777"), ("varying", OwnValue));
        await _chain.StartAsync();
        await using var changed = await _chain.Current.ConnectAsync("changed");
        await using var reworded = await _chain.Current.ConnectAsync("reworded");
        await using var varying = await _chain.Current.ConnectAsync("varying");
        await using var chosen = await ConnectWithWorkMemoryAsync("changed", "777");

        Configure(("changed", "set work_mem = 888"), ("reworded", "set work_mem to ''777kB''"));
        await ApplyAsync(isRestart);
        await changed.ExecuteAsync("reset all");
        Assert.Equal("777kB", await changed.ScalarAsync("show work_mem"));
        await varying.ExecuteAsync("select");
        await _chain.RunAsync("RECONNECT");

        var error = await Assert.ThrowsAsync<PostgresException>(() => changed.ExecuteAsync("select"));
        Assert.EndsWith(Message, error.MessageText, StringComparison.Ordinal);
        foreach (var client in new[] { reworded, chosen })
            Assert.Equal("777kB", await client.ScalarAsync("show work_mem"));
        await varying.ExecuteAsync("select");
        await _chain.RunAsync("RECONNECT");
        Assert.Equal("1", await varying.ScalarAsync("select 1"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task With_PgBouncers_defaults_clients_stay_and_get_what_they_get_from_PgBouncer(bool isRestart)
    {
        const string Sql =
            "select concat_ws(' ', current_user, current_setting('work_mem'), current_setting('geqo'), "
            + "current_setting('TimeZone'))";
        var before = ("app", "set work_mem = 777; set geqo = off; set timezone = ''Asia/Tokyo''");
        var after = ("app", $"set work_mem = 888; set role {Users.Trust}; set timezone = ''Europe/Oslo''");
        Configure(before);
        await using var peer = await PgBouncerProcess.StartAsync(CopyEntries());
        await using var peerClient = await peer.ConnectAsync("app", Users.Admin);
        _chain.Config.Settings["defaults"] = "pgbouncer";
        await _chain.StartAsync();
        await using var client = await _chain.Current.ConnectAsync("app", Users.Admin);
        Assert.Equal(await peerClient.ScalarAsync(Sql), await client.ScalarAsync(Sql));

        Configure(after);
        await peer.ReloadAsync(CopyEntries());
        await ApplyAsync(isRestart);
        (await peer.ConsoleAsync("RECONNECT")).EnsureSuccess();
        await _chain.RunAsync("RECONNECT");

        Assert.Equal($"{Users.Trust} 888kB on Asia/Tokyo", await peerClient.ScalarAsync(Sql));
        Assert.Equal($"{Users.Trust} 888kB on Asia/Tokyo", await client.ScalarAsync(Sql));

        PoolerConfig CopyEntries() => new() { Databases = { ["app"] = _chain.Config.Databases["app"] } };
    }

    /// <summary>In the slow tests, the first process is the last release, which does not send the query.</summary>
    [Fact]
    public async Task An_unchanged_query_disconnects_no_inherited_client()
    {
        Configure(("app", "set work_mem = 777"));
        await _chain.StartAsync();
        await using var client = await _chain.Current.ConnectAsync();

        await ApplyAsync(isRestart: true);
        await ApplyAsync(isRestart: true);
        await _chain.RunAsync("RECONNECT");

        await client.ExecuteAsync("reset all");
        Assert.Equal("777kB", await client.ScalarAsync("show work_mem"));
    }

    private void Configure(params (string Name, string Query)[] entries)
    {
        foreach (var (name, query) in entries)
            _chain.Config.Databases[name] = $"host=127.0.0.1 port={postgres.Port} dbname=app connect_query='{query}'";
    }

    private async Task<NpgsqlConnection> ConnectWithWorkMemoryAsync(string database, string value)
    {
        var connectionString = Connections.GetConnectionString(_chain.Current.Port, database, Users.Trust);
        NpgsqlConnection connection = new($"{connectionString};Options=-c work_mem={value}");
        await connection.OpenAsync(TestContext.Current.CancellationToken);
        return connection;
    }

    private Task ApplyAsync(bool isRestart) =>
        isRestart ? _chain.RestartCompletelyAsync() : _chain.Current.ReloadAsync(_chain.Config);
}
