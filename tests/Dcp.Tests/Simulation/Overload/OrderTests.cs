using CsCheck;
using Dcp.SystemTests.Support;

namespace Dcp.Tests.Simulation.Overload;

/// <summary>The order of the queue when clients give up. Four servers run 80 statements of 50 ms a second.</summary>
[Trait("Category", "Long")]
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
    public async Task Goodput_holds_when_clients_give_up_and_retry(double loadFactor, int reactors, double cancelShare)
    {
        await using var world = Start(reactors);
        var jobs = new Jobs(world, 1) { CancelShare = cancelShare, MaxAttempts = 3 }.StartArrivals(
            loadFactor * Capacity,
            10
        );
        var startedAt = jobs.Now;
        world.AdvanceSeconds(10);
        Assert.InRange(jobs.SuccessesSince(startedAt + 2), 0.9 * 8 * Capacity, 8 * Capacity + PoolSize);

        // From here on, only retries of jobs that began during the overload may fail.
        jobs.StartArrivals(Capacity / 2, 10);
        world.AdvanceSeconds(14);
        Assert.Equal(0, jobs.FailuresSince(startedAt + 14));
        Assert.Equal(PoolSize, world.Database.LoginCount);
        AssertDone(world, jobs);
    }

    [Fact]
    public async Task Goodput_holds_at_ten_times_the_capacity_with_mixed_timeouts()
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
        Assert.InRange(jobs.SuccessesSince(startedAt + 2), 0.9 * 4 * Capacity, 4 * Capacity + PoolSize);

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
    public async Task With_a_short_queue_timeout_failures_stop_within_a_second_after_an_overload(double loadFactor)
    {
        await using var world = Start(settings: "queue_timeout = 200ms");
        var jobs = new Jobs(world, 1) { MaxAttempts = 3 }.StartArrivals(loadFactor * Capacity, 4);
        var startedAt = jobs.Now;
        world.AdvanceSeconds(4);
        Assert.InRange(jobs.SuccessesSince(startedAt + 2), 0.9 * 2 * Capacity, 2 * Capacity + PoolSize);

        jobs.StartArrivals(Capacity / 2, 3);
        world.AdvanceSeconds(5);
        Assert.Equal(0, jobs.FailuresSince(startedAt + 5));
        AssertDone(world, jobs);
    }

    [Fact]
    public Task Any_mix_of_timeouts_keeps_goodput_high_and_starves_no_client() =>
        Gen.Select(Gen.Int[0, 9999], Gen.Int[1, 4], Gen.Int[2, 5], Gen.Double[0.3, 2].Array[1, 3], Gen.Bool)
            .Seeded()
            .SampleAsync(
                async (seed, reactors, loadFactor, timeouts, isTransaction) =>
                {
                    await using var world = Start(reactors, seed);
                    string[] statements = isTransaction ? ["begin", "sleep 25", "sleep 25", "commit"] : ["sleep 50"];
                    Jobs impatientJobs = new(world, seed) { Timeouts = timeouts, Statements = statements };
                    Jobs patientJobs = new(world, seed + 1) { Timeouts = [100] };
                    var startedAt = impatientJobs.StartArrivals(loadFactor * Capacity, 10).Now;
                    patientJobs.StartArrivals(Capacity / 10, 10);
                    world.AdvanceSeconds(10);
                    var successes =
                        impatientJobs.SuccessesSince(startedAt + 3) + patientJobs.SuccessesSince(startedAt + 3);
                    Assert.InRange(successes, 0.9 * 7 * Capacity, 7 * Capacity + PoolSize);

                    world.AdvanceSeconds(5);
                    Assert.Equal(patientJobs.StartedCount, patientJobs.SuccessesSince());
                    Assert.InRange(patientJobs.MaxLatency, 0, (1.25 * timeouts.Max()) + 1);
                    Assert.Equal(PoolSize, world.Database.LoginCount);
                    AssertDone(world, impatientJobs, patientJobs);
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
        world.Database.SetStalled(true);
        world.AdvanceSeconds(3);
        world.Database.SetStalled(false);
        world.AdvanceSeconds(17);

        Assert.NotEqual(0, jobs.FailuresSince(startedAt));
        Assert.Equal(0, jobs.FailuresSince(startedAt + 8));
        AssertDone(world, jobs);
    }

    internal static World Start(int reactors = 1, int? seed = null, string settings = "") =>
        World.Start(
            new WorldOptions
            {
                ReactorCount = reactors,
                Seed = seed,
                Settings = $"default_pool_size = {PoolSize}\nmax_client_conn = 10000\nlog_connections = 0\n{settings}",
            }
        );

    internal static void AssertDone(World world, params Jobs[] jobGroups)
    {
        foreach (var jobs in jobGroups)
            jobs.AssertEnded();
        world.AssertClean();
    }
}
