namespace Dcp.Workload.Sampling;

/// <summary>
/// CPU and memory of a process and its direct children, such as a postmaster and its backends, from <c>/proc</c>.
/// </summary>
/// <remarks>
/// Memory is the sum of proportional set sizes, which counts shared pages once. Resident minus shared memory is cheaper
/// to read, but three times too large with hundreds of sessions, because copy-on-write pages count in each. Reading PSS
/// takes up to milliseconds per process, so the memory of many sessions is estimated from some of them.
/// </remarks>
internal sealed class ProcessSource : ISampleSource
{
    /// <summary>A postmaster and its background processes come first, and each has a size of its own.</summary>
    private const int OldestProcesses = 8;

    private const int SampledSessions = 16;

    private readonly ProcFiles _proc;
    private readonly int _pid;
    private readonly string _cpuKey;
    private readonly string? _memoryKey;
    private readonly TimeProvider _time;
    private readonly CounterRate _cpuRate;
    private readonly int _cores;
    private int _childCount;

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

    /// <summary>Names the children whose own memory does not count.</summary>
    public EarlierSessions? EarlierSessions { get; init; }

    public TimeSpan Interval => ProcFiles.GetInterval(_childCount);

    public Task ReadAsync(IDictionary<string, double> metrics, CancellationToken cancellation)
    {
        var startedAt = _time.GetTimestamp();
        if (_proc.ReadCpuTicks(_pid) is not { } parentTicks)
            return Task.CompletedTask;
        var children = _proc.ReadChildPids(_pid);
        _childCount = children.Count;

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

    /// <summary>An ignored session holds a share of the buffers, which the others would hold without it.</summary>
    private long ReadMemory(int[] pids)
    {
        var ignoredPids = EarlierSessions?.IgnoredPids ?? new HashSet<int>();
        var byIsIgnored = pids.ToLookup(ignoredPids.Contains);
        return Sum([.. byIsIgnored[false]], _proc.ReadPssBytes) + Sum([.. byIsIgnored[true]], _proc.ReadSharedPssBytes);
    }

    private static long Sum(int[] pids, Func<int, long?> readBytes)
    {
        int[] sessions = [.. pids.Skip(OldestProcesses)];
        var readCount = Math.Min(SampledSessions, sessions.Length);
        long[] sizes =
        [
            .. Enumerable
                .Range(0, readCount)
                .Select(i => readBytes(sessions[i * sessions.Length / readCount]) ?? 0)
                .Order(),
        ];

        // With the mean, one autovacuum worker among them would stand for dozens of sessions.
        var unreadBytes = (sessions.Length - readCount) * sizes.ElementAtOrDefault(readCount / 2);
        return pids.Take(OldestProcesses).Sum(pid => readBytes(pid) ?? 0) + sizes.Sum() + unreadBytes;
    }
}
