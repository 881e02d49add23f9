using Dcp.Server.Telemetry;
using Dcp.Wire;

namespace Dcp.Tests.Simulation.Threads;

/// <summary>
/// Clients on four event loops with threads of their own wait for two servers, cancel, run out of time, disconnect and
/// connect again, while servers die. Each client must get a response to whatever it asks, and in the end the pools'
/// counts must be correct.
/// </summary>
internal sealed class StressRun(int seed, TimeSpan duration)
{
    private const int ReactorCount = 4;
    private const int ClientCount = 12;
    private const string Settings = """
        default_pool_size = 2
        query_wait_timeout = 0.5
        client_idle_timeout = 1
        server_lifetime = 1
        server_login_retry = 0.2
        log_connections = 0
        log_disconnections = 0
        """;

    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(30);

    private readonly System.Random _random = new(seed);
    private readonly StressCounts _counts = new();
    private bool _isFinished;

    /// <summary>Summary of the clients' operations, for the test's output.</summary>
    internal string Trace => $"seed {seed}, {duration.TotalMinutes:0.0} minutes: {_counts}";

    internal async Task RunAsync()
    {
        await using var world = await World.StartThreadsAsync(
            new WorldOptions { ReactorCount = ReactorCount, Settings = Settings }
        );
        var clientTasks = Enumerable
            .Range(0, ClientCount)
            .Select(number => new StressClient(world, number, _random.Next(), _counts, () => _isFinished))
            .Select(client => world.RunOnTestReactorAsync(client.RunAsync))
            .ToArray();
        var faultInjection = world.RunOnTestReactorAsync(() => InjectFaultsAsync(world));
        await Task.WhenAll([faultInjection, .. clientTasks]);
        await AssertCleanAsync(world);
    }

    /// <summary>Kills servers and briefly stops the database. Runs on the test reactor.</summary>
    private async Task InjectFaultsAsync(World world)
    {
        var clock = world.Network.Clock;
        var startedAt = clock.GetTimestamp();
        var database = world.Database;
        while (clock.GetElapsedTime(startedAt) < duration && !_counts.HasFailed)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(_random.Next(1, 20)), clock);
            switch (_random.Next(12))
            {
                case 0:
                    database.Stop(RandomShutdownError());
                    await Task.Delay(TimeSpan.FromMilliseconds(_random.Next(50)), clock);
                    database.Start();
                    break;
                case < 6 when database.Backends.Count > 0:
                    database.Backends[_random.Next(database.Backends.Count)].Kill(RandomShutdownError());
                    _counts.KilledServers++;
                    break;
                case 6:
                    foreach (var pool in world.Pools.All)
                        pool.CloseAll("by chance");
                    break;
                case 7:
                    foreach (var pool in world.Pools.All)
                        pool.DrainTarget(
                            pool.PoolSet.GetTargets(pool.Database).States[0],
                            CloseReason.HostDown,
                            abortsBusy: true
                        );
                    break;
            }
        }

        _isFinished = true;
    }

    private ErrorFields? RandomShutdownError() =>
        _random.Next(2) == 0 ? null : ErrorFields.Fatal(SqlState.AdminShutdown, "terminating connection");

    /// <summary>Asserts that no server or slot is in use after all clients have left.</summary>
    private static async Task AssertCleanAsync(World world)
    {
        var pool = Assert.Single(world.Pools.All);
        await WaitUntilAsync(world, () =>
            world.Pooler.Host.ClientCount == 0 && pool.Snapshot() is { InUseCount: 0, LoginCount: 0 }
        );
        Assert.Equal((0, 0), (world.Pooler.Host.ClientCount, pool.ClientCount));
        var snapshot = pool.Snapshot();
        Assert.Equal((0, 0, 0), (snapshot.WaitingCount, snapshot.InUseCount, snapshot.LoginCount));
        Assert.InRange(snapshot.Servers.Count, 0, 2);
        // A server may reach its lifetime between the two readings.
        var (openServers, usedSlots) = (0, 0);
        await WaitUntilAsync(world, () =>
            (openServers = pool.Snapshot().Servers.Count) == (usedSlots = pool.Database.ServerLimit.Count)
        );
        Assert.Equal(openServers, usedSlots);

        pool.CloseAll("the test is over");
        await WaitUntilAsync(world, () => world.Network.Reactors.All(reactor => reactor.ConnectionCount == 0));
        Assert.Empty(pool.Snapshot().Servers);
        Assert.Equal((0, 0), (pool.Database.ServerLimit.Count, pool.User.ServerLimit.Count));
        Assert.Equal(0, world.Network.Reactors.Sum(reactor => reactor.ConnectionCount));
        Assert.Equal(0, world.Network.Reactors.Sum(reactor => reactor.BlockPool.RentedCount));
        Assert.DoesNotContain(world.Log.Lines, line => line.Contains("internal error", StringComparison.Ordinal));
        world.Database.ThrowIfFaulted();
    }

    /// <summary>Waits for a condition or the timeout. The caller asserts the result.</summary>
    private static async Task WaitUntilAsync(World world, Func<bool> isDone)
    {
        var clock = world.Network.Clock;
        var startedAt = clock.GetTimestamp();
        while (!isDone() && clock.GetElapsedTime(startedAt) < s_timeout)
            await Task.Delay(TimeSpan.FromMilliseconds(5), clock);
    }
}
