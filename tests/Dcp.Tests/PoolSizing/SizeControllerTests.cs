using System.Collections.Concurrent;
using Dcp.Server.Config;
using Dcp.Server.PoolSizing;

namespace Dcp.Tests.PoolSizing;

/// <summary>
/// The controller against a simulated database. The models are shapes, not measurements: see docs/capacity.md.
/// </summary>
[Trait("Category", "Long")]
public sealed class SizeControllerTests
{
    private const double RunSeconds = 600;

    private static readonly SizeBounds s_bounds = new(2, 256);

    /// <summary>Further seeds of each case run with <c>./test --slow</c>.</summary>
    private static readonly bool s_runsSlowTests = Environment.GetEnvironmentVariable("DCP_TEST_SLOW") is not null;

    /// <summary>
    /// Models of this project's workloads, by name: the transaction, and the additional cost of concurrent ones.
    /// </summary>
    private static readonly Dictionary<string, DatabaseModel> s_models = new()
    {
        ["flights"] = new DatabaseModel(
            0.004,
            0.06,
            0.004,
            Statements: 1,
            ThinkSeconds: 0,
            PauseSeconds: 0.1,
            Clients: 256
        ),
        ["flights with many conflicts"] = new DatabaseModel(
            0.02,
            0.08,
            0.002,
            Statements: 2,
            ThinkSeconds: 0,
            PauseSeconds: 0.1,
            Clients: 512
        ),
        ["train events, text"] = new DatabaseModel(
            0.008,
            0.05,
            0.0025,
            Statements: 4,
            ThinkSeconds: 0.02,
            PauseSeconds: 0.1,
            Clients: 128
        ),
        ["train events, JSONB"] = new DatabaseModel(
            0.03,
            0.05,
            0.001,
            Statements: 4,
            ThinkSeconds: 0.03,
            PauseSeconds: 0.1,
            Clients: 256
        ),
        ["train events, slow commits"] = new DatabaseModel(
            0.05,
            0.02,
            0.0003,
            Statements: 3,
            ThinkSeconds: 0.02,
            PauseSeconds: 0.01,
            Clients: 128
        ),
        ["two cores"] = new DatabaseModel(
            0.01,
            0.3,
            0.03,
            Statements: 1,
            ThinkSeconds: 0,
            PauseSeconds: 0.1,
            Clients: 200
        ),
        ["a large cluster"] = new DatabaseModel(
            0.02,
            0.005,
            0.00012,
            Statements: 1,
            ThinkSeconds: 0,
            PauseSeconds: 0.1,
            Clients: 1000
        ),
        ["a few long transactions"] = new DatabaseModel(
            0.5,
            0.05,
            0.005,
            Statements: 2,
            ThinkSeconds: 0.1,
            PauseSeconds: 1,
            Clients: 100
        ),
    };

    private static readonly ConcurrentDictionary<DatabaseModel, int> s_bestSizes = new();

    /// <summary>Caches of simulation runs that several tests share.</summary>
    private static readonly ConcurrentDictionary<(DatabaseModel, int Seed, int Size), long> s_fixedSizeResults = new();
    private static readonly ConcurrentDictionary<(string Model, int Seed), ControllerRun> s_controllerRuns = new();

    public static TheoryData<string> Models => [.. s_models.Keys];

    public static TheoryData<string, int> Runs
    {
        get
        {
            TheoryData<string, int> runs = [];
            foreach (var model in s_models.Keys)
            {
                for (var seed = 1; seed <= (s_runsSlowTests ? 3 : 1); seed++)
                    runs.Add(model, seed);
            }

            return runs;
        }
    }

