namespace Dcp.Workload.Sampling;

/// <summary>
/// Host-wide metrics: CPU (<c>/proc/stat</c>), CPU pressure (<c>/proc/pressure/cpu</c>, if available), and completed
/// disk reads and writes (<c>/proc/diskstats</c>).
/// </summary>
internal sealed class HostSource : ISampleSource
{
    private readonly ProcFiles _proc;
    private readonly CounterSet _counters;
    private (long Busy, long Total, long InProcesses)? _lastTicks;

    public HostSource(TimeProvider time)
        : this(new ProcFiles(), time) { }

    internal HostSource(ProcFiles proc, TimeProvider time)
    {
        _proc = proc;
        _counters = new CounterSet(time);
    }

    public Task ReadAsync(IDictionary<string, double> metrics, CancellationToken cancellation)
    {
        var ticks = _proc.ReadHostTicks();
        if (ticks is { } current && _lastTicks is { } before && current.Total > before.Total)
            metrics[MetricKeys.HostCpu] = 100.0 * (current.Busy - before.Busy) / (current.Total - before.Total);
        _lastTicks = ticks;

        Dictionary<string, double> totals = [];
        if (_proc.ReadDiskRequests() is { } disks)
            (totals["reads"], totals["writes"]) = (disks.Reads, disks.Writes);
        if (_proc.CpuPressureMicroseconds() is { } pressure)
            totals["pressure"] = pressure;
        var deltas = _counters.Update(totals);
        metrics.SetIfKnown(MetricKeys.DiskReads, deltas.Rate("reads"));
        metrics.SetIfKnown(MetricKeys.DiskWrites, deltas.Rate("writes"));

        // Converts microseconds per second to percent.
        metrics.SetIfKnown(MetricKeys.HostCpuPressure, deltas.Rate("pressure"), 1e-4);
        return Task.CompletedTask;
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
