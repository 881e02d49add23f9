using Dcp.Server.Telemetry;

namespace Dcp.Tests.Telemetry;

public sealed class SlidingAverageTests
{
    [Fact]
    public void The_average_is_the_mean_until_the_window_is_full_and_then_follows_new_values()
    {
        SlidingAverage average = new();
        Assert.Equal((0, 0), (average.AverageMilliseconds, average.MaxMilliseconds));
        foreach (var milliseconds in (int[])[10, 20, 60])
            average.Add(TimeSpan.FromMilliseconds(milliseconds));
        Assert.Equal((30, 60), (average.AverageMilliseconds, average.MaxMilliseconds));

        for (var i = 0; i < SlidingAverage.WindowSize * 10; i++)
            average.Add(TimeSpan.FromMilliseconds(7));
        Assert.Equal((7, 60), (average.AverageMilliseconds, average.MaxMilliseconds));

        for (var i = 0; i < SlidingAverage.WindowSize; i++)
            average.Add(TimeSpan.FromMilliseconds(100));
        Assert.InRange(average.AverageMilliseconds, 60, 70);
    }

    [Fact]
    public void No_update_is_lost_between_threads()
    {
        SlidingAverage average = new();
        Parallel.For(0, 4, thread =>
        {
            for (var i = 0; i < 250; i++)
                average.Add(TimeSpan.FromMilliseconds(thread * 2));
        });
        Assert.Equal((3, 6), (average.AverageMilliseconds, average.MaxMilliseconds));
    }
}
