using Dcp.Net;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Hosting;

/// <summary>
/// Reopens listeners whose address or socket file was missing, and reports a shortage of file descriptors. On the first
/// reactor, called regularly.
/// </summary>
internal sealed class ListenerRepair(
    ClientListeners clientListeners,
    ExtraListeners extraListeners,
    Func<Task> repairWeb,
    PoolerLog log
)
{
    private const string OpenFilesSubject = "open files";

    private static readonly TimeSpan s_checkInterval = TimeSpan.FromSeconds(1);

    private Task _repairTask = Task.CompletedTask;
    private long _checkedAt;

    internal void OnHeartbeat(Reactor reactor)
    {
        if (reactor.Elapsed(_checkedAt, reactor.Now) < s_checkInterval)
            return;
        _checkedAt = reactor.Now;
        if (!FileLimit.IsExhausted())
            _ = log.Problems.Resolve(ProblemKind.Files, OpenFilesSubject);
        else
            _ = log.Problems.Add(
                new Problem(ProblemKind.Files, Severity.Critical, OpenFilesSubject)
                {
                    Summary =
                        $"close to the limit of {FileLimit.GetCurrent()} open files: new clients wait until others disconnect",
                    Remedy = "Close unused connections, or raise the limit: LimitNOFILE in systemd, or ulimit -n.",
                }
            );

        // Not on the reactor, because the system may block on another process that listens at a socket's path.
        if (
            _repairTask.IsCompleted
            && (
                clientListeners.MayNeedRepair
                || extraListeners.HasUnixSockets
                || log.Problems.GetActiveCount(ProblemKind.Listen) > 0
            )
        )
            _repairTask = log.WatchAsync(Task.Run(RepairAsync), "listeners");
    }

    private async Task RepairAsync()
    {
        await clientListeners.RepairAsync();
        await extraListeners.RepairAsync();
        await repairWeb();
    }
}
