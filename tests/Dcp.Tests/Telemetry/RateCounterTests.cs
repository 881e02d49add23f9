using Dcp.Server.Telemetry;
using Dcp.Tests.Sampling;

namespace Dcp.Tests.Telemetry;

public sealed class RateCounterTests
{
    private readonly ManualTime _time = new();

    [Fact]
    public void The_previous_second_counts_in_proportion_to_its_overlap_with_the_window()
    {
        RateCounter rate = new(_time);
        AddEvents(rate, 8);
        Assert.Equal((8, 8), (rate.PerSecond, rate.Peak));

        _time.Advance(1.25);
        Assert.Equal(6, rate.PerSecond);
        AddEvents(rate, 2);
        Assert.Equal((8, 8), (rate.PerSecond, rate.Peak));

        _time.Advance(0.75);
        Assert.Equal(2, rate.PerSecond);
        _time.Advance(1);
        Assert.Equal((0, 8), (rate.PerSecond, rate.Peak));
    }

    [Fact]
    public void Old_events_no_longer_count()
    {
        RateCounter rate = new(_time);
        foreach (var pauseSeconds in (double[])[1e3, 1e6, 1e8])
        {
            AddEvents(rate, 3);
            _time.Advance(pauseSeconds);
            Assert.Equal(0, rate.PerSecond);
        }

        AddEvents(rate, 1);
        Assert.Equal((1, 3), (rate.PerSecond, rate.Peak));
    }

    [Fact]
    public void No_update_is_lost_between_threads()
    {
        RateCounter rate = new(_time);
        Parallel.For(0, 4, _ => AddEvents(rate, 10_000));
        Assert.Equal((40_000, 40_000), (rate.PerSecond, rate.Peak));
    }

    private static void AddEvents(RateCounter rate, int count)
    {
        for (var i = 0; i < count; i++)
            rate.Increment();
    }
}
