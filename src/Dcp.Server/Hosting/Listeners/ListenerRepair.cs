using Dcp.Net;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Hosting;

/// <summary>
/// Restores what the host takes away: addresses, the files of Unix sockets, open files. On the first reactor, called
/// regularly.
/// </summary>
internal sealed class ListenerRepair(
    ClientListeners clients,
    ExtraListeners extraListeners,
    Func<Task> repairWeb,
    PoolerLog log
)
{
    private const string OpenFiles = "open files";

    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(1);

    private Task _work = Task.CompletedTask;
    private long _checkedAt;

    internal void OnHeartbeat(Reactor reactor)
    {
        if (reactor.Elapsed(_checkedAt, reactor.Now) < s_interval)
            return;
        _checkedAt = reactor.Now;
        if (!FileLimit.IsExhausted())
            _ = log.Problems.Resolve(ProblemKind.Files, OpenFiles);
        else
            _ = log.Problems.Add(
                ProblemKind.Files,
                OpenFiles,
                $"close to the limit of {FileLimit.GetCurrent()} open files: new clients wait until others disconnect"
            );

        // Not on the reactor, because the system may block on another process that listens at a socket's path.
        if (
            _work.IsCompleted
            && (
                clients.MayNeedRepair
                || extraListeners.HasUnixSockets
                || log.Problems.GetActiveCount(ProblemKind.Listen) > 0
            )
        )
            _work = log.WatchAsync(Task.Run(RepairAsync), "listeners");
    }

    private async Task RepairAsync()
    {
        await clients.RepairAsync();
        await extraListeners.RepairAsync();
        await repairWeb();
    }
}
