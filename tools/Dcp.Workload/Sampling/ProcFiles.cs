using System.Globalization;

namespace Dcp.Workload.Sampling;

/// <summary>Readings from Linux's <c>/proc</c>. Paths are below a root, which tests replace.</summary>
internal sealed class ProcFiles(string root = "/proc")
{
    // USER_HZ, which is independent of the kernel's internal tick rate.
    public const double TicksPerSecond = 100;

    private const int ProcessesPerSecond = 400;

    // Virtual and memory-backed devices, and layers on top of disks that are already counted.
    private static readonly string[] IgnoredDevices = ["loop", "ram", "zram", "dm-", "md", "sr", "fd", "nbd"];

    /// <summary>Many processes are read less often, or the sampler would slow down the run that has more.</summary>
    public static TimeSpan GetInterval(int processCount) =>
        TimeSpan.FromSeconds(1 + (processCount / ProcessesPerSecond));

    /// <summary>
    /// CPU time of a process and of its reaped children, in ticks; null when there is no such process.
    /// </summary>
    /// <remarks>
    /// <c>stat</c> rounds down to whole ticks, which hides most of the work of a thousand short-lived backends.
    /// <c>schedstat</c> is exact, but covers only the main thread. Both are lower bounds, so the larger one counts.
    /// </remarks>
    public (double Self, long ReapedChildren)? ReadCpuTicks(int pid)
    {
        if (ReadText($"{pid}/stat") is not { } text)
            return null;

        // The second field is the command name in parentheses, which can itself contain spaces and parentheses.
        var fields = text[(text.LastIndexOf(')') + 1)..].Split(' ', StringSplitOptions.RemoveEmptyEntries);
        if (fields.Length < 15)
            return null;
        var mainThreadTicks = ReadSchedstat(pid) is [var nanoseconds, ..] ? nanoseconds * TicksPerSecond / 1e9 : 0;
        return (
            Math.Max(mainThreadTicks, ParseNumber(fields[11]) + ParseNumber(fields[12])),
            ParseNumber(fields[13]) + ParseNumber(fields[14])
        );
    }

    /// <summary>
    /// A process's proportional set size (PSS) in bytes; null if it has exited or belongs to another user. The kernel
    /// walks all its pages for this, which takes half a millisecond for a PostgreSQL backend.
    /// </summary>
    public long? ReadPssBytes(int pid) => ReadMemoryField(pid, "Pss:");

    /// <summary>The part of the PSS that is in shared memory, such as PostgreSQL's buffers.</summary>
    public long? ReadSharedPssBytes(int pid) => ReadMemoryField(pid, "Pss_Shmem:");

    /// <summary>Direct children of a process, from all of its threads.</summary>
    public IReadOnlyList<int> ReadChildPids(int pid)
    {
        List<int> children = [];
        foreach (var threadDirectory in ListThreadDirectories(pid))
        {
            var text = ReadText(Path.Combine(threadDirectory, "children"));
            foreach (
                var word in text?.Split(' ', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
                    ?? []
            )
                children.Add((int)ParseNumber(word));
        }

        return children;
    }

    /// <summary>The host's busy and total CPU time since boot, in ticks summed across cores.</summary>
    /// <remarks>The time in processes leaves out interrupts, and the time that a hypervisor has taken.</remarks>
    public (long Busy, long Total, long InProcesses)? ReadHostTicks()
    {
        var firstLine = ReadText("stat")?.Split('\n')[0];
        var fields = firstLine?.Split(' ', StringSplitOptions.RemoveEmptyEntries) ?? [];
        if (fields.Length < 9 || fields[0] != "cpu")
            return null;

        // user nice system idle iowait irq softirq steal; guest time is already included in user.
        long[] ticks = [.. fields.Skip(1).Take(8).Select(ParseNumber)];
        var idle = ticks[3] + ticks[4];
        return (ticks.Sum() - idle, ticks.Sum(), ticks[..3].Sum());
    }

    /// <summary>The host's cores, regardless of this process's CPU affinity or quota.</summary>
    public int CountCores() =>
        Math.Max(
            1,
            (ReadText("stat") ?? "").Split('\n').Count(line => line.StartsWith("cpu", StringComparison.Ordinal)) - 1
        );

    /// <summary>
    /// Completed disk reads and writes; null if no disk is visible. Partitions are not counted separately.
    /// </summary>
    public (long Reads, long Writes)? ReadDiskRequests()
    {
        List<(string Name, long Reads, long Writes)> disks = [];
        foreach (var line in (ReadText("diskstats") ?? "").Split('\n'))
        {
            // major minor name reads merged sectors ms writes ...
            var fields = line.Split(' ', StringSplitOptions.RemoveEmptyEntries);
            if (
                fields.Length < 8
                || IgnoredDevices.Any(prefix => fields[2].StartsWith(prefix, StringComparison.Ordinal))
            )
                continue;
            if (!disks.Any(disk => fields[2].StartsWith(disk.Name, StringComparison.Ordinal)))
                disks.Add((fields[2], ParseNumber(fields[3]), ParseNumber(fields[7])));
        }

        return disks.Count == 0 ? null : (disks.Sum(disk => disk.Reads), disks.Sum(disk => disk.Writes));
    }

    /// <summary>Microseconds since boot in which at least one thread waited for a CPU; null without PSI.</summary>
    public long? CpuPressureMicroseconds()
    {
        var total = ReadText("pressure/cpu")
            ?.Split('\n')[0]
            .Split(' ')
            .LastOrDefault(word => word.StartsWith("total=", StringComparison.Ordinal));
        return total is null ? null : ParseNumber(total["total=".Length..]);
    }

    /// <summary>
    /// The main thread's run queue wait in nanoseconds, and its number of time slices; null if the process has exited.
    /// </summary>
    public (long WaitNanoseconds, long TimeSlices)? ReadRunQueueWait(int pid) =>
        ReadSchedstat(pid) is [_, var wait, var slices, ..] ? (wait, slices) : null;

    private long? ReadMemoryField(int pid, string name)
    {
        string? line = ReadText($"{pid}/smaps_rollup")
            ?.Split('\n')
            .FirstOrDefault(line => line.StartsWith(name, StringComparison.Ordinal));
        return line is null ? null : ParseNumber(line.Split(' ', StringSplitOptions.RemoveEmptyEntries)[1]) * 1024;
    }

    private long[] ReadSchedstat(int pid) =>
        ReadText($"{pid}/schedstat") is { Length: > 0 } text ? [.. text.TrimEnd().Split(' ').Select(ParseNumber)] : [];

    private static long ParseNumber(string text) => long.Parse(text, NumberStyles.None, CultureInfo.InvariantCulture);

    public string[] ListThreadDirectories(int pid)
    {
        try
        {
            return Directory.GetDirectories(Path.Combine(root, $"{pid}/task"));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The process can exit at any time, even right after an existence check.
            return [];
        }
    }

    private string? ReadText(string path)
    {
        try
        {
            return File.ReadAllText(Path.Combine(root, path));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The process ended before it was read, or belongs to another user.
            return null;
        }
    }
}
