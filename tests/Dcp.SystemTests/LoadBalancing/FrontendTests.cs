using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.LoadBalancing;

/// <summary>A frontend on real sockets in front of real PostgreSQL servers.</summary>
public sealed class FrontendTests
{
    [Fact]
    public async Task One_server_of_two_dies_under_new_connections_and_none_of_them_fails()
    {
        await using var firstServer = await PostgresServer.StartAsync();
        await using var secondServer = await PostgresServer.StartAsync();
        var (startedPooler, port) = await StartAsync(
            firstServer,
            secondServer,
            "check inter=500ms fall=2 rise=1 check_timeout=30s"
        );
        await using var pooler = startedPooler;
        Assert.Equal(2, (await GetServerPortsAsync(port, 6)).Count);

        using CancellationTokenSource stop = new();
        var connectCounts = new int[4];
        Task[] clients =
        [
            .. Enumerable
                .Range(0, connectCounts.Length)
                .Select(number => ConnectRepeatedlyAsync(port, () => connectCounts[number]++, stop.Token)),
        ];
        await Progress.WaitForAllAsync(connectCounts, clients);
        await firstServer.KillAsync();
        await pooler.WaitForLogAsync("server in/one is DOWN");
        await Progress.WaitForAllAsync(connectCounts, clients);
        await stop.CancelAsync();
        await Task.WhenAll(clients);
        Assert.Equal([secondServer.Port], await GetServerPortsAsync(port, 6));

        await firstServer.RestartAsync();
        await pooler.WaitForLogAsync("server in/one is UP");
        Assert.Equal(2, (await GetServerPortsAsync(port, 6)).Count);
        await pooler.WaitForLogAsync("] in in/two ");
    }

    [Fact]
    public async Task A_health_check_detects_a_frozen_server_and_closes_its_sessions()
    {
        await using var firstServer = await PostgresServer.StartAsync();
        await using var secondServer = await PostgresServer.StartAsync();
        var (startedPooler, port) = await StartAsync(
            firstServer,
            secondServer,
            "check=pgsql check_user=postgres inter=500ms fall=2 rise=1 check_timeout=4s on-marked-down=shutdown-sessions"
        );
        await using var pooler = startedPooler;
        Assert.Equal(2, (await GetServerPortsAsync(port, 4)).Count);
        await using var firstClient = await Connections.OpenAsync(port, "app", Users.Trust);
        await using var secondClient = await Connections.OpenAsync(port, "app", Users.Trust);
        var frozenClient =
            await firstClient.ScalarAsync("select inet_server_port()") == $"{firstServer.Port}"
                ? firstClient
                : secondClient;

        firstServer.Freeze(true);
        try
        {
            await Assert.ThrowsAnyAsync<NpgsqlException>(() => frozenClient.ExecuteAsync("select 1"));
            await pooler.WaitForLogAsync("server in/one is DOWN, reason: L7TOUT");
            Assert.Equal([secondServer.Port], await GetServerPortsAsync(port, 4));
        }
        finally
        {
            firstServer.Freeze(false);
        }

        await pooler.WaitForLogAsync("server in/one is UP");
    }

    [Fact]
    public async Task Cancel_requests_and_large_results_pass_through_a_frontend()
    {
        await using var firstServer = await PostgresServer.StartAsync();
        await using var secondServer = await PostgresServer.StartAsync();
        var (startedPooler, port) = await StartAsync(firstServer, secondServer, "check backup");
        await using var pooler = startedPooler;
        var largeResult = await Tool.PsqlAsync(
            $"host=127.0.0.1 port={port} dbname=app user={Users.Trust} sslmode=disable",
            "select repeat('x', 1000) from generate_series(1, 20000)"
        );
        Assert.Equal(
            20_000,
            largeResult.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries).Count(line => line.Length == 1000)
        );

        await using var connection = await Connections.OpenAsync(port, "app", Users.Trust);
        await using NpgsqlCommand sleepCommand = new("select pg_sleep(60)", connection);
        await using var direct = await firstServer.ConnectAsync("app", Users.Trust);
        await sleepCommand.CancelSleepAsync(direct);
    }

    /// <param name="serverOptions">Options after the second server's address; the first one has the same without
    /// backup.</param>
    private static async Task<(PoolerProcess Pooler, int Port)> StartAsync(
        PostgresServer firstServer,
        PostgresServer secondServer,
        string serverOptions
    )
    {
        var port = Ports.Reserve();
        var config = PoolerConfig.For(firstServer);
        config.ExtraSections = $"""
            [frontend in]
            bind = 127.0.0.1:{port}
            timeout client = 60s
            timeout server = 60s
            server one = 127.0.0.1:{firstServer.Port} {serverOptions.Replace("backup", "", StringComparison.Ordinal)}
            server two = 127.0.0.1:{secondServer.Port} {serverOptions}
            """;
        var pooler = await DcpProcess.StartAsync(config);
        await pooler.WaitForLogAsync("process up");
        return (pooler, port);
    }

    private static async Task<IReadOnlyCollection<int>> GetServerPortsAsync(int port, int count)
    {
        SortedSet<int> ports = [];
        for (var i = 0; i < count; i++)
        {
            await using var connection = await Connections.OpenAsync(port, "app", Users.Trust);
            ports.Add(
                int.Parse(
                    (await connection.ScalarAsync("select inet_server_port()"))!,
                    System.Globalization.CultureInfo.InvariantCulture
                )
            );
        }

        return [.. ports];
    }

    /// <summary>
    /// Opens and closes connections; every attempt to connect must succeed.
    /// </summary>
    private static async Task ConnectRepeatedlyAsync(int port, Action onConnected, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            await using var connection = await Connections.OpenAsync(port, "app", Users.Trust);
            onConnected();
        }
    }
}
