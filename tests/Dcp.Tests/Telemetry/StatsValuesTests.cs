using Dcp.Server.Telemetry;

namespace Dcp.Tests.Telemetry;

public sealed class StatsValuesTests
{
    /// <summary>The stats of a pool are gone with it (pool_idle_timeout).</summary>
    [Fact]
    public void An_average_is_not_negative_after_a_pool_was_removed()
    {
        long[] before = [.. StatsValues.Empty.Select(_ => 1_000L)];
        long[] now = [.. StatsValues.Empty.Select((_, i) => i < 3 ? 1_001L : 10)];

        Assert.All(StatsValues.Average(now, before, TimeSpan.FromSeconds(1)), stat => Assert.True(stat >= 0));
    }
}