    /// <summary>Cases of model, noise, noise duration, required fraction of the best throughput, and seed.</summary>
    public static TheoryData<string, double, double, double, int> NoiseCases
    {
        get
        {
            TheoryData<string, double, double, double, int> runs = [];
            foreach (
                var (model, noise, noiseSeconds, min) in (ValueTuple<string, double, double, double>[])
                    [
                        ("flights", 0.2, 2, 0.88),
                        ("flights", 0.2, 12, 0.88),
                        ("flights", 0.4, 12, 0.85),
                        ("train events, text", 0.2, 2, 0.88),
                        ("train events, text", 0.2, 12, 0.88),
                        ("two cores", 0.2, 2, 0.88),
                        ("two cores", 0.4, 2, 0.85),
                        ("two cores", 0.4, 12, 0.85),
                    ]
            )
            {
                for (var seed = 1; seed <= (s_runsSlowTests ? 6 : 2); seed++)
                    runs.Add(model, noise, noiseSeconds, min, seed);
            }

            return runs;
        }
    }

    [Theory]
    [MemberData(nameof(Runs))]
    public void Throughput_beats_half_and_double_the_best_size_and_is_near_the_best(string model, int seed)
    {
        var database = s_models[model];
        var bestSize = GetBestSize(database);

        // The count includes the controller's initial search.
        var completed = GetControllerRun(model, seed).CountAtFixedSize;

        Assert.True(
            completed > CountAtFixedSize(database, seed, Math.Max(1, bestSize / 2)),
            $"half of {bestSize} does as much"
        );
        Assert.True(completed > CountAtFixedSize(database, seed, bestSize * 2), $"double of {bestSize} does as much");
        Assert.True(
            completed > 0.93 * CountAtFixedSize(database, seed, bestSize),
            $"{completed} is not near to what {bestSize} does"
        );
    }

    [Theory]
    [MemberData(nameof(Runs))]
    public void The_size_converges_and_does_not_oscillate(string model, int seed)
    {
        var sizes = GetControllerRun(model, seed).Sizes;

        var lateSizes = sizes.Skip(sizes.Length / 2).ToArray();
        var mean = lateSizes.Average();
        // Most variation comes from the controller's probes of 15 %; small sizes also vary by a whole server.
        Assert.All(lateSizes, size => Assert.InRange(size, (mean * 0.7) - 1.5, (mean * 1.3) + 1.5));
        Assert.True(mean <= GetBestSize(s_models[model]) * 1.25, $"{mean:0} is far above the best");
    }

    [Theory]
    [MemberData(nameof(Runs))]
    public void The_size_follows_a_database_that_loses_a_node_and_gets_it_back(string model, int seed)
    {
        var healthy = s_models[model];
        var degraded = healthy with { Speed = 2.0 / 3 };
        var (completed, _, loop, controller) = GetControllerRun(model, seed);
        Assert.True(completed > 0.9 * CountAtFixedSize(healthy, seed, GetBestSize(healthy)));
        foreach (var database in new[] { degraded, healthy })
        {
            var completedBefore = loop.CompletedTransactions;
            loop.SetDatabase(database);
            loop.Run(RunSeconds, controller);
            Assert.True(
                loop.CompletedTransactions - completedBefore
                    > 0.9 * CountAtFixedSize(database, seed, GetBestSize(database))
            );
        }
    }

    /// <summary>
    /// If the best size is far above the initial one, and few transactions end per second, growing must not wait for
    /// stats that do not influence it.
    /// </summary>
    [Theory]
    [MemberData(nameof(Models))]
    public void The_first_15_seconds_reach_80_percent_of_the_best_throughput(string model)
    {
        const double seconds = 15;
        var database = s_models[model];
        double throughputRatio = 0;
        for (var seed = 1; seed <= 6; seed++)
        {
            var bestCompleted = new ClosedLoop(database, seed)
                .Run(seconds, null, GetBestSize(database))
                .CompletedTransactions;
            throughputRatio +=
                (double)new ClosedLoop(database, seed).Run(seconds, new SizeController(s_bounds)).CompletedTransactions
                / bestCompleted
                / 6;
        }

        Assert.True(throughputRatio > 0.8, $"{throughputRatio:0.00} of what {GetBestSize(database)} does");
    }

