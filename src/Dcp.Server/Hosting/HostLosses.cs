using Dcp.Net;
using Dcp.Server.Metrics;

namespace Dcp.Server.Hosting;

/// <summary>
/// Restores what the host takes away: addresses, the files of Unix sockets, open files. On the first reactor, called
/// regularly.
/// </summary>
internal sealed class HostLosses(ClientListeners clients, OwnListeners own, Func<Task> mendWeb, PoolerLog log)
{
    private const string OpenFiles = "open files";

    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(1);

    private Task _work = Task.CompletedTask;
    private long _lookedAt;

    internal void Look(Reactor reactor)
    {
        if (reactor.Elapsed(_lookedAt, reactor.Now) < s_pause)
            return;
        _lookedAt = reactor.Now;
        if (!FileLimit.IsShort())
            _ = log.Problems.End(ProblemKind.Files, OpenFiles);
        else
            _ = log.Problems.Add(
                ProblemKind.Files,
                OpenFiles,
                $"close to the limit of {FileLimit.Now()} open files: new clients wait until others disconnect"
            );

        // Not on the reactor, because the system may block on another process that listens at a socket's path.
        if (_work.IsCompleted && (clients.MayLack || own.HasFiles || log.Problems.NowOf(ProblemKind.Listen) > 0))
            _work = log.WatchAsync(Task.Run(MendAsync), "listeners");
    }

    private async Task MendAsync()
    {
        await clients.MendAsync();
        await own.MendAsync();
        await mendWeb();
    }
}
