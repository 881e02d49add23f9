using CsCheck;
using Dcp.Server.Config;
using Dcp.Server.Targets;

namespace Dcp.Tests.Targets;

public sealed class HealthTrackerTests
{
    private static readonly CheckConfig s_config = new()
    {
        Interval = TimeSpan.FromSeconds(2),
        FastInterval = TimeSpan.FromSeconds(1),
        DownInterval = TimeSpan.FromSeconds(5),
        Rise = 2,
        Fall = 3,
    };

    [Fact]
    public void A_new_target_is_up_and_its_first_check_decides()
    {
        HealthTracker good = new(s_config);
        HealthTracker bad = new(s_config);
        Assert.True(good.Report.IsUp);

        Assert.Equal(HealthChange.None, Pass(good));
        Assert.Equal(HealthChange.WentDown, Fail(bad));

        Assert.Equal((HealthState.Up, HealthState.Down), (good.Report.State, bad.Report.State));
    }

    [Fact]
    public void A_target_goes_down_after_fall_failures_in_a_row_and_up_after_rise_passes()
    {
        HealthTracker tracker = new(s_config);
        Pass(tracker);
        List<string> actual = [];
        foreach (var letter in "ffpffffpfpp")
        {
            var change = letter == 'p' ? Pass(tracker) : Fail(tracker);
            actual.Add($"{letter}{tracker.Report.State}{(change == HealthChange.None ? "" : "!")}");
        }

        Assert.Equal(
            [
                "fGoingDown",
                "fGoingDown",
                "pGoingDown",
                "fGoingDown",
                "fDown!",
                "fDown",
                "fDown",
                "pGoingUp",
                "fDown",
                "pGoingUp",
                "pUp!",
            ],
            actual
        );
    }

    [Fact]
    public void The_check_interval_depends_on_the_health_state()
    {
        HealthTracker tracker = new(s_config);
        Pass(tracker);
        Assert.Equal(s_config.Interval, tracker.NextCheckDelay);
        Fail(tracker);
        Assert.Equal(s_config.FastInterval, tracker.NextCheckDelay);
        Fail(tracker);
        Fail(tracker);
        Assert.Equal(s_config.DownInterval, tracker.NextCheckDelay);
        Pass(tracker);
        Assert.Equal(s_config.FastInterval, tracker.NextCheckDelay);
    }

    [Fact]
    public void The_history_keeps_only_the_latest_results()
    {
        HealthTracker tracker = new(s_config);
        for (var i = 0; i < 100; i++)
            tracker.Observe(CheckResult.Pass("L7OK", $"{i}"));

        Assert.Equal(HealthTracker.HistoryLength, tracker.Report.History.Count);
        Assert.Equal("99", tracker.Report.LastResult!.Info);
        Assert.Equal((100, 0), (tracker.Report.CheckCount, tracker.Report.FailureCount));
    }

    [Fact]
    public void Any_sequence_of_results_obeys_rise_and_fall() =>
        Gen.Select(Gen.Int[1, 5], Gen.Int[1, 5], Gen.Bool.Array[0, 60])
            .Seeded()
            .Sample(
                (rise, fall, results) =>
                {
                    HealthTracker tracker = new(new CheckConfig { Rise = rise, Fall = fall });
                    int passesInRow = 0,
                        failuresInRow = 0;
                    foreach (var isPass in results)
                    {
                        var wasUp = tracker.Report.IsUp;
                        var change = tracker.Observe(isPass ? CheckResult.Pass("L4OK") : CheckResult.Fail("L4CON"));
                        (passesInRow, failuresInRow) = isPass ? (passesInRow + 1, 0) : (0, failuresInRow + 1);
                        var isUp = tracker.Report.IsUp;
                        if (change == HealthChange.WentUp)
                            Assert.True(!wasUp && isUp && passesInRow >= rise);
                        if (change == HealthChange.WentDown)
                            Assert.True(wasUp && !isUp && (failuresInRow >= 1));
                        if (change == HealthChange.None)
                            Assert.Equal(wasUp, isUp);
                        if (failuresInRow >= fall)
                            Assert.False(isUp);
                        if (passesInRow >= rise + fall)
                            Assert.Equal(HealthState.Up, tracker.Report.State);
                    }
                }
            );

    [Fact]
    public void A_targets_message_is_one_line_of_limited_length()
    {
        var result = CheckResult.Fail("L7STS", "<script>\n\u001b[31m" + new string('x', 10_000));

        Assert.DoesNotContain(result.Info, char.IsControl);
        Assert.Equal(200, result.Info.Length);
    }

    private static HealthChange Pass(HealthTracker tracker) => tracker.Observe(CheckResult.Pass("L4OK"));

    private static HealthChange Fail(HealthTracker tracker) => tracker.Observe(CheckResult.Fail("L4CON"));
}
