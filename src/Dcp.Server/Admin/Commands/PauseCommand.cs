using Dcp.Server.Pools;

namespace Dcp.Server.Admin.Commands;

/// <summary>
/// <c>PAUSE [db]</c>: closes servers as soon as their clients give them back, while clients wait. The answer comes when
/// no server is left. The pause continues until RESUME, even if the client that sent the command disconnects.
/// </summary>
internal sealed class PauseCommand() : NodeCommand("PAUSE")
{
    internal override async Task RunHereAsync(CommandCall call)
    {
        var pools = call.Host.Pools;
        if (pools.AllPaused || call.Host.IsSuspended)
        {
            call.Error("already suspended/paused");
            return;
        }

        Func<bool> isPaused;
        IEnumerable<Pool> concerned;
        Action resume;
        if (call.Argument.Length == 0)
        {
            call.Log(Name);
            pools.PauseAll();
            concerned = pools.All;
            isPaused = () => pools.AllPaused;
            resume = pools.ResumeAll;
        }
        else
        {
            if (call.FindDatabase("pause") is not { } database)
                return;
            call.Log(Name);
            PoolSet.Pause([database]);
            concerned = database.AllPools;
            isPaused = () => database.IsPaused;
            resume = () => PoolSet.Resume([database]);
        }

        if (
            !await call.WaitUntilAsync(
                () => !isPaused() || concerned.All(pool => pool.Snapshot().Servers.Count == 0),
                resume
            )
        )
            return;
        if (isPaused())
            call.Answer(Name);
        else
            call.Error("resumed before all server connections were closed");
    }
}
