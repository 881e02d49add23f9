using Dcp.Bench.Cores;

namespace Dcp.Tests.Bench;

public sealed class CoresModelTests
{
    [Fact]
    public void Speedup_is_linear_without_lock_or_sharing_costs() =>
        Assert.Equal(16, new CoresModel(10, 0, 0).Speedup(16), 6);

    [Fact]
    public void Work_that_is_entirely_under_the_lock_has_no_speedup() =>
        Assert.Equal(1, new CoresModel(10, 0, 10).Speedup(64), 6);

    [Fact]
    public void The_time_under_the_lock_bounds_the_speedup() =>
        Assert.InRange(new CoresModel(10, 0, 0.5).Speedup(64), 19, 20);

    [Fact]
    public void The_sharing_cost_is_at_most_twice_that_of_two_cores() =>
        Assert.InRange(new CoresModel(10, 5, 0).Speedup(64), 32, 32.6);
}
