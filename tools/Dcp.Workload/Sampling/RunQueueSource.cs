namespace Dcp.Workload.Sampling;

/// <summary>
/// Time that a server's processes wait for a core, from <c>/proc/PID/schedstat</c>: for servers with one process per
/// session, such as PostgreSQL.
/// </summary>
internal sealed class RunQueueSource : ISampleSource
{
    private readonly ProcFiles _proc;
    private readonly int _pid;
    private readonly TimeProvider _time;
    private Dictionary<int, (long Wait, long TimeSlices)>? _lastReadings;
    private long _lastTime;

    public RunQueueSource(int pid, TimeProvider time)
        : this(new ProcFiles(), pid, time) { }

    internal RunQueueSource(ProcFiles proc, int pid, TimeProvider time)
    {
        _proc = proc;
        _pid = pid;
        _time = time;
    }

    public TimeSpan Interval => ProcFiles.GetInterval(_lastReadings?.Count ?? 0);

    public Task ReadAsync(IDictionary<string, double> metrics, CancellationToken cancellation)
    {
        var now = _time.GetTimestamp();
        Dictionary<int, (long Wait, long TimeSlices)> readings = [];
        foreach (var pid in (int[])[_pid, .. _proc.ReadChildPids(_pid)])
        {
            if (_proc.ReadRunQueueWait(pid) is { } reading)
                readings[pid] = reading;
        }

        if (_lastReadings is not null && readings.Count > 0)
            AddMetrics(readings, _lastReadings, _time.GetElapsedTime(_lastTime, now), metrics);
        (_lastReadings, _lastTime) = (readings, now);
        return Task.CompletedTask;
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    /// <remarks>
    /// The wait between a process's last reading and its exit is lost, so the result is slightly too low with many
    /// short sessions.
    /// </remarks>
    private static void AddMetrics(
        Dictionary<int, (long Wait, long TimeSlices)> readings,
        Dictionary<int, (long Wait, long TimeSlices)> previousReadings,
        TimeSpan elapsed,
        IDictionary<string, double> metrics
    )
    {
        double waitNanoseconds = 0;
        long slices = 0;
        foreach (var (pid, (wait, count)) in readings)
        {
            // All of a new process's wait time falls after the previous reading.
            (long wait, long slices) previous = previousReadings.GetValueOrDefault(pid);
            if (wait < previous.wait)
                continue;
            waitNanoseconds += wait - previous.wait;
            slices += count - previous.slices;
        }

        // Wait time divided by elapsed time is the mean number of waiting processes.
        metrics[MetricKeys.RunQueue] = waitNanoseconds / elapsed.TotalNanoseconds;
        metrics.SetIfKnown(MetricKeys.SchedulingMean, slices > 0 ? waitNanoseconds / slices / 1e6 : null);
    }
}
