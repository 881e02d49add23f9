using Dcp.Workload.Running.Workers;

namespace Dcp.Tests.Workload;

public sealed class ArrivalScheduleTests
{
    private static readonly DateTimeOffset StartTime = DateTimeOffset.UnixEpoch;

    [Fact]
    public void Cycles_arrive_as_a_Poisson_process_at_the_given_rate()
    {
        ArrivalSchedule schedule = new(rate: 1000, StartTime, new Random(1));
        DateTimeOffset[] dueTimes = [.. Enumerable.Range(0, 20_000).Select(_ => schedule.ClaimNext())];
        double[] intervals = [.. dueTimes.Zip(dueTimes.Skip(1), (a, b) => (b - a).TotalMilliseconds)];

        Assert.All(intervals, i => Assert.True(i >= 0));
        Assert.InRange(intervals.Average(), 0.97, 1.03);

        // In a Poisson process intervals are exponentially distributed, so e^-1 of them are longer than the mean.
        Assert.InRange(intervals.Count(i => i > 1) / (double)intervals.Length, 0.35, 0.39);
    }

    [Fact]
    public void Cycles_that_no_client_took_are_counted()
    {
        ArrivalSchedule schedule = new(rate: 100, StartTime, new Random(1));
        DateTimeOffset dueAt;
        do
        {
            dueAt = schedule.ClaimNext();
        } while (dueAt < StartTime.AddSeconds(4));

        Assert.Equal(0, schedule.CountUnclaimed(dueAt));
        Assert.InRange(schedule.CountUnclaimed(StartTime.AddSeconds(10)), 550, 650);
    }
}
