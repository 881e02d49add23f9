using Dcp.Server.Telemetry;
using Dcp.Wire;

namespace Dcp.Tests.Simulation.Threads;

/// <summary>
/// Clients on four event loops with threads of their own wait for two servers, cancel, run out of time, disconnect and
/// connect again, while servers die. Each client must get a response to whatever it asks, and in the end the pools must
/// have counted right.
/// </summary>
internal sealed class StressRun(int seed, TimeSpan length)
{
    private const int Reactors = 4;
    private const int Clients = 12;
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
    internal string Trace => $"seed {seed}, {length.TotalMinutes:0.0} minutes: {_counts}";

    internal async Task RunAsync()
    {
        await using var world = await World.StartThreadsAsync(
            new WorldOptions { Reactors = Reactors, Settings = Settings }
        );
        var clients = Enumerable
            .Range(0, Clients)
            .Select(number => new StressClient(world, number, _random.Next(), _counts, () => _isFinished))
            .Select(client => world.RunOutsideAsync(client.RunAsync))
            .ToArray();
        var faultInjection = world.RunOutsideAsync(() => InjectFaultsAsync(world));
        await Task.WhenAll([faultInjection, .. clients]);
        await AssertCleanAsync(world);
    }

    /// <summary>On the reactor outside: kills servers, and hides the database for a moment.</summary>
    private async Task InjectFaultsAsync(World world)
    {
        var clock = world.Network.Clock;
        var startedAt = clock.GetTimestamp();
        var database = world.Database;
        while (clock.GetElapsedTime(startedAt) < length && !_counts.HasFailed)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(_random.Next(1, 20)), clock);
            switch (_random.Next(12))
            {
                case 0:
                    database.Stop(ShutdownError());
                    await Task.Delay(TimeSpan.FromMilliseconds(_random.Next(50)), clock);
                    database.Start();
                    break;
                case < 6 when database.Backends.Count > 0:
                    database.Backends[_random.Next(database.Backends.Count)].Kill(ShutdownError());
                    _counts.Kills++;
                    break;
                case 6:
                    foreach (var pool in world.Pools.All)
                        pool.CloseAll("by chance");
                    break;
                case 7:
                    foreach (var pool in world.Pools.All)
                        pool.DrainTarget(
                            pool.Set.GetTargets(pool.Database).Members[0],
                            CloseReason.HostDown,
                            abort: true
                        );
                    break;
            }
        }

        _isFinished = true;
    }

    private ErrorFields? ShutdownError() =>
        _random.Next(2) == 0 ? null : ErrorFields.Fatal(SqlState.AdminShutdown, "terminating connection");

    /// <summary>All clients have left: nothing may be taken or on its way any more.</summary>
    private static async Task AssertCleanAsync(World world)
    {
        var pool = Assert.Single(world.Pools.All);
        await WaitUntilAsync(world, () =>
            world.Pooler.Host.ClientCount == 0 && pool.Snapshot() is { InUse: 0, Login: 0 }
        );
        Assert.Equal((0, 0), (world.Pooler.Host.ClientCount, pool.ClientCount));
        var now = pool.Snapshot();
        Assert.Equal((0, 0, 0), (now.Waiting, now.InUse, now.Login));
        Assert.InRange(now.Servers.Count, 0, 2);
        // A server may reach its lifetime between the two readings.
        var (open, taken) = (0, 0);
        await WaitUntilAsync(world, () =>
            (open = pool.Snapshot().Servers.Count) == (taken = pool.Database.ServerLimit.Count)
        );
        Assert.Equal(open, taken);

        pool.CloseAll("the test is over");
        await WaitUntilAsync(world, () => world.Network.Reactors.All(reactor => reactor.ConnectionCount == 0));
        Assert.Empty(pool.Snapshot().Servers);
        Assert.Equal((0, 0), (pool.Database.ServerLimit.Count, pool.User.ServerLimit.Count));
        Assert.Equal(0, world.Network.Reactors.Sum(reactor => reactor.ConnectionCount));
        Assert.Equal(0, world.Network.Reactors.Sum(reactor => reactor.Blocks.RentedCount));
        Assert.DoesNotContain(world.Log.Lines, line => line.Contains("internal error", StringComparison.Ordinal));
        world.Database.ThrowIfFaulted();
    }

    /// <summary>Gives the pooler time; whether it was enough the caller asserts.</summary>
    private static async Task WaitUntilAsync(World world, Func<bool> isDone)
    {
        var clock = world.Network.Clock;
        var startedAt = clock.GetTimestamp();
        while (!isDone() && clock.GetElapsedTime(startedAt) < s_timeout)
            await Task.Delay(TimeSpan.FromMilliseconds(5), clock);
    }
}
