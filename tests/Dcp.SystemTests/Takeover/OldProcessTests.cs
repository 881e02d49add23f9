using System.Net;
using Dcp.Client;
using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.Takeover;

/// <summary>An operator's commands hold for the clients that an online restart leaves on the old process.</summary>
public sealed class OldProcessTests(PostgresFixture postgres) : IAsyncLifetime
{
    private const string Write = "insert into jobs default values";

    private readonly ProcessChain _chain = new();
    private readonly CertificateFiles _certificates = new();

    /// <summary>One listens, one is pinned, and one uses TLS 1.2.</summary>
    private NpgsqlConnection[] _clients = [];
    private string _database = "";

    public async ValueTask InitializeAsync()
    {
        _database = await postgres.CreateDatabaseAsync();
        var settings = _chain.Config.Settings;
        (settings["client_tls_cert_file"], settings["client_tls_key_file"]) = _certificates.Issue("localhost");
        (settings["client_tls_sslmode"], settings["client_tls_protocols"]) = ("allow", "tlsv1.2");
        settings["application_name_add_host"] = "1";
        _chain.Config.Databases["*"] = $"host=127.0.0.1 port={postgres.Port} dbname={_database}";
        await _chain.StartAsync();
        _clients =
        [
            await _chain.First.ConnectAsync(),
            await _chain.First.ConnectAsync(),
            new($"{Connections.GetConnectionString(_chain.First.Port, "app", Users.Trust)};SSL Mode=Require"),
        ];
        await _clients[0].ExecuteAsync("create table jobs (at timestamptz default clock_timestamp())");
        await _clients[0].ExecuteAsync("listen jobs");
        await _clients[1].ExecuteAsync("create temp table work (n int)");
        await _clients[2].OpenAsync(TestContext.Current.CancellationToken);
    }

    public async ValueTask DisposeAsync()
    {
        await _chain.DisposeAsync();
        foreach (var client in _clients)
            await client.DisposeAsync();
        _certificates.Dispose();
    }

    [Theory]
    [InlineData("app", 1)]
    [InlineData("", 2)]
    public async Task A_pause_waits_for_their_transactions_and_holds_their_writes_until_RESUME(
        string name,
        int restartCount
    )
    {
        for (var i = 0; i < restartCount; i++)
            await _chain.RestartAsync();
        await _clients[2].ExecuteAsync("begin");
        // Until the new process has reset the servers that it has received, the error names those.
        await Eventually.MatchAsync(
            async () =>
            {
                var error = (await _chain.Current.ConsoleAsync($"PAUSE \"{name}\" 1")).Error;
                Assert.Contains("and was undone", error, StringComparison.Ordinal);
                return error;
            },
            error => error.Contains("still waiting for the clients of the old process", StringComparison.Ordinal)
        );
        await _clients[0].ExecuteAsync("select 1 from jobs");
        await _clients[2].ExecuteAsync("commit");

        await _chain.RunAsync($"PAUSE {name}");
        var writes = Task.WhenAll(_clients.Select(client => client.ExecuteAsync(Write)));
        await _chain.Current.ReloadAsync(_chain.Config);
        var resumedAt = await QueryDirectlyAsync("select clock_timestamp()::text");
        await _chain.RunAsync($"RESUME {name}");

        await writes;
        Assert.Equal("3", await QueryDirectlyAsync($"select count(*) from jobs where at > '{resumedAt}'"));
    }

    [Theory]
    [InlineData("-R|edit|PAUSE app|RELOAD|WAIT_CLOSE app|RESUME app")]
    [InlineData("-R|-R|edit|RELOAD")]
    [InlineData("PAUSE app|edit|-R|RESUME app")]
    [InlineData("-R|KILL app|RESUME app")]
    [InlineData("-R|RECONNECT")]
    public async Task They_cannot_write_to_a_database_that_the_operator_has_left(string steps)
    {
        var currentDatabase = _database;
        foreach (var step in steps.Split('|'))
        {
            if (step == "edit")
                _chain.Config.Databases["*"] = $"host=127.0.0.1 port={postgres.Port} dbname={currentDatabase = "app"}";
            await (
                step switch
                {
                    "-R" => _chain.RestartAsync(),
                    "edit" => _chain.Current.RewriteAsync(_chain.Config),
                    _ => _chain.RunAsync(step),
                }
            );
        }

        foreach (var client in _clients)
            await Assert.ThrowsAnyAsync<NpgsqlException>(() => client.ExecuteAsync(Write));
        Assert.Equal("0", await QueryDirectlyAsync("select count(*) from jobs"));
        Assert.Equal(0, await _chain.First.WaitForExitAsync());
        await using var reconnected = await _chain.Current.ConnectAsync();
        Assert.Equal(currentDatabase, await reconnected.ScalarAsync("select current_database()"));
    }

    [Fact]
    public async Task Commands_for_another_database_leave_them_connected_and_a_host_s_state_reaches_them()
    {
        await _chain.RestartAsync();
        await _chain.RunAsync("KILL other");
        foreach (var client in _clients)
            await client.ExecuteAsync(Write);

        await _chain.RunAsync("SET TARGET app/127.0.0.1 STATE maint");

        await _chain.First.WaitForLogAsync("app/127.0.0.1: state set to maint");
    }

    [Fact]
    public async Task A_console_that_stays_on_the_old_process_reports_no_success()
    {
        SimpleQuerySettings login = new(
            new IPEndPoint(IPAddress.Loopback, _chain.First.Port),
            Users.Admin,
            "pgbouncer",
            Users.Password,
            "psql"
        );
        using var console = await SimpleQueryClient.ConnectAsync(login, TestContext.Current.CancellationToken);
        await _chain.RestartAsync();
        await _chain.RunAsync("RELOAD");

        var error = await Record.ExceptionAsync(() =>
            console.QueryAsync("PAUSE app", TestContext.Current.CancellationToken)
        );

        Assert.True(error is IOException or ServerErrorException, $"{error}");
    }

    [Theory]
    [InlineData(Signals.Int)]
    [InlineData(Signals.Kill)]
    public async Task The_old_process_does_not_outlive_the_new_one(int signal)
    {
        // Only this version notices a crash, and then stops its own predecessor.
        await _chain.RestartAsync();
        await _chain.RestartAsync();

        await _chain.Current.StopAsync(signal);

        Assert.Equal(0, await _chain.First.WaitForExitAsync());
    }

    [Fact]
    public async Task A_command_fails_while_the_old_process_is_frozen()
    {
        await _chain.RestartAsync();
        _chain.First.Signal(Signals.Stop);
        var result = await _chain.Current.ConsoleAsync("PAUSE app");
        await _chain.First.StopAsync(Signals.Kill);

        Assert.Contains(
            $"the old process (pid {_chain.First.Pid}) does not respond",
            result.Error,
            StringComparison.Ordinal
        );
        await Eventually.TrueAsync(async () => (await _chain.Current.ConsoleAsync("PAUSE app")).ExitCode == 0);
    }

    private async Task<string?> QueryDirectlyAsync(string sql)
    {
        await using var direct = await postgres.ConnectAsync(_database, Users.Admin);
        return await direct.ScalarAsync(sql);
    }
}
