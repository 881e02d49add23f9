using System.Globalization;
using Dcp.SystemTests.Support;

namespace Dcp.Tests.Simulation.Random;

/// <summary>
/// DCP_SIM_SEEDS sets the number of seeds (50 with --all), and DCP_SIM_FIRST the first seed (default 1). A seed that
/// fails is repeated by <c>DCP_SIM_FIRST=N DCP_SIM_SEEDS=1</c>.
/// </summary>
public sealed class RandomTests
{
    internal static int SeedCount => ReadIntVariable("DCP_SIM_SEEDS", Effort.Choose(20, 50));

    [Fact]
    public async Task In_random_runs_each_client_gets_its_own_responses_and_nothing_is_left_open()
    {
        var firstSeed = ReadIntVariable("DCP_SIM_FIRST", 1);
        for (var seed = firstSeed; seed < firstSeed + SeedCount; seed++)
        {
            RandomRun run = new(seed);
            var failure = await Record.ExceptionAsync(run.RunAsync);
            Assert.True(failure is null, $"Seed {seed} failed: {failure}\n\n{run.Trace}");
        }
    }

    [Fact]
    public async Task After_random_reloads_and_outages_only_the_last_configuration_applies()
    {
        var firstSeed = ReadIntVariable("DCP_SIM_FIRST", 1);
        for (var seed = firstSeed; seed < firstSeed + (SeedCount / 10); seed++)
        {
            RandomReload run = new(seed);
            var failure = await Record.ExceptionAsync(run.RunAsync);
            Assert.True(failure is null, $"Seed {seed} failed: {failure}\n\n{run.Trace}");
        }
    }

    [Theory]
    [InlineData(7)]
    [InlineData(8)]
    public async Task The_same_seed_gives_the_same_run(int seed)
    {
        RandomRun one = new(seed);
        RandomRun two = new(seed);
        await one.RunAsync();
        await two.RunAsync();

        Assert.Equal(one.Fingerprint, two.Fingerprint);
    }

    internal static int ReadIntVariable(string name, int fallback) =>
        int.TryParse(Environment.GetEnvironmentVariable(name), CultureInfo.InvariantCulture, out var value)
            ? value
            : fallback;
}
