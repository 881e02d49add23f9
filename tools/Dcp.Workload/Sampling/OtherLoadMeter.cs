namespace Dcp.Workload.Sampling;

/// <summary>
/// Measures the CPU time of other programs, as the host's time minus that of the test's processes. It reads both only
/// before the clients connect and after they have left. In between, reading a thousand sessions takes seconds, so the
/// two would not cover the same time.
/// </summary>
internal sealed class OtherLoadMeter
{
    private readonly ProcFiles _proc;
    private readonly IReadOnlyList<int> _pids;
    private readonly (double Other, long Total)? _start;

    /// <param name="pids">The load generator, the database and the pooler. Their children count too.</param>
    internal OtherLoadMeter(ProcFiles proc, IReadOnlyList<int> pids)
    {
        (_proc, _pids) = (proc, pids);
        _start = Read();
    }

    /// <summary>The mean since the start; null if a process has ended, or no time has passed.</summary>
    internal double? ReadPercent() =>
        _start is { } start && Read() is { } end && end.Total > start.Total
            ? Math.Round(Math.Max(0, 100 * (end.Other - start.Other) / (end.Total - start.Total)), 1)
            : null;

    private (double Other, long Total)? Read()
    {
        double ownTicks = 0;
        foreach (var pid in _pids)
        {
            // The parent is read last. A child that ends meanwhile may then count twice, but is never blamed on others.
            ownTicks += _proc.ReadChildPids(pid).Except(_pids).Sum(child => _proc.ReadCpuTicks(child)?.Self ?? 0);
            if (_proc.ReadCpuTicks(pid) is not { } parent)
                return null;
            ownTicks += parent.Self + parent.ReapedChildren;
        }

        return _proc.ReadHostTicks() is { } host ? (host.InProcesses - ownTicks, host.Total) : null;
    }
}
