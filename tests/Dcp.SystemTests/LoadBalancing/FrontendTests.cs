using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.LoadBalancing;

/// <summary>A frontend on real sockets in front of real PostgreSQL servers.</summary>
public sealed class FrontendTests
{
    [Fact]
    public async Task One_server_of_two_dies_under_new_connections_and_none_of_them_fails()
    {
        await using var one = await PostgresServer.StartAsync();
        await using var two = await PostgresServer.StartAsync();
        var (startedPooler, port) = await StartAsync(one, two, "check inter=500ms fall=2 rise=1 check_timeout=30s");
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
        await one.KillAsync();
        await pooler.WaitForLogAsync("server in/one is DOWN");
        await Progress.WaitForAllAsync(connectCounts, clients);
        await stop.CancelAsync();
        await Task.WhenAll(clients);
        Assert.Equal([two.Port], await GetServerPortsAsync(port, 6));

        await one.RestartAsync();
        await pooler.WaitForLogAsync("server in/one is UP");
        Assert.Equal(2, (await GetServerPortsAsync(port, 6)).Count);
        await pooler.WaitForLogAsync("] in in/two ");
    }

    [Fact]
    public async Task A_health_check_detects_a_frozen_server_and_closes_its_sessions()
    {
        await using var one = await PostgresServer.StartAsync();
        await using var two = await PostgresServer.StartAsync();
        var (startedPooler, port) = await StartAsync(
            one,
            two,
            "check=pgsql check_user=postgres inter=500ms fall=2 rise=1 check_timeout=4s on-marked-down=shutdown-sessions"
        );
        await using var pooler = startedPooler;
        Assert.Equal(2, (await GetServerPortsAsync(port, 4)).Count);
        await using var first = await Connections.OpenAsync(port, "app", Users.Trust);
        await using var second = await Connections.OpenAsync(port, "app", Users.Trust);
        var frozen = await first.ScalarAsync("select inet_server_port()") == $"{one.Port}" ? first : second;

        one.Freeze(true);
        try
        {
            await Assert.ThrowsAnyAsync<NpgsqlException>(() => frozen.ExecuteAsync("select 1"));
            await pooler.WaitForLogAsync("server in/one is DOWN, reason: L7TOUT");
            Assert.Equal([two.Port], await GetServerPortsAsync(port, 4));
        }
        finally
        {
            one.Freeze(false);
        }

        await pooler.WaitForLogAsync("server in/one is UP");
    }

    [Fact]
    public async Task Cancelling_and_large_results_go_through()
    {
        await using var one = await PostgresServer.StartAsync();
        await using var two = await PostgresServer.StartAsync();
        var (startedPooler, port) = await StartAsync(one, two, "check backup");
        await using var pooler = startedPooler;
        var rows = await Tool.PsqlAsync(
            $"host=127.0.0.1 port={port} dbname=app user={Users.Trust} sslmode=disable",
            "select repeat('x', 1000) from generate_series(1, 20000)"
        );
        Assert.Equal(
            20_000,
            rows.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries).Count(line => line.Length == 1000)
        );

        await using var connection = await Connections.OpenAsync(port, "app", Users.Trust);
        await using NpgsqlCommand sleep = new("select pg_sleep(60)", connection);
        await using var direct = await one.ConnectAsync("app", Users.Trust);
        await sleep.CancelSleepAsync(direct);
    }

    /// <param name="serverOptions">Options after the second server's address; the first one has the same without
    /// backup.</param>
    private static async Task<(PoolerProcess Pooler, int Port)> StartAsync(
        PostgresServer one,
        PostgresServer two,
        string serverOptions
    )
    {
        var port = Ports.Reserve();
        var config = PoolerConfig.For(one);
        config.ExtraSections = $"""
            [frontend in]
            bind = 127.0.0.1:{port}
            timeout client = 60s
            timeout server = 60s
            server one = 127.0.0.1:{one.Port} {serverOptions.Replace("backup", "", StringComparison.Ordinal)}
            server two = 127.0.0.1:{two.Port} {serverOptions}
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
