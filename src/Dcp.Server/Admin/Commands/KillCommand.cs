using Dcp.Server.Pools;
using Dcp.Server.Session;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Admin.Commands;

/// <summary>
/// <c>KILL [db]</c>: disconnects clients and closes servers at once, whatever they are doing. The database is then
/// paused until RESUME.
/// </summary>
internal sealed class KillCommand() : NodeCommand("KILL")
{
    internal override async Task RunLocalAsync(CommandContext context)
    {
        var host = context.Host;
        if (context.RefusesNestedPause && host.Pools.IsAllPaused)
        {
            context.Error("already suspended/paused");
            return;
        }

        HashSet<Database> databases;
        if (context.Argument.Length == 0)
        {
            databases = [.. host.Pools.All.Select(pool => pool.Database)];
        }
        else
        {
            if (context.FindDatabase("kill") is not { } database)
                return;
            databases = [database];
        }

        context.LogCommand(Name);
        await KillAsync(host, databases);
        context.Control.OldProcess?.Evict(context.Argument, TimeSpan.Zero);
        await OldProcessWait.CompleteAsync(context, Name);
    }

    /// <summary>Pauses these databases, disconnects their clients and closes their servers. Any thread.</summary>
    internal static async Task KillAsync(SessionHost host, HashSet<Database> databases)
    {
        PoolSet.Pause(databases);
        host.StopSessions(StopRequest.Killed, session => session.Pool is { } pool && databases.Contains(pool.Database));
        // A barrier: each reactor ends the sessions before it handles this call.
        await host.CollectAsync(_ => true);
        foreach (var pool in databases.SelectMany(database => database.AllPools))
        {
            pool.CloseListeners(CloseReason.Killed);
            pool.ClearLoginParameters();
        }
    }
}
