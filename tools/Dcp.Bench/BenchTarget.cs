using Dcp.Workload.Sampling;

namespace Dcp.Bench;

/// <summary>A server that clients connect to: a pooler, a balancer, or the database itself.</summary>
/// <param name="Pid">The process whose CPU time counts; null for the database.</param>
/// <param name="StartMs">From the start of its process until it accepted a connection.</param>
internal sealed record BenchTarget(string Name, string Version, int Port, int? Pid, double? StartMs = null)
{
    private static readonly ProcFiles s_proc = new();

    /// <summary>Further processes whose CPU time counts: the poolers behind a balancer.</summary>
    public IReadOnlyList<int> MorePids { get; init; } = [];

    /// <summary>CPU time that its processes have used, user and system, in microseconds.</summary>
    internal double ReadCpu() => Pid is { } pid ? MorePids.Append(pid).Sum(ReadCpuOf) : 0;

    /// <summary>CPU time that a process and its children have used, in microseconds.</summary>
    internal static double ReadCpuOf(int pid) => TicksOfTree(pid) / ProcFiles.TicksPerSecond * 1_000_000;

    public override string ToString() => Name;

    /// <summary>Some poolers have a process for each client.</summary>
    private static long TicksOfTree(int pid) =>
        (s_proc.CpuTicks(pid) is { } ticks ? ticks.Own + ticks.ReapedChildren : 0)
        + s_proc.Children(pid).Sum(TicksOfTree);
}