    /// <summary>
    /// If the best size is far below a usual one, the controller must not take minutes to reach it, although an
    /// overloaded database also makes measurements slow.
    /// </summary>
    [Theory]
    [InlineData("flights")]
    [InlineData("flights with many conflicts")]
    [InlineData("train events, text")]
    [InlineData("two cores")]
    public void The_size_converges_within_45_seconds(string model)
    {
        const double seconds = 45;
        var database = s_models[model];
        for (var seed = 1; seed <= 6; seed++)
        {
            var bestCompleted = new ClosedLoop(database, seed)
                .Run(seconds, null, GetBestSize(database))
                .CompletedTransactions;
            Assert.True(
                new ClosedLoop(database, seed).Run(seconds, new SizeController(s_bounds)).CompletedTransactions
                    > 0.88 * bestCompleted,
                $"seed {seed}"
            );
        }
    }

    /// <summary>
    /// On a host that others use too, throughput goes up and down by a fifth, and by two fifths, from one moment to the
    /// next or over a dozen seconds.
    /// </summary>
    [Theory]
    [MemberData(nameof(NoiseCases))]
    public void A_noisy_database_does_not_mislead_the_controller(
        string model,
        double noise,
        double noiseSeconds,
        double minShare,
        int seed
    )
    {
        var database = s_models[model] with { Noise = noise, NoiseSeconds = noiseSeconds };
        var bestCompleted = new ClosedLoop(database, seed)
            .Run(RunSeconds, null, GetBestSize(s_models[model]))
            .CompletedTransactions;
        var completed = new ClosedLoop(database, seed)
            .Run(RunSeconds, new SizeController(s_bounds))
            .CompletedTransactions;
        Assert.True(
            completed > minShare * bestCompleted,
            $"{(double)completed / bestCompleted:0.00} of what {GetBestSize(s_models[model])} does"
        );
    }

    [Fact]
    public void The_size_does_not_change_while_it_is_no_bottleneck()
    {
        SizeController controller = new(s_bounds);
        ClosedLoop loop = new(s_models["flights"] with { Clients = 5, PauseSeconds = 1 }, 1);
        loop.Run(RunSeconds, controller);

        Assert.Equal((s_bounds.InitialSize, SizePhase.Growing), (controller.Size, controller.Phase));
    }

    [Fact]
    public void A_growing_pool_measures_its_elasticity()
    {
        SizeController controller = new(s_bounds);
        ClosedLoop loop = new(s_models["a large cluster"], 1);
        for (var i = 0; i < 20 && controller.Size < 4 * s_bounds.InitialSize; i++)
            loop.Run(1, controller);

        Assert.Equal(SizePhase.Growing, controller.Phase);
        Assert.InRange(controller.Elasticity, 0.3, 1);
    }

    [Fact]
    public void After_an_idle_period_the_size_continues_where_it_was()
    {
        var busyModel = s_models["flights"];
        SizeController controller = new(s_bounds);
        ClosedLoop loop = new(busyModel, 1);
        loop.Run(RunSeconds, controller);
        var settledSize = controller.CenterSize;
        loop.SetDatabase(busyModel with { PauseSeconds = 60 });
        loop.Run(RunSeconds, controller);
        Assert.Equal(SizePhase.Unused, controller.Phase);
        Assert.InRange(controller.CenterSize, settledSize * 0.7, settledSize * 1.5);
    }

    [Fact]
    public void Database_pressure_shrinks_the_pool_despite_higher_throughput()
    {
        SizeController controller = new(s_bounds);
        ClosedLoop loop = new(s_models["a large cluster"], 1);
        loop.Run(RunSeconds, controller);
        var settledSize = controller.CenterSize;
        Assert.True(settledSize > 50);

        // The database is overloaded whenever the pool size exceeds 30.
        loop.Run(RunSeconds, controller, pressure: () => controller.Size / 30.0);

        Assert.InRange(loop.Sizes[^300..].Average(), 15, 30);
        loop.Run(RunSeconds, controller);
        Assert.True(controller.CenterSize > 45, "comes back when the database is well");
    }

