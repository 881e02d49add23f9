namespace Dcp.Workload.Sampling;

/// <summary>
/// CPU and memory of a process and its direct children, such as a postmaster and its backends, from <c>/proc</c>.
/// </summary>
/// <remarks>
/// Memory is the sum of proportional set sizes, which counts shared pages once. Resident minus shared memory is cheaper
/// to read, but three times too large with hundreds of sessions, because copy-on-write pages count in each. Reading PSS
/// takes half a millisecond per process, so the processes are read in rotation and keep their last value in between.
/// </remarks>
internal sealed class ProcessSource : ISampleSource
{
    private const int MemoryReadsPerSecond = 64;

    private readonly ProcFiles _proc;
    private readonly int _pid;
    private readonly string _cpuKey;
    private readonly string? _memoryKey;
    private readonly TimeProvider _time;
    private readonly CounterRate _cpuRate;
    private readonly int _cores;
    private readonly Dictionary<int, long> _memoryByPid = [];
    private readonly Queue<int> _memoryReadQueue = new();

    /// <param name="memoryKey">Null to skip memory.</param>
    public ProcessSource(int pid, string cpuKey, string? memoryKey, TimeProvider time)
        : this(new ProcFiles(), pid, cpuKey, memoryKey, time) { }

    internal ProcessSource(ProcFiles proc, int pid, string cpuKey, string? memoryKey, TimeProvider time)
    {
        _proc = proc;
        _pid = pid;
        _cpuKey = cpuKey;
        _memoryKey = memoryKey;
        _time = time;
        _cpuRate = new CounterRate(time);
        _cores = proc.CountCores();
    }

    public Task ReadAsync(IDictionary<string, double> metrics, CancellationToken cancellation)
    {
        var startedAt = _time.GetTimestamp();
        if (_proc.ReadCpuTicks(_pid) is not { } parentTicks)
            return Task.CompletedTask;
        var children = _proc.ReadChildPids(_pid);

        // A child's time moves to the parent's reaped children when it ends, so the sum only grows.
        var ticks =
            parentTicks.Self + parentTicks.ReapedChildren + children.Sum(child => _proc.ReadCpuTicks(child)?.Self ?? 0);

        // On a saturated host, reading hundreds of processes takes seconds, so the metrics are timestamped at the
        // midpoint. Otherwise a fast reading after a slow one could show more CPU than the host has.
        var midpointAt = startedAt + ((_time.GetTimestamp() - startedAt) / 2);
        if (_cpuRate.Update(ticks, midpointAt) is { } rate)
            metrics[_cpuKey] = Math.Min(100, 100 * rate / ProcFiles.TicksPerSecond / _cores);
        if (_memoryKey is not null && ReadMemory([_pid, .. children]) is var bytes and > 0)
            metrics[_memoryKey] = bytes / (1024.0 * 1024);
        return Task.CompletedTask;
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    private long ReadMemory(HashSet<int> pids)
    {
        foreach (var exitedPid in _memoryByPid.Keys.Where(pid => !pids.Contains(pid)).ToArray())
            _memoryByPid.Remove(exitedPid);
        foreach (var pid in pids.Where(pid => !_memoryByPid.ContainsKey(pid)))
        {
            _memoryByPid[pid] = 0;
            _memoryReadQueue.Enqueue(pid);
        }

        for (var reads = Math.Min(MemoryReadsPerSecond, _memoryReadQueue.Count); reads > 0; reads--)
        {
            var pid = _memoryReadQueue.Dequeue();
            if (!_memoryByPid.ContainsKey(pid))
                continue;
            _memoryByPid[pid] = _proc.ReadPssBytes(pid) ?? 0;
            _memoryReadQueue.Enqueue(pid);
        }

        return _memoryByPid.Values.Sum();
    }
}
