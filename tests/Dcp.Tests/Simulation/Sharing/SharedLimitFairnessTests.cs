using CsCheck;
using Dcp.SystemTests.Support;
using Dcp.Tests.Simulation.Overload;

namespace Dcp.Tests.Simulation.Sharing;

/// <summary>Pools that share a limit with fewer connections than they need.</summary>
[Trait("Category", "Long")]
public sealed class SharedLimitFairnessTests
{
    private const int RunSeconds = 20;

    private static readonly string[] s_users = ["alice", "bob", "carol", "dave"];

    private enum Load
    {
        Idle,
        Light,
        Steady,
        Busy,
    }

    [Fact]
    public Task Every_pool_gets_its_turn_under_any_limits_with_few_reconnects() =>
        Gen.Int[0, 999_999].Seeded().SampleAsync(RunScenarioAsync, iter: Effort.Scale(60), threads: 1);

    [Theory]
    [InlineData(563_742)] // A busy pool wants the only server of a steady one.
    [InlineData(190_581)] // One pool's minimum competes with another's clients for a database's guarantee.
    [InlineData(1042)] // Two busy pools find each other's servers idle between requests.
    [InlineData(1444)]
    public Task Pools_do_not_pass_a_slot_back_and_forth(int seed) => RunScenarioAsync(seed);

    [Fact]
    public async Task Min_pool_size_does_not_take_back_a_slot_that_was_freed_for_a_client()
    {
        await using var world = Start(3, "user=alice", "max_host_connections = 2\nmin_pool_size = 1");
        world.AdvanceSeconds(2);
        for (var i = 0; i < 3; i++)
        {
            var client = world.BeginLogin(database: $"d{i}");
            world.AdvanceSeconds(0.5);
            client.SendQuery("echo served");
            world.AdvanceSeconds(0.5);
            Assert.Equal("served", client.ReadResponse().Row);
        }

        world.AdvanceSeconds(10);
        Assert.InRange(world.Database.LoginCount, 3, 5);
    }

    [Fact]
    public async Task Light_databases_keep_their_connection_next_to_busy_ones()
    {
        await using var world = Start(0, "", "max_host_connections = 20\ndefault_pool_size = 20");
        Jobs[] busyJobs =
        [
            .. Enumerable.Range(0, 2).Select(i => CreatePatientJobs(world, $"busy{i}").StartWorkers(30, RunSeconds)),
        ];
        world.AdvanceSeconds(1);
        Jobs[] lightJobs =
        [
            .. Enumerable
                .Range(0, 10)
                .Select(i => CreatePatientJobs(world, $"light{i}", seed: i).StartArrivals(3, RunSeconds)),
        ];
        world.AdvanceSeconds(2);
        var loginsBefore = world.Database.LoginCount;
        world.AdvanceSeconds(RunSeconds);

        Assert.All(lightJobs, jobs => Assert.InRange(jobs.MaxLatency, 0, 0.7));
        Assert.InRange(world.Database.LoginCount - loginsBefore, 0, lightJobs.Sum(jobs => jobs.StartedCount) / 20);
        OrderTests.AssertDone(world, [.. busyJobs, .. lightJobs]);
    }

    [Fact]
    public async Task A_listening_connection_gets_a_slot_from_a_busy_pool()
    {
        await using var world = Start(0, "", "max_host_connections = 4\ndefault_pool_size = 20");
        SimClient[] listeners = [.. Enumerable.Range(0, 3).Select(_ => world.Login())];
        var busyJobs = CreatePatientJobs(world, "busy").StartWorkers(10, 8);
        foreach (var listener in listeners)
        {
            listener.SendQuery("listen news");
            world.AdvanceSeconds(2);
            Assert.Equal("LISTEN", listener.ReadResponse().Tag);
        }

        Assert.Equal((1, 0), (world.PoolStats().ListeningServers.Count, world.PoolStats().ActiveCount));
        world.AdvanceSeconds(4);
        OrderTests.AssertDone(world, busyJobs);
    }

