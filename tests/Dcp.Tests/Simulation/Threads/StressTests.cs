using Dcp.Tests.Simulation.Random;

namespace Dcp.Tests.Simulation.Threads;

/// <summary>
/// Event loops on threads of their own. DCP_STRESS_SECONDS says how long the slow test runs (60).
/// </summary>
public sealed class StressTests(ITestOutputHelper output)
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public Task No_client_is_lost_between_event_loops(int seed) => RunAsync(seed, TimeSpan.FromSeconds(2));

    [Fact]
    [Trait("Category", "Slow")]
    public Task No_client_is_lost_between_event_loops_in_a_long_run() =>
        RunAsync(
            RandomTests.ReadIntVariable("DCP_SIM_FIRST", 3),
            TimeSpan.FromSeconds(RandomTests.ReadIntVariable("DCP_STRESS_SECONDS", 60))
        );

    private async Task RunAsync(int seed, TimeSpan duration)
    {
        StressRun run = new(seed, duration);
        var failure = await Record.ExceptionAsync(run.RunAsync);
        Assert.True(failure is null, $"{run.Trace}: {failure}");
        output.WriteLine(run.Trace);
    }
}
