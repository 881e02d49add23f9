using Dcp.Server.Pools;
using Dcp.Server.Takeover;

namespace Dcp.Tests.Takeover;

public sealed class OldProcessLimiterTests
{
    [Theory]
    [InlineData(5, 0, 0, null)]
    [InlineData(12, 0, 0, 5)]
    [InlineData(12, 2, 0, 7)]
    [InlineData(12, 0, 8, 9)]
    public void A_released_version_gets_the_largest_size_that_one_of_its_pools_needs(
        int demand,
        int pinnedCount,
        int otherDemand,
        int? expected
    )
    {
        OldPool pool = new(1, "dcp 0.5.0", "app", "jobs", 12, default) { PinnedInSize = pinnedCount };

        Assert.Equal(
            expected,
            OldProcessLimiter.GetDefaultPoolSize([
                (pool, new OldShare(Fair: 5, Granted: 5, demand)),
                (pool with { PinnedInSize = 0 }, new OldShare(Fair: 20, Granted: 20, otherDemand)),
            ])
        );
    }
}
