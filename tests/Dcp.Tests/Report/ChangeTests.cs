using Dcp.Workload.Report;
using Dcp.Workload.Results;

namespace Dcp.Tests.Report;

public sealed class ChangeTests
{
    private static readonly double[] BaselineRounds = [100, 104, 102];

    [Fact]
    public void Clearly_separated_rounds_give_a_difference_with_a_confidence_interval()
    {
        var change = Change.Compare(BaselineRounds, [50, 52, 51], noise: 0.04)!;

        // Welch's interval of the logarithms, calculated elsewhere.
        Assert.Equal(Doubt.None, change.Doubt);
        Assert.Equal(0.5, change.Ratio, 6);
        Assert.Equal(0.478, change.Low!.Value, 3);
        Assert.Equal(0.523, change.High!.Value, 3);
        Assert.Equal("50 % less time", change.DescribeTime());
        Assert.Equal("48–52 %", change.FormatInterval());
    }

    [Theory]
    [InlineData(Doubt.OneRound, 0, new double[] { 50 })]
    [InlineData(Doubt.Noise, 0, new double[] { 90, 101, 95 })]
    [InlineData(Doubt.Noise, 0, new double[] { 40, 80, 99 })]
    [InlineData(Doubt.Noise, 1.2, new double[] { 50, 52, 51 })]
    [InlineData(Doubt.None, 0.9, new double[] { 50, 52, 51 })]
    public void A_single_round_or_a_change_within_the_noise_is_not_significant(
        Doubt doubt,
        double noise,
        double[] comparedRounds
    )
    {
        var change = Change.Compare(BaselineRounds, comparedRounds, noise)!;

        Assert.Equal(doubt, change.Doubt);
        Assert.Equal(doubt == Doubt.None ? Verdict.Better : Verdict.Same, change.GetVerdict(isLowerBetter: true));
    }

    [Fact]
    public void A_target_with_errors_is_not_compared()
    {
        var change = Change.Compare(BaselineRounds, [1, 1, 1], noise: 0, Doubt.Failed)!;

        Assert.Equal("not compared: errors", change.DescribeTime());
        Assert.Equal(Verdict.Same, change.GetVerdict(isLowerBetter: true));
    }

    [Fact]
    public void Without_a_metric_for_both_targets_there_is_no_comparison()
    {
        Assert.Null(Change.Compare(BaselineRounds, [], noise: 0));
        Assert.Null(Change.Compare([0, 0], BaselineRounds, noise: 0));
    }

    [Theory]
    [InlineData(0.42, "58 % less time", "58 % less")]
    [InlineData(1.12, "12 % more time", "12 % more")]
    [InlineData(3.4, "3.4 times as long", "3.4 times as much")]
    [InlineData(0.002, "99.8 % less time", "99.8 % less")]
    public void A_ratio_is_worded_as_a_percentage_or_a_factor(double ratio, string timeText, string amountText)
    {
        Change change = new(ratio, ratio, ratio, Doubt.None);

        Assert.Equal((timeText, amountText), (change.DescribeTime(), change.DescribeAmount()));
    }

    [Theory]
    [InlineData(Doubt.Noise, new[] { 1, 1, 1.0 })]
    [InlineData(Doubt.Noise, new[] { 1.03, 0.98, 1.01 })]
    [InlineData(Doubt.None, new[] { 1.2, 1.22, 1.19 })]
    [InlineData(Doubt.None, new[] { 0.8, 0.82, 0.79 })]
    public void Drift_is_no_difference_and_does_not_hide_a_steady_one(Doubt doubt, double[] ratios)
    {
        double[] drift = [100, 170, 60];
        var before = CreateRuns(drift);
        var after = CreateRuns(drift.Zip(ratios, (value, ratio) => value * ratio));

        var change = Change.CompareRuns(before, [.. after.Reverse()], [], run => run.OtherCpuPercent, Doubt.None)!;

        Assert.Equal(doubt, change.Doubt);
        Assert.Equal(ratios.Order().ElementAt(1), change.Ratio, 6);
    }

    [Theory]
    [InlineData(100, "50 % more")]
    [InlineData(172.8, "25 % more")]
    [InlineData(800, "not significant")]
    public void A_round_without_a_partner_counts_in_the_percentage_as_in_the_figures(double lastRound, string text)
    {
        var change = Change.CompareRuns(
            CreateRuns([100, 100, lastRound]),
            CreateRuns([150, 150]),
            [],
            run => run.OtherCpuPercent,
            Doubt.None
        )!;

        Assert.Equal((1.5, text), (change.Ratio, change.DescribeAmount()));
    }

    [Fact]
    public void Equal_rounds_are_called_different_in_at_most_one_comparison_of_twenty()
    {
        Random random = new(22);

        var falsePositives = Enumerable
            .Range(0, 10_000)
            .Count(_ =>
                Change.CompareRounds([.. Rounds(random).Zip(Rounds(random), (a, b) => a / b)]).Doubt == Doubt.None
            );

        Assert.InRange(falsePositives, 0, 500);
    }

    [Fact]
    public void Equal_targets_are_seldom_called_different()
    {
        Random random = new(22);
        var falsePositives = 0;
        for (var comparison = 0; comparison < 10_000; comparison++)
        {
            var (before, after, control) = (Rounds(random), Rounds(random), Rounds(random));
            var change = Change.Compare(before, after, Change.GetVariation([.. before, .. control]))!;
            falsePositives += change.Doubt == Doubt.None ? 1 : 0;
        }

        Assert.InRange(falsePositives, 0, 100);
    }

    private static RunResult[] CreateRuns(IEnumerable<double> values) =>
        [.. values.Select((value, index) => SampleRuns.Direct() with { Round = index + 1, OtherCpuPercent = value })];

    private static double[] Rounds(Random random) =>
        [.. Enumerable.Range(0, 3).Select(_ => 100 * Math.Exp(0.1 * Normal(random)))];

    private static double Normal(Random random) =>
        Math.Sqrt(-2 * Math.Log(1 - random.NextDouble())) * Math.Cos(2 * Math.PI * random.NextDouble());
}