    [Fact]
    public void Near_overload_the_pool_does_not_grow()
    {
        SizeController controller = new(s_bounds);
        ClosedLoop loop = new(s_models["a large cluster"], 1);
        loop.Run(RunSeconds, controller, pressure: () => 0.8);

        Assert.InRange(controller.CenterSize, 2, s_bounds.InitialSize);
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(3, 3)]
    [InlineData(2, 3)]
    [InlineData(4, 9)]
    public void Bounds_hold_at_every_moment(int min, int max)
    {
        SizeController controller = new(new SizeBounds(min, max));
        ClosedLoop loop = new(s_models["flights"], 1);
        loop.Run(120, controller);

        Assert.All(loop.Sizes, size => Assert.InRange(size, min, max));
        Assert.InRange(controller.MaxProbedSize, min, max);
    }

    [Fact]
    public void New_bounds_change_the_size_only_if_it_is_outside_them()
    {
        SizeController controller = new(s_bounds);
        ClosedLoop loop = new(s_models["train events, text"], 1);
        loop.Run(RunSeconds, controller);
        var settledSize = controller.CenterSize;
        controller.SetBounds(new SizeBounds(1, 300));
        Assert.Equal(settledSize, controller.CenterSize);
        controller.SetBounds(new SizeBounds(1, 5));
        Assert.Equal(5, controller.CenterSize);
        loop.Run(60, controller);
        Assert.InRange(controller.Size, 1, 5);
    }

    [Fact]
    public void The_size_stays_in_bounds_when_no_transaction_completes()
    {
        SizeController controller = new(s_bounds);
        for (var i = 0; i < 1000; i++)
            Assert.InRange(
                controller.AddSample(new SizeSample(1.0 / 3, 0, 0, HasWaiters: true)),
                s_bounds.Min,
                s_bounds.Max
            );
    }

    private static long CountAtFixedSize(DatabaseModel database, int seed, int size) =>
        s_fixedSizeResults.GetOrAdd((database, seed, size), static run =>
            new ClosedLoop(run.Item1, run.Seed).Run(RunSeconds, null, run.Size).CompletedTransactions
        );

    private static ControllerRun GetControllerRun(string model, int seed) =>
        s_controllerRuns.GetOrAdd((model, seed), static run => ControllerRun.Run(s_models[run.Model], run.Seed));

    /// <summary>
    /// Returns the fixed size with the highest throughput, searched in 12 % steps with a separate seed.
    /// </summary>
    private static int GetBestSize(DatabaseModel database) => s_bestSizes.GetOrAdd(database, FindBestSize);

    private static int FindBestSize(DatabaseModel database)
    {
        var bestSize = 1;
        long maxCompleted = 0;
        for (double size = 1; size <= s_bounds.Max; size = Math.Max(size + 1, size * 1.12))
        {
            var completed = new ClosedLoop(database, 99).Run(RunSeconds / 10, null, (int)size).CompletedTransactions;
            // Throughput only falls beyond its peak.
            if (completed < 0.7 * maxCompleted)
                break;
            if (completed <= maxCompleted)
                continue;
            maxCompleted = completed;
            bestSize = (int)size;
        }

        return bestSize;
    }

    /// <summary>
    /// The first ten minutes of a controller. One test for each model and seed continues from there.
    /// </summary>
    private sealed record ControllerRun(long CountAtFixedSize, int[] Sizes, ClosedLoop Loop, SizeController Controller)
    {
        internal static ControllerRun Run(DatabaseModel database, int seed)
        {
            SizeController controller = new(s_bounds);
            var loop = new ClosedLoop(database, seed).Run(RunSeconds, controller);
            return new ControllerRun(loop.CompletedTransactions, [.. loop.Sizes], loop, controller);
        }
    }
}
