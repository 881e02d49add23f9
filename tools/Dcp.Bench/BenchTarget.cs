using Dcp.Workload.Sampling;

namespace Dcp.Bench;

/// <summary>A server that clients connect to: a pooler, a load balancer, or the database itself.</summary>
/// <param name="Pid">The process whose CPU time is measured; null for the database.</param>
/// <param name="StartMs">Time from process start to the first accepted connection.</param>
internal sealed record BenchTarget(string Name, string Version, int Port, int? Pid, double? StartMs = null)
{
    private static readonly ProcFiles s_proc = new();

    /// <summary>Other processes whose CPU time is included: the poolers behind a load balancer.</summary>
    public IReadOnlyList<int> MorePids { get; init; } = [];

    /// <summary>User and system CPU time of the target's processes, in microseconds.</summary>
    internal double ReadCpuMicroseconds() => Pid is { } pid ? MorePids.Append(pid).Sum(ReadTreeCpuMicroseconds) : 0;

    /// <summary>CPU time of a process and its children, in microseconds.</summary>
    internal static double ReadTreeCpuMicroseconds(int pid) =>
        ReadTreeTicks(pid) / ProcFiles.TicksPerSecond * 1_000_000;

    public override string ToString() => Name;

    /// <summary>Includes children, because some poolers fork a process per client.</summary>
    private static double ReadTreeTicks(int pid) =>
        (s_proc.ReadCpuTicks(pid) is { } ticks ? ticks.Self + ticks.ReapedChildren : 0)
        + s_proc.ReadChildPids(pid).Sum(ReadTreeTicks);
}
