using CsCheck;

namespace Dcp.Tests.Pools;

/// <summary>A pool's guarantees must hold after each event, for any events in any order.</summary>
public sealed class PoolStateRandomTests
{
    [Fact]
    public void No_order_of_events_breaks_a_promise() =>
        Gen.Select(Gen.Int[0, 999], Gen.Int[0, 9999].Array[1, 150])
            .Seeded()
            .Sample((plan, events) => new PoolRun(plan).Play(events), iter: 1000);
}
