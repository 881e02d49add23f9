using Dcp.Server.Pools;
using Dcp.Server.Session;

namespace Dcp.Server.Admin.Commands;

/// <summary><c>RESUME [db]</c>: ends PAUSE or KILL.</summary>
internal sealed class ResumeCommand() : NodeCommand("RESUME")
{
    internal override Task RunLocalAsync(CommandContext call)
    {
        var pools = call.Host.Pools;
        if (call.Argument.Length == 0)
        {
            call.Log(Name);
            if (call.Control.IsShuttingDown)
            {
                call.Error("pooler is shutting down");
                return Task.CompletedTask;
            }

            if (call.Host.IsSuspended)
            {
                call.Host.Resume();
                call.Complete(Name);
                return Task.CompletedTask;
            }

            if (!pools.IsAllPaused)
            {
                call.Error("pooler is not paused/suspended");
                return Task.CompletedTask;
            }

            pools.ResumeAll();
        }
        else
        {
            if (call.FindDatabase("resume", mustExist: true) is not { } database)
                return Task.CompletedTask;
            call.Log(Name);
            if (!database.IsPaused)
            {
                call.Error($"database {database.Name} is not paused");
                return Task.CompletedTask;
            }

            PoolSet.Resume([database]);
        }

        call.Host.ForEach(PinnedPause.Update);
        call.Complete(Name);
        return Task.CompletedTask;
    }
}
