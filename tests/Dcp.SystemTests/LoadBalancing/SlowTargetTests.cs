using System.Globalization;
using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.LoadBalancing;

/// <summary>
/// A target with slow answers: it gets fewer connections, it is marked down when its checks exceed their time limit,
/// and its existing clients do not notice.
/// </summary>
public sealed class SlowTargetTests(PostgresFixture postgres)
{
    private static readonly TimeSpan s_slowDelay = TimeSpan.FromSeconds(0.4);
    private static readonly TimeSpan s_timeoutDelay = TimeSpan.FromSeconds(4);

    [Fact]
    public async Task Check_timeouts_count_towards_the_fall_and_rise_thresholds()
    {
        await using SlowRelay checkRelay = new(postgres.Port)
        {
            SilentConnectionNumbers = new HashSet<int> { 2, 4, 5, 7 },
        };
        var config = PoolerConfig.For(postgres.Server);
        config.ExtraSections = $"""
            [frontend in]
            bind = 127.0.0.1:{Ports.Reserve()}
            server one = 127.0.0.1:{postgres.Port} check=pgsql://:{checkRelay.Port} check_user=postgres inter=1s fastinter=100 downinter=100 check_timeout=4s fall=2 rise=2
            """;
        await using var pooler = await DcpProcess.StartAsync(config);

        var row = await WaitForRowAsync(pooler, "in|frontend|one|", cells => cells[19].Length >= 9);

        // One timeout keeps the server up, two in a row mark it down, and two successes in a row restore it.
        Assert.StartsWith("+-+--+-++", row[19], StringComparison.Ordinal);
        Assert.Equal(("UP", "4", "1"), (row[4], row[20], row[21]));
        await pooler.WaitForLogAsync("server in/one is UP");
        string[] stateChanges =
        [
            .. pooler.Log.Split('\n').Where(line => line.Contains("server in/one is", StringComparison.Ordinal)),
        ];
        Assert.Equal(2, stateChanges.Length);
        Assert.Contains("is DOWN, reason: L7TOUT", stateChanges[0], StringComparison.Ordinal);
        Assert.Contains("is UP", stateChanges[1], StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_frontend_prefers_the_fast_target_and_drops_the_slow_one_when_checks_time_out()
    {
        await using SlowRelay slowRelay = new(postgres.Port) { Delay = s_slowDelay };
        await using SlowRelay fastRelay = new(postgres.Port);
        var port = Ports.Reserve();
        var config = PoolerConfig.For(postgres.Server);
        config.ExtraSections = $"""
            [frontend in]
            bind = 127.0.0.1:{port}
            balance = leastconn
            default_server = check=pgsql check_user=postgres inter=500 fastinter=200 check_timeout=3s fall=2 rise=2
            server slow = 127.0.0.1:{slowRelay.Port}
            server fast = 127.0.0.1:{fastRelay.Port}
            """;
        await using var pooler = await DcpProcess.StartAsync(config);
        await pooler.WaitForLogAsync("process up");
        await using var slowTargetClient = await ConnectToSlowTargetAsync(port, slowRelay);

        var before = await GetSelectionCountsAsync(pooler, "in|frontend|");
        await ConnectRepeatedlyAsync(port, 80);
        var after = await GetSelectionCountsAsync(pooler, "in|frontend|");
        int[] counts = [after[0] - before[0], after[1] - before[1]];
        Assert.Equal(80, counts.Sum());
        Assert.True(counts[0] > 0 && counts[1] > 2 * counts[0], $"slow: {counts[0]}, fast: {counts[1]}");
        Assert.Equal("UP", (await WaitForRowAsync(pooler, "in|frontend|slow|", _ => true))[4]);

        slowRelay.Delay = s_timeoutDelay;
        await WaitForRowAsync(pooler, "in|frontend|slow|", cells => cells[4] == "DOWN");
        await pooler.WaitForLogAsync("server in/slow is DOWN, reason: L7TOUT");
        before = await GetSelectionCountsAsync(pooler, "in|frontend|");
        await ConnectRepeatedlyAsync(port, 20);
        after = await GetSelectionCountsAsync(pooler, "in|frontend|");
        Assert.Equal([0, 20], [after[0] - before[0], after[1] - before[1]]);
        Assert.Equal("1", await slowTargetClient.ScalarAsync("select 1"));

        slowRelay.Delay = TimeSpan.Zero;
        await WaitForRowAsync(pooler, "in|frontend|slow|", cells => cells[4] == "UP");
        before = after;
        await ConnectRepeatedlyAsync(port, 20);
        after = await GetSelectionCountsAsync(pooler, "in|frontend|");
        Assert.True(after[0] > before[0], "the target that is in time again gets nothing");
    }

    [Fact]
    public async Task A_pool_avoids_a_slow_host_until_it_is_fast_again()
    {
        await using SlowRelay slowRelay = new(postgres.Port) { Delay = s_slowDelay };
        await using SlowRelay fastRelay = new(postgres.Port);
        var config = PoolerConfig.For(postgres.Server, ("default_pool_size", 6), ("server_idle_timeout", 600));
        config.Databases["app"] =
            $"host=127.0.0.1,127.0.0.1 port={slowRelay.Port},{fastRelay.Port} load_balance_hosts=leastconn check=query check_user=postgres "
            + "inter=500ms fastinter=200ms check_timeout=3s fall=2 rise=2";
        await using var pooler = await DcpProcess.StartAsync(config);
        var slowRowPrefix = $"app|database|127.0.0.1:{slowRelay.Port}|";
        await QueryConcurrentlyAsync(pooler, 12, 10);
        await WaitForServersAsync(pooler, [3, 3]);

        (long Slow, long Fast) before = (slowRelay.ResponseCount, fastRelay.ResponseCount);
        await QueryConcurrentlyAsync(pooler, 12, 25);
        Assert.True(
            fastRelay.ResponseCount - before.Fast > 2 * (slowRelay.ResponseCount - before.Slow),
            $"slow: {slowRelay.ResponseCount - before.Slow}, fast: {fastRelay.ResponseCount - before.Fast}"
        );
        Assert.Equal("UP", (await WaitForRowAsync(pooler, slowRowPrefix, _ => true))[4]);

        slowRelay.Delay = s_timeoutDelay;
        await WaitForRowAsync(pooler, slowRowPrefix, cells => cells[4] == "DOWN");
        await pooler.WaitForLogAsync($"server app/127.0.0.1:{slowRelay.Port} is DOWN, reason: L6TOUT");
        await WaitForServersAsync(pooler, [0, 3]);
        await QueryConcurrentlyAsync(pooler, 12, 10);
        Assert.Equal("0", (await WaitForRowAsync(pooler, slowRowPrefix, _ => true))[8]);

        slowRelay.Delay = TimeSpan.Zero;
        await WaitForRowAsync(pooler, slowRowPrefix, cells => cells[4] == "UP");
        await QueryConcurrentlyAsync(pooler, 12, 10);
        await WaitForServersAsync(pooler, [3, 3]);
    }

    /// <summary>A client whose server is the slow one.</summary>
    private static async Task<NpgsqlConnection> ConnectToSlowTargetAsync(int port, SlowRelay slowRelay)
    {
        while (true)
        {
            var connection = await Connections.OpenAsync(port, "app", Users.Trust);
            var before = slowRelay.ResponseCount;
            await connection.ScalarAsync("select 1");
            if (slowRelay.ResponseCount > before)
                return connection;
            await connection.DisposeAsync();
        }
    }

    /// <summary>Eight clients at a time that connect, run a query and disconnect; none may fail.</summary>
    private static async Task ConnectRepeatedlyAsync(int port, int times)
    {
        var connectsLeft = times;
        await Task.WhenAll(
            Enumerable
                .Range(0, 8)
                .Select(async _ =>
                {
                    while (Interlocked.Decrement(ref connectsLeft) >= 0)
                    {
                        await using var connection = await Connections.OpenAsync(port, "app", Users.Trust);
                        Assert.Equal("1", await connection.ScalarAsync("select 1"));
                    }
                })
        );
    }

    /// <summary>Runs concurrent clients that each send a number of queries. All must succeed.</summary>
    private static Task QueryConcurrentlyAsync(PoolerProcess pooler, int clientCount, int times) =>
        Task.WhenAll(
            Enumerable
                .Range(0, clientCount)
                .Select(async _ =>
                {
                    await using var connection = await pooler.ConnectAsync();
                    for (var i = 0; i < times; i++)
                        Assert.Equal("1", await connection.ScalarAsync("select 1"));
                })
        );

    /// <summary>Connections that each target was given so far.</summary>
    private static async Task<int[]> GetSelectionCountsAsync(PoolerProcess pooler, string rowPrefix) =>
        [
            .. (await GetRowsAsync(pooler, rowPrefix)).Select(cells =>
                int.Parse(cells[11], CultureInfo.InvariantCulture)
            ),
        ];

    /// <summary>Waits until each host has at least the expected number of servers, or none if that is 0.</summary>
    private static Task<int[]> WaitForServersAsync(PoolerProcess pooler, int[] expected) =>
        Eventually.MatchAsync(
            async () =>
                (await GetRowsAsync(pooler, "app|database|"))
                    .Select(cells => int.Parse(cells[8], CultureInfo.InvariantCulture))
                    .ToArray(),
            servers =>
                servers.Zip(expected).All(pair => pair.Second == 0 ? pair.First == 0 : pair.First >= pair.Second),
            () => pooler.Log
        );

    private static Task<string[]> WaitForRowAsync(PoolerProcess pooler, string prefix, Predicate<string[]> condition) =>
        Eventually.MatchAsync(
            async () => (await GetRowsAsync(pooler, prefix)).Single(),
            condition,
            () => pooler.Log,
            source: prefix
        );

    private static async Task<string[][]> GetRowsAsync(PoolerProcess pooler, string prefix) =>
        [
            .. (await pooler.ConsoleAsync("SHOW TARGETS"))
                .EnsureSuccess()
                .Lines.Where(line => line.StartsWith(prefix, StringComparison.Ordinal))
                .Select(line => line.Split('|')),
        ];
}
