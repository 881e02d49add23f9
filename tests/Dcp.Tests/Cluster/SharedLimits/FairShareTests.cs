using CsCheck;
using Dcp.Server.Cluster.SharedLimits;

namespace Dcp.Tests.Cluster.SharedLimits;

public sealed class FairShareTests
{
    [Theory]
    [InlineData(10, new[] { 3, 4 }, new[] { 3, 4 })]
    [InlineData(10, new[] { 2, 20, 20 }, new[] { 2, 4, 4 })]
    [InlineData(10, new[] { 20, 20, 20 }, new[] { 4, 3, 3 })]
    [InlineData(1, new[] { 0, 5, 5 }, new[] { 0, 1, 0 })]
    [InlineData(0, new[] { 5 }, new[] { 0 })]
    [InlineData(-3, new[] { 5 }, new[] { 0 })]
    public void Small_demands_are_met_and_the_rest_is_divided_equally(int available, int[] demands, int[] shares) =>
        Assert.Equal(shares, FairShare.Divide(available, demands));

    [Fact]
    public void Everything_is_handed_out_or_every_demand_is_met() =>
        Gen.Select(Gen.Int[0, 1000], Gen.Int[0, 300].Array[1, 8])
            .Seeded()
            .Sample(
                (available, demands) =>
                {
                    var shares = FairShare.Divide(available, demands);
                    return shares.Sum() == Math.Min(available, demands.Sum())
                        && shares.Zip(demands).All(pair => pair.First <= pair.Second);
                }
            );
}
