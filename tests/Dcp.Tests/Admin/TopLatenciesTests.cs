using Dcp.Cli.Top;

namespace Dcp.Tests.Admin;

public sealed class TopLatenciesTests
{
    [Fact]
    public void Latencies_of_a_replaced_pool_and_its_successor_are_summed()
    {
        TopSample sample = new(0, new Dictionary<string, IReadOnlyList<TopRow>> { ["HISTOGRAMS"] = [Row(3), Row(4)] });

        Assert.Equal(7, TopLatencies.Between(null, sample)[("app", "u", "total")].Count);
        Assert.Equal(0, TopLatencies.Between(sample, sample)[("app", "u", "total")].Count);
    }

    private static TopRow Row(int count) =>
        new(
            new Dictionary<string, string?>
            {
                ["database"] = "app",
                ["user"] = "u",
                ["what"] = "total",
                ["le_us"] = "1000",
                ["count"] = $"{count}",
            }
        );
}
