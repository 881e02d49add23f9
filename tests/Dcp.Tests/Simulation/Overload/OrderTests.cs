using CsCheck;
using Dcp.SystemTests.Support;

namespace Dcp.Tests.Simulation.Overload;

/// <summary>The order of the queue when clients give up. Four servers run 80 statements of 50 ms a second.</summary>
public sealed class OrderTests
{
    private const int PoolSize = 4;
    private const int Capacity = 80;

    [Theory]
    [InlineData(1.2, 1, 0.5)]
    [InlineData(2, 1, 0)]
    [InlineData(2, 1, 1)]
    [InlineData(2, 4, 0.5)]
    [InlineData(10, 1, 0.5)]
    public async Task Responses_stay_useful_when_clients_give_up_and_retry(
        double load,
        int reactors,
        double cancelShare
    )
    {
        await using var world = Start(reactors);
        var jobs = new Jobs(world, 1) { CancelShare = cancelShare, MaxAttempts = 3 }.StartArrivals(load * Capacity, 10);
        var startedAt = jobs.Now;
        world.AdvanceSeconds(10);
        Assert.InRange(jobs.UsefulSince(startedAt + 2), 0.9 * 8 * Capacity, 8 * Capacity + PoolSize);

        // From here on, only retries of jobs that began during the overload may fail.
        jobs.StartArrivals(Capacity / 2, 10);
        world.AdvanceSeconds(14);
        Assert.Equal(0, jobs.FailedSince(startedAt + 14));
        Assert.Equal(PoolSize, world.Database.LoginCount);
        AssertDone(world, jobs);
    }

    [Fact]
    public async Task Transactions_with_mixed_timeouts_stay_useful_at_ten_times_the_capacity()
    {
        await using var world = Start(reactors: 4);
        Jobs jobs = new(world, 1)
        {
            Statements = ["begin", "sleep 25", "sleep 25", "commit"],
            Timeouts = [0.3, 1, 2],
            MaxAttempts = 3,
        };
        var startedAt = jobs.StartArrivals(10 * Capacity, 6).Now;
        world.AdvanceSeconds(6);
        Assert.InRange(jobs.UsefulSince(startedAt + 2), 0.9 * 4 * Capacity, 4 * Capacity + PoolSize);

        world.AdvanceSeconds(8);
        Assert.Equal(PoolSize, world.Database.LoginCount);
        AssertDone(world, jobs);
    }

    /// <summary>
    /// Without queue_timeout, the three attempts of the overload's last jobs take three seconds to fail.
    /// </summary>
    [Theory]
    [InlineData(2)]
    [InlineData(10)]
    public async Task A_short_queue_timeout_ends_all_failures_within_a_second(double load)
    {
        await using var world = Start(settings: "queue_timeout = 200ms");
        var jobs = new Jobs(world, 1) { MaxAttempts = 3 }.StartArrivals(load * Capacity, 4);
        var startedAt = jobs.Now;
        world.AdvanceSeconds(4);
        Assert.InRange(jobs.UsefulSince(startedAt + 2), 0.9 * 2 * Capacity, 2 * Capacity + PoolSize);

        jobs.StartArrivals(Capacity / 2, 3);
        world.AdvanceSeconds(5);
        Assert.Equal(0, jobs.FailedSince(startedAt + 5));
        AssertDone(world, jobs);
    }

    [Fact]
    public Task Any_mix_of_timeouts_keeps_responses_useful_and_starves_no_client() =>
        Gen.Select(Gen.Int[0, 9999], Gen.Int[1, 4], Gen.Int[2, 5], Gen.Double[0.3, 2].Array[1, 3], Gen.Bool)
            .Seeded()
            .SampleAsync(
                async (seed, reactors, load, timeout, isTransaction) =>
                {
                    await using var world = Start(reactors, seed);
                    string[] statements = isTransaction ? ["begin", "sleep 25", "sleep 25", "commit"] : ["sleep 50"];
                    Jobs impatient = new(world, seed) { Timeouts = timeout, Statements = statements };
                    Jobs patient = new(world, seed + 1) { Timeouts = [100] };
                    var startedAt = impatient.StartArrivals(load * Capacity, 10).Now;
                    patient.StartArrivals(Capacity / 10, 10);
                    world.AdvanceSeconds(10);
                    var useful = impatient.UsefulSince(startedAt + 3) + patient.UsefulSince(startedAt + 3);
                    Assert.InRange(useful, 0.9 * 7 * Capacity, 7 * Capacity + PoolSize);

                    world.AdvanceSeconds(5);
                    Assert.Equal(patient.StartedCount, patient.UsefulSince());
                    Assert.InRange(patient.MaxLatency, 0, (1.25 * timeout.Max()) + 1);
                    Assert.Equal(PoolSize, world.Database.LoginCount);
                    AssertDone(world, impatient, patient);
                },
                iter: Effort.Scale(8),
                threads: 1
            );

    [Fact]
    public async Task Busy_clients_with_a_sufficient_timeout_stop_failing_after_a_stall()
    {
        await using var world = Start();
        var jobs = new Jobs(world, 1).StartWorkers(workers: Capacity / 2, seconds: 20);
        var startedAt = jobs.Now;
        world.AdvanceSeconds(2);
        world.Database.Stall(true);
        world.AdvanceSeconds(3);
        world.Database.Stall(false);
        world.AdvanceSeconds(17);

        Assert.NotEqual(0, jobs.FailedSince(startedAt));
        Assert.Equal(0, jobs.FailedSince(startedAt + 8));
        AssertDone(world, jobs);
    }

    internal static World Start(int reactors = 1, int? seed = null, string settings = "") =>
        World.Start(
            new WorldOptions
            {
                Reactors = reactors,
                Seed = seed,
                Settings = $"default_pool_size = {PoolSize}\nmax_client_conn = 10000\nlog_connections = 0\n{settings}",
            }
        );

    internal static void AssertDone(World world, params Jobs[] all)
    {
        foreach (var jobs in all)
            jobs.AssertEnded();
        world.AssertClean();
    }
}
