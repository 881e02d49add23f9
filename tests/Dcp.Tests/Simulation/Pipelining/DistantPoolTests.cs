using Dcp.Tests.Simulation.Overload;

namespace Dcp.Tests.Simulation.Pipelining;

/// <summary>Full pools 80 ms from their database. Alone, two servers would run 25 reads a second.</summary>
[Trait("Category", "Long")]
public sealed class DistantPoolTests
{
    private const string ReadSql = "select echo x from t";

    [Theory]
    [InlineData("default_pool_size = 2", 1)]
    [InlineData("default_pool_size = 2", 2)]
    [InlineData("default_pool_size = auto\nauto_pool_size_min = 2\nauto_pool_size_max = 3", 1)]
    [InlineData("default_pool_size = 20\nmax_db_connections = 2", 1)]
    public async Task Waiting_reads_share_their_round_trips(string settings, int reactorCount)
    {
        await using var world = Start(settings, reactorCount);
        var readers = Read(world).StartWorkers(workers: 30, seconds: 10);
        world.AdvanceSeconds(12);

        Assert.InRange(readers.SuccessesSince(readers.Now - 7), 5 * 175, 5 * 375);
        Assert.Equal(0, readers.FailuresSince());
        Assert.InRange(world.Database.PeakSessions, 2, 4);
        OrderTests.AssertDone(world, readers);
    }

    /// <summary>With a second server, clients would change places whenever their responses do.</summary>
    [Fact]
    public async Task A_writer_gets_as_many_turns_as_a_reader()
    {
        var (reader, writer) = await CountTurnsAsync("default_pool_size = 1");

        Assert.InRange(writer, reader - 1, reader + 1);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task A_writer_gains_from_the_packets_of_readers(int poolSize)
    {
        var (_, alone) = await CountTurnsAsync($"default_pool_size = {poolSize}\npipeline_reads = 0");
        var (_, writer) = await CountTurnsAsync($"default_pool_size = {poolSize}");

        Assert.InRange(writer, 2 * alone, double.MaxValue);
    }

    [Fact]
    public async Task Two_logins_share_a_limit_equally_although_only_one_pipelines()
    {
        await using var world = Start("default_pool_size = 20\nmax_db_connections = 4");
        var readers = Read(world).StartWorkers(workers: 25, seconds: 20);
        world.AdvanceSeconds(5);
        var writers = new Jobs(world, 2)
        {
            User = "bob",
            Statements = ["echo write"],
            Timeouts = [10],
        };
        writers.StartWorkers(workers: 10, seconds: 15);
        world.AdvanceSeconds(18);

        Assert.InRange(writers.SuccessesSince(writers.Now - 13), 10 * 23, int.MaxValue);
        Assert.InRange(readers.SuccessesSince(readers.Now - 13), 10 * 150, int.MaxValue);
        OrderTests.AssertDone(world, readers, writers);
    }

    /// <summary>Two servers 20 ms away run 100 reads a second alone, and 1,600 in full packets.</summary>
    [Fact]
    public async Task Reads_keep_their_packets_while_the_pool_sheds_load()
    {
        await using var world = Start("default_pool_size = 2\nmax_client_conn = 5000", milliseconds: 20);
        var jobs = new Jobs(world, 1) { Statements = [ReadSql], Timeouts = [0.4] }.StartArrivals(2500, seconds: 9);
        world.AdvanceSeconds(8.5);

        Assert.True(world.PoolStats().IsShedding);
        Assert.InRange(jobs.SuccessesSince(jobs.Now - 3), 3 * 1300, int.MaxValue);
        world.AdvanceSeconds(5);
        OrderTests.AssertDone(world, jobs);
    }

    [Fact]
    public async Task Slow_reads_waste_few_others()
    {
        await using var world = Start("default_pool_size = 4", milliseconds: 2);
        var quick = Read(world).StartWorkers(workers: 45, seconds: 20);
        var slow = new Jobs(world, 2) { Statements = ["select sleep 30"], Timeouts = [10] }.StartWorkers(5, 20);
        world.AdvanceSeconds(22);

        Assert.InRange(FullPool.CountFollowers(world).Wasted, 1, quick.SuccessesSince() * 3 / 100);
        OrderTests.AssertDone(world, quick, slow);
    }

    [Theory]
    [InlineData(12, false)]
    [InlineData(200, true)]
    public async Task Only_a_wait_in_the_queue_makes_the_pool_too_small(int readerCount, bool isTooSmall)
    {
        await using var world = Start("default_pool_size = 2\nmax_client_conn = 500\nobserve_traffic = 1");
        var readers = Read(world).StartWorkers(readerCount, seconds: 30);
        world.AdvanceSeconds(29);

        Assert.Equal(
            isTooSmall ? [true] : [],
            world.Pooler.Log.Problems.Current.Select(problem =>
                problem.Evidence.Contains("is 80 ms away, and round trips take 100 %", StringComparison.Ordinal)
            )
        );
        Assert.Contains(world.Administer("SHOW ADVICE").Rows, cell =>
            cell.Contains("pool of 2 was full", StringComparison.Ordinal)
        );
        world.AdvanceSeconds(5);
        OrderTests.AssertDone(world, readers);
    }

    private static async Task<(double Reader, double Writer)> CountTurnsAsync(string settings)
    {
        await using var world = Start(settings);
        var readers = Read(world).StartWorkers(workers: 24, seconds: 20);
        var writers = new Jobs(world, 2) { Statements = ["echo write"], Timeouts = [10] }.StartWorkers(4, 20);
        world.AdvanceSeconds(23);
        OrderTests.AssertDone(world, readers, writers);
        return (readers.SuccessesSince() / 24.0, writers.SuccessesSince() / 4.0);
    }

    private static Jobs Read(World world) => new(world, 1) { Statements = [ReadSql], Timeouts = [30] };

    private static World Start(string settings, int reactorCount = 1, int milliseconds = 80) =>
        World.Start(
            new WorldOptions
            {
                Databases = "app = host=10.0.0.3",
                Settings = $"admin_users = alice\n{settings}",
                ReactorCount = reactorCount,
                BeforeStart = world => _ = new DistantLink(world, "10.0.0.3", "10.0.0.1", milliseconds),
            }
        );
}
