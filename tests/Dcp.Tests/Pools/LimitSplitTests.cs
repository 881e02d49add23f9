using Dcp.Server.Pools;

namespace Dcp.Tests.Pools;

public sealed class LimitSplitTests
{
    [Theory]
    [InlineData(10, 0, 10)]
    [InlineData(10, 2, 8)]
    [InlineData(10, 20, 5)]
    [InlineData(9, 20, 4)]
    [InlineData(1, 1, 0)]
    [InlineData(-3, 1, 0)]
    public void The_new_process_claims_its_demand_up_to_half(int usable, int demand, int room) =>
        Assert.Equal(room, LimitSplit.GetRoom(usable, demand));

    [Theory]
    [InlineData(5, new[] { 20 }, new[] { 5 })]
    [InlineData(5, new[] { 20, 30 }, new[] { 2, 3 })]
    [InlineData(5, new[] { 30, 20 }, new[] { 2, 3 })]
    [InlineData(9, new[] { 20, 1, 0 }, new[] { 8, 4, 3 })]
    [InlineData(1, new[] { 4, 4, 4 }, new[] { 0, 0, 1 })]
    public void An_old_pool_that_needs_less_leaves_the_rest_to_the_others(int room, int[] demands, int[] shares) =>
        Assert.Equal(shares, LimitSplit.Divide(room, demands));
}
