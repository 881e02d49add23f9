using System.Net;
using System.Net.Sockets;
using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.LoadBalancing;

/// <summary>One port for writes and one for reads, as with HAProxy, served by dcp alone.</summary>
[Trait("Category", "Smoke")]
public sealed class TwoPortsTests(PostgresFixture postgres) : IDisposable
{
    private readonly SharedTempDirectory _files = new();

    public void Dispose() => _files.Dispose();

    /// <summary>A host of its own for each server, so that all have the same port for checks.</summary>
    private static readonly PostgresOptions s_postgresOptions = new()
    {
        Hba = PostgresOptions.HbaForStandbys,
        Settings = new Dictionary<string, string>
        {
            ["wal_keep_size"] = "256MB",
            ["listen_addresses"] = "127.0.0.1,127.0.0.2,127.0.0.3",
        },
    };

    [Fact]
    public async Task Applications_find_the_primary_and_the_standby_where_HAProxy_and_PgBouncer_had_them()
    {
        await using var primary = await PostgresServer.StartAsync(s_postgresOptions);
        await using var standby = await primary.StartStandbyAsync();
        var patroniPort = Ports.Reserve();
        await using HealthEndpoint primaryHealth = new(IPAddress.Parse("127.0.0.2"), patroniPort, "/primary"),
            standbyHealth = new(IPAddress.Parse("127.0.0.3"), patroniPort, "/replica");
        var (writePort, readPort) = (Ports.Reserve(), Ports.Reserve());
        var haproxyConfig = $"""
            defaults
                mode tcp
                timeout connect 4s
                timeout client 30m
                timeout server 30m
                timeout check 10s
                default-server inter 1s fall 3 rise 1 on-marked-down shutdown-sessions
            listen primary
                bind 127.0.0.1:{writePort}
                option httpchk OPTIONS /primary
                http-check expect status 200
                server pg1 127.0.0.2:{primary.Port} maxconn 100 check port {patroniPort}
                server pg2 127.0.0.3:{standby.Port} maxconn 100 check port {patroniPort}
            listen standbys
                bind 127.0.0.1:{readPort}
                option httpchk OPTIONS /replica
                http-check expect status 200
                server pg1 127.0.0.2:{primary.Port} maxconn 100 check port {patroniPort}
                server pg2 127.0.0.3:{standby.Port} maxconn 100 check port {patroniPort}
            """;
        var cancellation = TestContext.Current.CancellationToken;
        await File.WriteAllTextAsync(_files["haproxy.cfg"], $"{haproxyConfig}\n", cancellation);
        await File.WriteAllTextAsync(
            _files["userlist.txt"],
            $"\"{Users.Trust}\" \"{Users.Password}\"\n\"{Users.Admin}\" \"{Users.Password}\"\n",
            TestContext.Current.CancellationToken
        );
        PoolerConfig config = new() { Databases = { ["app"] = $"host=127.0.0.1 port={writePort}" } };
        config.Settings["auth_file"] = _files["userlist.txt"];
        config.Settings["unix_socket_dir"] = _files.Path;

        ToolResult importResult;
        int port;
        await using (await HaproxyProcess.StartAsync(haproxyConfig, writePort))
        await using (var pgbouncer = await PgBouncerProcess.StartAsync(config))
        {
            port = pgbouncer.Port;
            await WaitForRoleAsync(writePort, "false");
            await WaitForRoleAsync(readPort, "true");
            // Last, because HAProxy may cut PgBouncer's connections until it has checked all hosts.
            await WaitForRoleAsync(port, "false");
            importResult = await DcpProcess.RunAsync([
                "import",
                Path.Combine(pgbouncer.Directory, "pooler.ini"),
                _files["haproxy.cfg"],
            ]);
        }

        PoolerConfig importedConfig = new() { ExtraSections = importResult.EnsureSuccess().Output };
        await using var dcp = await DcpProcess.StartAsync(importedConfig, port);

        // As in HAProxy, a host is up until its first check.
        await dcp.WaitForConsoleAsync("SHOW TARGETS", targets =>
            targets.Trim().Split('\n').All(row => row.Contains("L7", StringComparison.Ordinal))
        );
        Assert.Equal("false", await QueryRoleAsync(port));
        Assert.Equal("false", await QueryRoleAsync(writePort));
        Assert.Equal("true", await QueryRoleAsync(readPort));
    }

