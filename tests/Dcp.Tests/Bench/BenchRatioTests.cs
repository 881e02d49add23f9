using Dcp.Bench;

namespace Dcp.Tests.Bench;

public sealed class BenchRatioTests
{
    [Fact]
    public void Two_series_are_compared_round_by_round()
    {
        var ratio = BenchRatio.Compare(
            CreateSeries("dcp", (1000, 20), (2000, 10)),
            CreateSeries("pgbouncer", (1000, 40), (1000, 40))
        );

        Assert.NotNull(ratio);
        Assert.Equal(new Spread(0.375, 0.25, 0.5), ratio.Cpu);
        Assert.Equal(new Spread(1.5, 1, 2), ratio.Throughput);
    }

    [Fact]
    public void A_series_that_ended_early_is_not_compared() =>
        Assert.Null(
            BenchRatio.Compare(
                CreateSeries("dcp", (1000, 20)) with
                {
                    Error = "connection refused",
                },
                CreateSeries("pgbouncer", (1000, 40))
            )
        );

    private static BenchSeries CreateSeries(string target, params (double Rate, double Cpu)[] rounds) =>
        new(
            "simple",
            16,
            target,
            [.. rounds.Select(round => new BenchSample(1, 0, round.Rate, 1, round.Cpu, null, null, null))],
            null
        );
}
