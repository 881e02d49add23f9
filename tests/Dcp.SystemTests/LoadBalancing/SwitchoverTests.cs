using System.Diagnostics;
using System.Text.RegularExpressions;
using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.LoadBalancing;

/// <summary>dcp finds the new primary although the entry does not say enough for that.</summary>
public sealed class SwitchoverTests : IAsyncLifetime
{
    private PostgresServer _primary = null!;
    private PostgresServer _standby = null!;

    public async ValueTask InitializeAsync()
    {
        _primary = await PostgresServer.StartAsync(
            new PostgresOptions
            {
                Hba = PostgresOptions.HbaForStandbys,
                Settings = new Dictionary<string, string> { ["log_connections"] = "on" },
            }
        );
        _standby = await _primary.StartStandbyAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _standby.DisposeAsync();
        await _primary.DisposeAsync();
    }

    [Theory]
    [InlineData("transaction", false)]
    [InlineData("session", true)]
    public async Task Clients_that_ask_for_a_primary_get_in_once_the_address_leads_to_one(
        string poolMode,
        bool wasPrimary
    )
    {
        await using LossyRelay proxy = new(wasPrimary ? _primary.Port : _standby.Port);
        await using var pooler = await StartAsync(
            $"host=127.0.0.1 port={proxy.Port} pool_mode={poolMode} max_db_connections=1"
        );
        Assert.Equal(wasPrimary, await CanWriteAsync());
        proxy.DatabasePort = _standby.Port;
        proxy.CloseConnections();
        await pooler.WaitForConsoleAsync("SHOW SERVERS", rows => !rows.Contains("app", StringComparison.Ordinal));
        await using (var reader = await pooler.ConnectAsync())
            Assert.Equal("True", await reader.ScalarAsync("select pg_is_in_recovery()"));
        Assert.False(await CanWriteAsync());

        proxy.DatabasePort = _primary.Port;

        await Eventually.TrueAsync(CanWriteAsync);

        async Task<bool> CanWriteAsync() =>
            (
                await Tool.RunAsync(
                    "psql",
                    [$"{pooler.Conninfo()} target_session_attrs=read-write", "-Xc", "select txid_current()"]
                )
            ).ExitCode == 0;
    }

    [Fact]
    public async Task Rejected_writes_cause_few_logins_and_succeed_once_the_address_leads_to_a_primary()
    {
        await using LossyRelay proxy = new(_standby.Port);
        await using var pooler = await StartAsync($"host=127.0.0.1 port={proxy.Port} pool_size=1");
        var stopwatch = Stopwatch.StartNew();
        await using var client = await pooler.ConnectAsync();
        for (var i = 0; i < 200; i++)
            Assert.Null(await WriteAsync(client));

        // One login for the pool, and one probe in three seconds.
        var loginCount = Regex.Count(_standby.Log, $"connection authorized: user={Users.Trust}");
        Assert.InRange(loginCount, 1, 2 + (int)(stopwatch.Elapsed.TotalSeconds / 3));
        proxy.DatabasePort = _primary.Port;

        await Eventually.EqualAsync($"{_primary.Port}", () => WriteAsync(client));
    }

    [Fact]
    public async Task An_address_that_balances_reads_keeps_its_standby_connections_until_a_write_is_rejected()
    {
        await using LossyRelay proxy = new(_primary.Port);
        await using var pooler = await StartAsync($"host=127.0.0.1 port={proxy.Port} pool_size=2");
        await using var first = await pooler.ConnectAsync();
        Assert.Equal("False", await first.ScalarAsync("begin; select pg_is_in_recovery()"));
        proxy.DatabasePort = _standby.Port;
        await using var second = await pooler.ConnectAsync();
        Assert.Equal("True", await second.ScalarAsync("select pg_is_in_recovery()"));

        // These logins start the probe, whose result lets them in.
        proxy.DatabasePort = _primary.Port;
        await Eventually.TrueAsync(async () =>
            (
                await Tool.RunAsync("psql", [$"{pooler.Conninfo()} target_session_attrs=primary", "-Xc", @"\echo"])
            ).ExitCode == 0
        );

        Assert.Equal("True", await second.ScalarAsync("select pg_is_in_recovery()"));
        await Eventually.EqualAsync($"{_primary.Port}", async () =>
        {
            try
            {
                await using var writer = await pooler.ConnectAsync();
                return await WriteAsync(writer);
            }
            catch (PostgresException error) when (error.SqlState == PostgresErrorCodes.AdminShutdown)
            {
                return null;
            }
        });
    }

    [Fact]
    public async Task A_check_without_a_password_takes_no_host_down_and_then_borrows_the_keys_of_a_client()
    {
        var config = await CreateCheckedConfigAsync();
        await using var pooler = await DcpProcess.StartAsync(config);
        await pooler.WaitForConsoleAsync("SHOW PROBLEMS", rows =>
            Regex.IsMatch(rows, "cannot notice a promotion.*check_password")
        );
        await using var client = await pooler.ConnectAsync("app", Users.Scram);
        Assert.Equal($"{_primary.Port}", await WriteAsync(client));

        await _standby.PromoteAsync();

        await pooler.WaitForLogAsync("another host is the primary");
        Assert.Equal($"{_standby.Port}", await WriteAsync(client));
    }

    [Fact]
    public async Task The_keys_of_an_old_password_take_no_host_down()
    {
        var config = await CreateCheckedConfigAsync();
        await using var pooler = await DcpProcess.StartAsync(config);
        await using var client = await pooler.ConnectAsync("app", Users.Scram);
        await using var admin = await _primary.ConnectAsync("app", Users.Admin);

        await admin.ExecuteAsync($"alter role {Users.Scram} password 'second'");

        await Eventually.TrueAsync(() => Regex.Count(_primary.Log, "password authentication failed") > 4);
        Assert.DoesNotContain("DOWN", (await pooler.ConsoleAsync("SHOW TARGETS")).Output, StringComparison.Ordinal);
        Assert.Equal($"{_primary.Port}", await WriteAsync(client));

        await pooler.WaitForProblemAsync("check|app");
        config.Databases["app"] += " check_password=second";
        await pooler.ReloadAsync(config);
        await pooler.WaitForEndOfProblemAsync("check|app");
    }

    private static Task<PoolerProcess> StartAsync(string entry) =>
        DcpProcess.StartAsync(new PoolerConfig { Databases = { ["app"] = entry } });

    /// <summary>The port of the host that has accepted a write; null if a standby has rejected it.</summary>
    private static async Task<string?> WriteAsync(NpgsqlConnection client)
    {
        try
        {
            return await client.ScalarAsync("select inet_server_port(), txid_current()");
        }
        catch (PostgresException error) when (error.SqlState == PostgresErrorCodes.ReadOnlySqlTransaction)
        {
            return null;
        }
    }

    private async Task<PoolerConfig> CreateCheckedConfigAsync()
    {
        await using var admin = await _primary.ConnectAsync("app", Users.Admin);
        PoolerConfig config = new() { Settings = { ["auth_type"] = "scram-sha-256" } };
        config.Userlist[Users.Scram] = (
            await admin.ScalarAsync($"select rolpassword from pg_authid where rolname = '{Users.Scram}'")
        )!;
        config.Databases["app"] =
            $"host=127.0.0.1,127.0.0.1 port={_primary.Port},{_standby.Port} target_session_attrs=read-write "
            + $"check=query check_user={Users.Scram} inter=200ms check_timeout=30s";
        return config;
    }
}