    [Fact]
    public async Task A_takeover_passes_on_the_addresses_of_entries_and_closes_those_that_are_removed()
    {
        int[] ports = [Ports.Reserve(), Ports.Reserve(), Ports.Reserve()];
        var config = PoolerConfig.For(postgres.Server, ("unix_socket_dir", _files.Path));
        SetListenPorts(ports[0], ports[1]);
        await using var oldPooler = await DcpProcess.StartAsync(config);
        await using var client = await Connections.OpenAsync(ports[0], "app", Users.Trust);

        SetListenPorts(ports[0], ports[2]);
        await using var successor = await DcpProcess.TakeOverAsync(config, oldPooler);
        Assert.Equal(0, await oldPooler.WaitForExitAsync());
        Assert.Equal("1", await client.ScalarAsync("select 1"));
        foreach (var port in (int[])[ports[0], ports[2]])
        {
            await using var newClient = await Connections.OpenAsync(port, "app", Users.Trust);
            Assert.Equal("here", await newClient.ScalarAsync("show application_name"));
        }

        using Socket socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        var connectError = await Assert.ThrowsAsync<SocketException>(() =>
            socket.ConnectAsync(IPAddress.Loopback, ports[1], TestContext.Current.CancellationToken).AsTask()
        );
        Assert.Equal(SocketError.ConnectionRefused, connectError.SocketErrorCode);

        void SetListenPorts(int firstPort, int secondPort) =>
            config.Databases["app_ro"] =
                $"host=127.0.0.1 port={postgres.Port} dbname=app application_name=here "
                + $"listen=127.0.0.1:{firstPort},127.0.0.1:{secondPort}";
    }

    [Fact]
    public async Task No_client_is_rejected_while_a_listen_address_moves_between_entries_and_a_frontend()
    {
        var port = Ports.Reserve();
        var config = PoolerConfig.For(postgres.Server);
        AssignAddressTo(0);
        await using var pooler = await DcpProcess.StartAsync(config);
        using CancellationTokenSource stop = new();
        var clients = Task.WhenAll(Enumerable.Range(0, 4).Select(_ => ChurnConnectionsAsync()));
        for (var i = 1; i <= 12; i++)
        {
            AssignAddressTo(i % 3);
            await pooler.ReloadAsync(config);
        }

        await stop.CancelAsync();
        await clients;

        void AssignAddressTo(int owner)
        {
            var entry = $"host=127.0.0.1 port={postgres.Port} dbname=app";
            var listenOption = $" listen=127.0.0.1:{port}";
            config.Databases["one"] = entry + (owner == 0 ? listenOption : "");
            config.Databases["two"] = entry + (owner == 1 ? listenOption : "");
            config.ExtraSections =
                owner == 2 ? $"[frontend in]\nbind = 127.0.0.1:{port}\nserver pg = 127.0.0.1:{postgres.Port}" : "";
        }

        async Task ChurnConnectionsAsync()
        {
            while (!stop.IsCancellationRequested)
                Assert.Equal("false", await QueryRoleAsync(port));
        }
    }

    /// <summary>
    /// HAProxy treats every server as up before its first check, and uses them in turn: only several equal results show
    /// that it knows their roles. If the first check finds that a server is the wrong one, HAProxy cuts its
    /// connections.
    /// </summary>
    private static Task WaitForRoleAsync(int port, string expectedInRecovery) =>
        Eventually.EqualAsync(
            expectedInRecovery,
            async () =>
            {
                try
                {
                    for (var i = 0; i < 4; i++)
                    {
                        if (await QueryRoleAsync(port) is var role && role != expectedInRecovery)
                            return role;
                    }

                    return expectedInRecovery;
                }
                catch (NpgsqlException exception) when (exception is not PostgresException)
                {
                    return exception.Message;
                }
            },
            seconds: 30,
            source: $"four connections to port {port}"
        );

    private static async Task<string?> QueryRoleAsync(int port)
    {
        await using var client = await Connections.OpenAsync(port, "app", Users.Trust);
        return await client.ScalarAsync("select pg_is_in_recovery()::text");
    }
}
