namespace Dcp.Workload.Timing;

internal static class TimeProviderExtensions
{
    /// <summary>Unlike <c>Task.Delay</c>, this keeps fractions of a millisecond, and accepts a negative time.</summary>
    public static async Task DelayAsync(this TimeProvider time, TimeSpan delay, CancellationToken cancellation)
    {
        if (delay <= TimeSpan.Zero)
            return;

        TaskCompletionSource elapsed = new();
        using var timer = time.CreateTimer(
            static state => ((TaskCompletionSource)state!).SetResult(),
            elapsed,
            delay,
            Timeout.InfiniteTimeSpan
        );
        await elapsed.Task.WaitAsync(cancellation);
    }
}
