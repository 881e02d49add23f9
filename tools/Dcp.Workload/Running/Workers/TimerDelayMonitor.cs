using Dcp.Workload.Statistics;

namespace Dcp.Workload.Running.Workers;

/// <summary>
/// Measures how late timers fire during a run. Late timers mean that this process is waiting for a core. It then also
/// reads responses late, so the load generator itself causes part of the measured latency.
/// </summary>
internal static class TimerDelayMonitor
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);

    public static async Task RunAsync(WorkerContext context, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            var startedAt = context.Time.GetTimestamp();
            try
            {
                await Task.Delay(Interval, context.Time, stop);
            }
            catch (OperationCanceledException)
            {
                return;
            }

            var delay = context.Time.GetElapsedTime(startedAt) - Interval;
            if (context.IsMeasuring)
                context.Statistics.Record(OperationNames.TimerDelay, delay > TimeSpan.Zero ? delay : TimeSpan.Zero);
        }
    }
}
