using System.Globalization;
using System.Runtime.InteropServices;
using Dcp.Workload.Sampling;

namespace Dcp.Lab.Experiment;

/// <summary>
/// Lets the clients, the poolers and the sampler run ahead of the database, as if they had machines of their own.
/// Otherwise each competes with a thousand sessions for a CPU, and the experiment measures the load generator.
/// </summary>
/// <remarks>
/// They get the lowest real-time priority. A nice value is not enough: Linux can give each PostgreSQL session an
/// autogroup, and ignores the value between groups. This process shares its own group with the user's shell.
/// </remarks>
internal sealed partial class CpuPriority
{
    private const int RoundRobinPolicy = 2;
    private const int LowestPriority = 1;

    private readonly ProcFiles _proc = new();
    private readonly LabHosts _hosts;
    private readonly (int Pid, string? StartTime)[] _labProcesses;

    private CpuPriority(LabHosts hosts)
    {
        _hosts = hosts;
        var forwarders = LabProcesses
            .FindInLab(hosts.Lab)
            .Where(pid => LabProcesses.ReadCommandLine(pid) is [.., "lab", "doors", "--name", _, _, ""]);
        var poolers = hosts.Nodes.Select(node => node.FindPoolerPid()).OfType<int>();
        _labProcesses = [.. forwarders.Concat(poolers).Select(pid => (pid, LabProcesses.GetStartTime(pid)))];
    }

    /// <returns>Null if the system forbids it, as some containers do.</returns>
    internal static CpuPriority? TryCreate(LabHosts hosts) => TryRaise(Environment.ProcessId) ? new(hosts) : null;

    /// <summary>Call it every second, because a build that is not native resets each new thread's priority.</summary>
    internal void Apply()
    {
        int[] pids =
        [
            Environment.ProcessId,
            .. _proc.ReadChildPids(Environment.ProcessId),
            .. from process in _labProcesses
            where LabProcesses.GetStartTime(process.Pid) == process.StartTime
            select process.Pid,
        ];
        foreach (var thread in pids.SelectMany(_proc.ListThreadDirectories))
            TryRaise(int.Parse(Path.GetFileName(thread), CultureInfo.InvariantCulture));
    }

    /// <param name="pid">The session's process ID on the database's host.</param>
    internal Task ApplyToSessionAsync(int pid) =>
        _hosts.Database.Primary.RunAsync(["chrt", "--rr", "--pid", $"{LowestPriority}", $"{pid}"]);

    private static bool TryRaise(int threadId) => SetScheduler(threadId, RoundRobinPolicy, LowestPriority) == 0;

    [LibraryImport("libc", EntryPoint = "sched_setscheduler")]
    private static partial int SetScheduler(int threadId, int policy, in int priority);
}
