using Dcp.Server.Diagnostics;
using Dcp.Server.Pools;
using Dcp.Server.Session;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Admin.Commands;

/// <summary>
/// <c>PAUSE [db [time]]</c>: closes servers as soon as their clients give them back, while clients wait. The answer
/// comes when only the parked servers of pinned clients are left. The pause continues until RESUME, even if the client
/// that sent the command disconnects.
/// </summary>
internal sealed class PauseCommand() : NodeCommand("PAUSE")
{
    internal override async Task RunLocalAsync(CommandContext call)
    {
        var pools = call.Host.Pools;
        if (pools.IsAllPaused || call.Host.IsSuspended)
        {
            call.Error("already suspended/paused");
            return;
        }

        if (ServerWait.Begin(call, Name) is not { } wait)
            return;
        Func<bool> isPaused;
        IEnumerable<Pool> affected;
        Action resume;
        if (call.Argument.Length == 0)
        {
            call.Log(Name);
            pools.PauseAll();
            affected = pools.All;
            isPaused = () => pools.IsAllPaused;
            resume = pools.ResumeAll;
        }
        else
        {
            if (call.FindDatabase("pause") is not { } database)
                return;
            call.Log(Name);
            PoolSet.Pause([database]);
            affected = database.AllPools;
            isPaused = () => database.IsPaused;
            resume = () => PoolSet.Resume([database]);
        }

        call.Host.ForEach(PinnedPause.Update);
        if (!await wait.RunAsync(() => isPaused() ? ServerWaitReporter.GetUnparked(affected) : [], resume))
            return;
        if (!isPaused())
        {
            call.Error("resumed before all server connections were closed");
            return;
        }

        if (affected.Sum(pool => pool.Snapshot().Servers.Count) is > 0 and var parked)
            call.Notice($"pinned clients keep {Plural.Format(parked, "server connection")} open; see SHOW HOLDERS");
        call.Complete(Name);
    }
}
