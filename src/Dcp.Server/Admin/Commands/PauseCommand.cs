using Dcp.Server.Pools;

namespace Dcp.Server.Admin.Commands;

/// <summary>
/// <c>PAUSE [db]</c>: closes servers as soon as their clients give them back, while clients wait. The answer comes when
/// no server is left. The pause continues until RESUME, even if the client that sent the command disconnects.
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

        if (
            !await call.WaitUntilAsync(
                () => !isPaused() || affected.All(pool => pool.Snapshot().Servers.Count == 0),
                resume
            )
        )
            return;
        if (isPaused())
            call.Complete(Name);
        else
            call.Error("resumed before all server connections were closed");
    }
}
