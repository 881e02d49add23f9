using System.Diagnostics;
using System.Net.Sockets;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Hosting;

/// <summary>Settings of the listening sockets.</summary>
public sealed class ListenSettingsTests(PostgresFixture postgres) : IDisposable
{
    private readonly SharedTempDirectory _files = new();

    public void Dispose() => _files.Dispose();

    [Fact]
    public async Task The_unix_socket_has_its_mode_and_group()
    {
        // The primary group of the account that dcp runs as.
        var group = (
            await Tool.RunAsync(
                "id",
                Environment.IsPrivilegedProcess
                    ? ["-gn", Dcp.Workload.Database.UnixAccount.ForDatabase()!.Name]
                    : ["-gn"]
            )
        )
            .EnsureSuccess()
            .Output.Trim();
        await using var pooler = await DcpProcess.StartAsync(
            PoolerConfig.For(
                postgres.Server,
                ("unix_socket_dir", _files.Path),
                ("unix_socket_mode", "0750"),
                ("unix_socket_group", group)
            )
        );
        await pooler.WaitForLogAsync("process up");

        var stat = (await Tool.RunAsync("stat", ["-c", "%a %G", _files[$".s.PGSQL.{pooler.Port}"]])).EnsureSuccess();
        Assert.Equal($"750 {group}", stat.Output.Trim());
    }

    [Fact]
    public async Task On_a_host_without_IPv6_a_wildcard_address_means_IPv4_only()
    {
        var webPort = Ports.Reserve();
        var config = PoolerConfig.For(postgres.Server, ("listen_addr", "*"), ("strict", 1));
        config.ExtraSections = $"[web]\nlisten = *:{webPort}\ninsecure = no-auth, no-tls\n";
        await using var pooler = await DcpProcess.StartWithCommandAsync(config, command =>
            ["env", "DOTNET_SYSTEM_NET_DISABLEIPV6=1", .. command]
        );

        await pooler.WaitForLogAsync($"0.0.0.0:{webPort} (web)");
        Assert.Contains($"listening on 0.0.0.0:{pooler.Port}", pooler.Log, StringComparison.Ordinal);
        Assert.DoesNotContain("[::]", await pooler.StopAndReadLogAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_unknown_group_and_an_invalid_mode_are_rejected()
    {
        var groupError = await Assert.ThrowsAsync<PoolerStartException>(() =>
            DcpProcess.StartAsync(PoolerConfig.For(postgres.Server, ("unix_socket_group", "no such group")))
        );
        var modeError = await Assert.ThrowsAsync<PoolerStartException>(() =>
            DcpProcess.StartAsync(PoolerConfig.For(postgres.Server, ("unix_socket_mode", "0999")))
        );

        Assert.Contains("no such operating system group", groupError.Message, StringComparison.Ordinal);
        Assert.Contains("unix_socket_mode", modeError.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(1, "0")]
    [InlineData(0, "1")]
    public async Task A_silent_client_is_not_accepted_with_tcp_defer_accept(
        int deferAccept,
        string expectedLoginClients
    )
    {
        await using var pooler = await DcpProcess.StartAsync(
            PoolerConfig.For(postgres.Server, ("tcp_defer_accept", deferAccept))
        );

        // The kernel waits for a second for the client's first data, so a slower attempt proves nothing. Earlier
        // connections must be closed before.
        for (var attempt = 0; ; attempt++)
        {
            await pooler.WaitForConsoleAsync("SHOW LISTS", text =>
                text.Contains("login_clients|0\n", StringComparison.Ordinal)
            );
            var startedAt = Stopwatch.GetTimestamp();
            using TcpClient silentSocket = new();
            await silentSocket.ConnectAsync("127.0.0.1", pooler.Port, TestContext.Current.CancellationToken);
            await using var laterClient = await pooler.ConnectAsync();
            Assert.Equal("1", await laterClient.ScalarAsync("select 1"));
            var lists = (await pooler.ConsoleAsync("SHOW LISTS")).EnsureSuccess().Lines;
            if (deferAccept == 1 && attempt < 50 && Stopwatch.GetElapsedTime(startedAt) > TimeSpan.FromSeconds(0.9))
                continue;
            Assert.Contains($"login_clients|{expectedLoginClients}", lists);
            return;
        }
    }

    [Fact]
    public async Task Simple_queries_can_be_disabled()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var pooler = await DcpProcess.StartAsync(PoolerConfig.For(postgres.Server, ("disable_pqexec", 1)));
        Assert.Contains(
            "PQexec disallowed",
            (await Tool.PsqlAsync(pooler.Conninfo(database), "select 1")).Error,
            StringComparison.Ordinal
        );

        await using var extendedClient = await pooler.ConnectAsync(database);
        Assert.Equal("1", await extendedClient.ScalarAsync("select 1"));
    }
}
