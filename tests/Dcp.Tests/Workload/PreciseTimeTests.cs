using Dcp.Workload.Timing;

namespace Dcp.Tests.Workload;

public sealed class PreciseTimeTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_delay_keeps_its_fraction_of_a_millisecond()
    {
        AutoAdvancingTime time = new();
        await time.DelayAsync(TimeSpan.FromMicroseconds(250), Cancellation);
        await time.DelayAsync(TimeSpan.FromMilliseconds(-1), Cancellation);
        Assert.Equal([TimeSpan.FromMicroseconds(250)], time.Waits);
    }

    [Fact]
    public async Task Short_delays_overtake_a_long_one_and_never_end_early()
    {
        using PreciseTime time = new();
        using CancellationTokenSource stop = new();
        var longDelay = time.DelayAsync(TimeSpan.FromDays(1), stop.Token);

        await Task.WhenAll(
            Enumerable.Range(1, 200).Select(i => AssertDelayAsync(TimeSpan.FromMicroseconds(i * 37 % 900)))
        );

        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => longDelay);

        async Task AssertDelayAsync(TimeSpan delay)
        {
            var start = time.GetElapsedTime(0);
            await time.DelayAsync(delay, Cancellation);
            Assert.True(time.GetElapsedTime(0) - start >= delay);
        }
    }

    [Fact]
    public async Task A_periodic_timer_fires_until_it_is_disposed()
    {
        using PreciseTime time = new();
        TaskCompletionSource disposed = new(TaskCreationOptions.RunContinuationsAsynchronously);
        var (period, count) = (TimeSpan.FromMicroseconds(100), 0);
        ITimer? timer = null;
        timer = time.CreateTimer(OnTick, null, Timeout.InfiniteTimeSpan, period);
        timer.Change(period, period);

        await disposed.Task;
        await time.DelayAsync(10 * period, Cancellation);
        Assert.Equal(3, count);

        void OnTick(object? state)
        {
            if (++count != 3)
                return;
            timer!.Dispose();
            disposed.SetResult();
        }
    }
}
