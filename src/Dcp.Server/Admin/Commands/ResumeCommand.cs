using Dcp.Server.Pools;
using Dcp.Server.Session;

namespace Dcp.Server.Admin.Commands;

/// <summary><c>RESUME [db]</c>: ends PAUSE or KILL.</summary>
internal sealed class ResumeCommand() : NodeCommand("RESUME")
{
    internal override Task RunLocalAsync(CommandContext context)
    {
        var pools = context.Host.Pools;
        if (context.Argument.Length == 0)
        {
            context.LogCommand(Name);
            if (context.Control.IsShuttingDown)
            {
                context.Error("pooler is shutting down");
                return Task.CompletedTask;
            }

            if (context.Host.IsSuspended)
            {
                context.Host.Resume();
                context.Complete(Name);
                return Task.CompletedTask;
            }

            if (!pools.IsAllPaused)
            {
                context.Error("pooler is not paused/suspended");
                return Task.CompletedTask;
            }

            pools.ResumeAll();
        }
        else
        {
            if (context.FindDatabase("resume", mustExist: true) is not { } database)
                return Task.CompletedTask;
            context.LogCommand(Name);
            if (!database.IsPaused)
            {
                context.Error($"database {database.Name} is not paused");
                return Task.CompletedTask;
            }

            PoolSet.Resume([database]);
        }

        context.Host.ForEachSession(PinnedPause.Update);
        return OldProcessWait.CompleteAsync(context, Name);
    }
}
