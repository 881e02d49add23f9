using CsCheck;

namespace Dcp.Tests.Pools;

/// <summary>A pool's guarantees must hold after each event, for any events in any order.</summary>
public sealed class PoolSchedulerRandomTests
{
    [Fact]
    public void No_order_of_events_breaks_an_invariant() =>
        Gen.Select(Gen.Int[0, 999], Gen.Int[0, 9999].Array[1, 150])
            .Seeded()
            .Sample((settingsSeed, events) => new PoolRandomRun(settingsSeed).Run(events), iter: 1000);
}