    private static async Task RunScenarioAsync(int seed)
    {
        System.Random random = new(seed);
        var databaseCount = random.Next(1, 7);
        var userCount = random.Next(1, s_users.Length + 1);
        var limitMask = random.Next(1, 8);
        var (hostLimit, databaseLimit, userLimit) = (RandomLimit(1, 8), RandomLimit(2, 4), RandomLimit(4, 4));
        await using var world = Start(
            random.Next(2) * databaseCount,
            "",
            $"""
            max_host_connections = {hostLimit}
            max_db_connections = {databaseLimit}
            max_user_connections = {userLimit}
            host_guaranteed = {random.Next(3) * 50}
            min_pool_size = {random.Next(3)}
            default_pool_size = 4
            """,
            random.Next(1, 4),
            seed
        );
        // A listener occupies a slot permanently, so every limit must allow more than one.
        var listener =
            hostLimit != 1 && databaseLimit != 1 && userLimit != 1 && random.Next(2) == 0
                ? world.Login("alice", "d0")
                : null;
        listener?.SendQuery("listen news");
        world.AdvanceSeconds(1);
        List<(Jobs Jobs, Load Load)> workloads = [];
        for (var i = 0; i < databaseCount * userCount; i++)
        {
            var (jobs, load) = (
                CreatePatientJobs(world, $"d{i / userCount}", s_users[i % userCount], seed + i),
                (Load)random.Next(4)
            );
            workloads.Add((StartLoad(jobs, load), load));
        }

        var slots = Math.Min(
            ToCapacity(hostLimit, 1),
            Math.Min(ToCapacity(databaseLimit, databaseCount), ToCapacity(userLimit, userCount))
        );
        for (var i = 0; i < 10 * RunSeconds; i++)
        {
            world.AdvanceSeconds(0.1);
            Assert.InRange(world.Database.Backends.Count, 0, slots);
        }

        var logins = world.Database.LoginCount;
        world.AdvanceSeconds(2 * workloads.Count);

        // Even with a single slot, each pool waits for one turn of each other pool, for its login and its request.
        Assert.All(workloads, one => Assert.Equal(one.Jobs.StartedCount, one.Jobs.SuccessesSince()));
        Assert.All(workloads, one => Assert.InRange(one.Jobs.MaxLatency, 0, (1.5 * workloads.Count) + 1));
        // Each slot moves to another pool once a second. A light request may also borrow a slot, which then moves back.
        var lightJobCount = workloads
            .Where(one => one.Load is Load.Idle or Load.Light)
            .Sum(one => one.Jobs.StartedCount);
        Assert.InRange(logins, 1, (slots * (RunSeconds + 1)) + (2 * (lightJobCount + workloads.Count)));
        OrderTests.AssertDone(world, [.. workloads.Select(one => one.Jobs)]);

        int RandomLimit(int bit, int max) => (limitMask & bit) == 0 ? 0 : random.Next(1, max + 1);

        int ToCapacity(int limit, int times) => limit == 0 ? (4 * workloads.Count) + 1 : limit * times;
    }

    private static Jobs StartLoad(Jobs jobs, Load load) =>
        load switch
        {
            Load.Idle => jobs.StartWorkers(1, 0.01),
            Load.Light => jobs.StartArrivals(0.5, RunSeconds),
            Load.Steady => jobs.StartWorkers(1, RunSeconds),
            _ => jobs.StartWorkers(6, RunSeconds),
        };

    private static Jobs CreatePatientJobs(World world, string database, string user = "alice", int seed = 1) =>
        new(world, seed)
        {
            Database = database,
            User = user,
            Timeouts = [100],
        };

    /// <param name="entryCount">Number of databases with an entry. Others come from the fallback entry.</param>
    private static World Start(
        int entryCount,
        string entryOptions,
        string settings,
        int reactors = 1,
        int? seed = null
    ) =>
        World.Start(
            new WorldOptions
            {
                Databases = string.Join(
                    '\n',
                    Enumerable
                        .Range(0, entryCount)
                        .Select(i => $"d{i} = host=10.0.0.1 {entryOptions}")
                        .Append("* = host=10.0.0.1")
                ),
                Settings = $"max_client_conn = 10000\n{settings}",
                ReactorCount = reactors,
                Seed = seed,
            }
        );
}
