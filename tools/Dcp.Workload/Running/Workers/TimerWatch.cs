using Dcp.Workload.Statistics;

namespace Dcp.Workload.Running.Workers;

/// <summary>
/// Measures how late timers fire during a run. Late timers mean that this process is waiting for a core. It then also
/// reads responses late, so the load generator itself causes part of the measured latency.
/// </summary>
internal static class TimerWatch
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);

    public static async Task RunAsync(WorkerContext context, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            var began = context.Time.GetTimestamp();
            try
            {
                await Task.Delay(Interval, context.Time, stop);
            }
            catch (OperationCanceledException)
            {
                return;
            }

            var late = context.Time.GetElapsedTime(began) - Interval;
            if (context.IsMeasuring)
                context.Statistics.Record(OperationNames.Late, late > TimeSpan.Zero ? late : TimeSpan.Zero);
        }
    }
}
