using Dcp.Bench.Growth;

namespace Dcp.Tests.Bench;

public sealed class GrowthRowTests
{
    [Theory]
    [InlineData(50, 500, 1)]
    [InlineData(5, 500, 2)]
    [InlineData(500, 500, 0)]
    public void The_exponent_comes_from_the_two_largest_sizes(
        double middleValue,
        double largestValue,
        double exponent
    ) =>
        Assert.Equal(
            exponent,
            new GrowthRow("databases", 10, [400, middleValue, largestValue]).Exponent!.Value,
            precision: 6
        );

    [Fact]
    public void Without_a_metric_there_is_no_exponent() =>
        Assert.Null(new GrowthRow("databases", 10, [0, 0, 10]).Exponent);
}
