using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Hosting;

/// <summary>
/// Several dcp behind a load balancer that checks <c>/ready</c>, as in a cloud without virtual IPs. HAProxy stands in
/// for the provider's balancer.
/// </summary>
public sealed class LoadBalancerTests(PostgresFixture postgres)
{
    private const int PoolerCount = 3;
    private const int ClientCount = 6;

    /// <summary>Clients change their connections now and then, as connection pools do.</summary>
    private const int TransactionsPerConnection = 5;

    [Fact]
    public async Task A_rolling_replacement_of_poolers_fails_no_transaction()
    {
        int[] ports = [.. Enumerable.Range(0, PoolerCount).Select(_ => Ports.Reserve())];
        int[] webPorts = [.. ports.Select(_ => Ports.Reserve())];
        var poolers = new PoolerProcess?[PoolerCount];
        try
        {
            for (var i = 0; i < PoolerCount; i++)
                poolers[i] = await StartAsync(ports[i], webPorts[i]);
            var port = Ports.Reserve();
            await using var balancer = await HaproxyProcess.StartAsync(
                FormatHaproxyConfig(port, ports, webPorts),
                port
            );

            using CancellationTokenSource stopToken = new();
            var commitCounts = new int[ClientCount];
            Task[] clients = [.. commitCounts.Select((_, i) => RunClientAsync(port, commitCounts, i, stopToken.Token))];
            await Progress.WaitForAllAsync(commitCounts, clients);
            for (var i = 0; i < PoolerCount; i++)
            {
                Assert.Equal(0, await poolers[i]!.StopAsync(Signals.Int));
                await poolers[i]!.DisposeAsync();
                poolers[i] = await StartAsync(ports[i], webPorts[i]);
                await WaitUntilUsedAsync(poolers[i]!);
                await Progress.WaitForAllAsync(commitCounts, clients);
            }

            await stopToken.CancelAsync();
            await Task.WhenAll(clients);
        }
        finally
        {
            foreach (var pooler in poolers)
            {
                if (pooler is not null)
                    await pooler.DisposeAsync();
            }
        }
    }

    [Fact]
    public async Task An_instance_at_max_client_conn_stays_ready()
    {
        var webPort = Ports.Reserve();
        await using var pooler = await StartAsync(Ports.Reserve(), webPort);
        await using var client = await pooler.ConnectAsync();
        (await pooler.ConsoleAsync("SET max_client_conn = 1")).EnsureSuccess();
        await Assert.ThrowsAnyAsync<Npgsql.NpgsqlException>(() => pooler.ConnectAsync());

        using HttpClient http = new();
        Uri ready = new($"http://127.0.0.1:{webPort}/ready");
        Assert.Equal("ready\n", await http.GetStringAsync(ready, TestContext.Current.CancellationToken));
    }

    private Task<PoolerProcess> StartAsync(int port, int webPort)
    {
        var config = PoolerConfig.For(postgres.Server, ("default_pool_size", 2), ("shutdown_notice", 6));
        config.ExtraSections = $"[web]\nlisten = 127.0.0.1:{webPort}";
        return DcpProcess.StartAsync(config, port);
    }

    /// <summary>Waits until the balancer sends a client to this pooler again.</summary>
    private static Task WaitUntilUsedAsync(PoolerProcess pooler) =>
        pooler.WaitForConsoleAsync("SHOW CLIENTS", clients => clients.Contains("|app|", StringComparison.Ordinal));

    private static string FormatHaproxyConfig(int port, int[] ports, int[] webPorts) =>
        $"""
            defaults
                mode tcp
                timeout connect 5s
                timeout check 1m
                timeout client 1m
                timeout server 1m
                option redispatch
            frontend clients
                bind 127.0.0.1:{port}
                default_backend dcp
            backend dcp
                balance leastconn
                option httpchk GET /ready
                default-server inter 200ms fall 1 rise 1
            {string.Join(
                '\n',
                ports.Select((poolerPort, i) => $"    server dcp{i} 127.0.0.1:{poolerPort} check port {webPorts[i]}")
            )}
            """;

    private static async Task RunClientAsync(int port, int[] commitCounts, int clientIndex, CancellationToken stopToken)
    {
        while (!stopToken.IsCancellationRequested)
        {
            await using var connection = await Connections.OpenAsync(port, "app", Users.Trust, Users.Password);
            for (var i = 0; i < TransactionsPerConnection; i++)
            {
                await using var transaction = await connection.BeginTransactionAsync(CancellationToken.None);
                await connection.ScalarAsync("select pg_sleep(0.005)");
                await transaction.CommitAsync(CancellationToken.None);
                Volatile.Write(ref commitCounts[clientIndex], commitCounts[clientIndex] + 1);
            }
        }
    }
}
