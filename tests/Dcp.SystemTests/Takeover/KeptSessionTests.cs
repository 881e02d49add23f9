using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.Takeover;

/// <summary>An online restart leaves a client as a reload would.</summary>
public sealed class KeptSessionTests(PostgresFixture postgres) : IAsyncDisposable
{
    private readonly ProcessChain _chain = new();

    public ValueTask DisposeAsync() => _chain.DisposeAsync();

    [Theory]
    [InlineData("pool_mode", "statement")]
    [InlineData("pool_mode", "session")]
    [InlineData("transaction_state", "ignore")]
    [InlineData("defaults", "pgbouncer")]
    public async Task A_client_keeps_its_modes(string setting, string value)
    {
        await StartAsync("pool_size=1");
        await using var first = await _chain.Current.ConnectAsync();
        await using var second = await _chain.Current.ConnectAsync();

        _chain.Config.Settings[setting] = value;
        await _chain.RestartCompletelyAsync();
        await first.ExecuteAsync("begin");
        await first.ExecuteAsync("set app.tenant = 'first'; commit");
        await second.ExecuteAsync("set app.tenant = 'second'");

        Assert.Equal("first", await first.ScalarAsync("show app.tenant"));
        Assert.Equal("second", await second.ScalarAsync("show app.tenant"));
    }

    [Fact]
    public async Task A_session_that_has_had_no_server_takes_the_new_mode()
    {
        await StartAsync("pool_size=1 pool_mode=session");
        await (await _chain.Current.ConnectAsync()).DisposeAsync();
        await using var first = await _chain.Current.ConnectAsync();
        await using var second = await _chain.Current.ConnectAsync();

        Configure("pool_size=1 pool_mode=transaction");
        await _chain.RestartCompletelyAsync();

        Assert.Equal(await GetBackendAsync(first), await GetBackendAsync(second));
    }

    [Fact]
    public async Task A_session_moves_after_a_pause_that_was_undone()
    {
        await StartAsync("pool_mode=session");
        await using var client = await _chain.Current.ConnectAsync();
        var backend = await GetBackendAsync(client);
        Assert.NotEqual(0, (await _chain.Current.ConsoleAsync("PAUSE app 0.1")).ExitCode);

        await _chain.RestartCompletelyAsync();

        Assert.Equal(backend, await GetBackendAsync(client));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_removed_tcp_user_timeout_no_longer_ends_a_client_that_does_not_read(bool isRestart)
    {
        _chain.Config.Settings["tcp_user_timeout"] = "1000";
        await StartAsync("pool_mode=session");
        await using var inherited = await _chain.Current.ConnectAsync();
        await GetBackendAsync(inherited);

        _chain.Config.Settings.Remove("tcp_user_timeout");
        await (isRestart ? _chain.RestartCompletelyAsync() : _chain.Current.ReloadAsync(_chain.Config));
        await using var later = await _chain.Current.ConnectAsync();

        NpgsqlConnection[] clients = isRestart ? [inherited, later] : [later];
        Assert.All(await Task.WhenAll(clients.Select(ReadAfterPauseAsync)), count => Assert.Equal(300, count));
    }

    private static async Task<int> ReadAfterPauseAsync(NpgsqlConnection client)
    {
        var cancellation = TestContext.Current.CancellationToken;
        await using NpgsqlCommand command = new("select repeat('x', 100000) from generate_series(1, 300)", client);
        await using var reader = await command.ExecuteReaderAsync(cancellation);
        await Delay.ElapseAsync(TimeSpan.FromSeconds(4));
        var rowCount = 0;
        while (await reader.ReadAsync(cancellation))
            rowCount++;
        return rowCount;
    }

    private static Task<string?> GetBackendAsync(NpgsqlConnection client) =>
        client.ScalarAsync("select pg_backend_pid()");

    private void Configure(string keys) =>
        _chain.Config.Databases["app"] = $"host=127.0.0.1 port={postgres.Port} {keys}";

    private async Task StartAsync(string keys)
    {
        Configure(keys);
        await _chain.StartAsync();
    }
}
