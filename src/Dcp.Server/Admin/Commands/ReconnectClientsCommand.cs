using Dcp.Server.Pools;
using Dcp.Server.Sql;

namespace Dcp.Server.Admin.Commands;

/// <summary>
/// <c>RECONNECT_CLIENTS [db [time]]</c>: disconnects all present clients between two transactions, one after the other
/// within the time, so that they connect again, perhaps to another node. Returns at once, with the number of clients.
/// </summary>
internal sealed class ReconnectClientsCommand() : NodeCommand("RECONNECT_CLIENTS")
{
    private static readonly TimeSpan s_defaultDuration = TimeSpan.FromMinutes(1);

    internal override async Task RunLocalAsync(CommandContext context)
    {
        if (context.ParseDuration(Name, s_defaultDuration) is not { } duration)
            return;
        HashSet<Database> databases;
        if (context.Argument.Length == 0)
        {
            databases = [.. context.Host.Registry.Databases];
        }
        else
        {
            if (context.FindDatabase("reconnect clients of", mustExist: true) is not { } database)
                return;
            databases = [database];
        }

        context.LogCommand(Name);
        ReconnectWindow window = new(context.Reactor.Now, context.Reactor.ToClockTicks(duration));
        foreach (var database in databases)
        {
            database.PendingReconnect = window;
            context.Control.OldProcess?.Forward(
                $"{Name} {Quote.Identifier(database.Name)} {(long)duration.TotalSeconds}"
            );
        }

        var affectedFlags = await context.Host.CollectAsync(session =>
            session.Pool is { } pool && databases.Contains(pool.Database)
        );
        await OldProcessWait.CompleteAsync(context, $"{Name} {affectedFlags.Count(isAffected => isAffected)}");
    }
}
