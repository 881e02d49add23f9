using Dcp.Server.Pools;

namespace Dcp.Server.Admin.Commands;

/// <summary>
/// <c>RECONNECT_CLIENTS [db [time]]</c>: disconnects all present clients between two transactions, one after the other
/// within the time, so that they connect again, perhaps to another node. Answers at once, with their number.
/// </summary>
internal sealed class ReconnectClientsCommand() : NodeCommand("RECONNECT_CLIENTS")
{
    private static readonly TimeSpan s_defaultDuration = TimeSpan.FromMinutes(1);

    internal override async Task RunLocalAsync(CommandContext call)
    {
        if (call.ParseTime(Name, s_defaultDuration) is not { } duration)
            return;
        HashSet<Database> databases;
        if (call.Argument.Length == 0)
        {
            databases = [.. call.Host.Registry.Databases];
        }
        else
        {
            if (call.FindDatabase("reconnect clients of", mustExist: true) is not { } database)
                return;
            databases = [database];
        }

        call.Log(Name);
        ReconnectWindow round = new(call.Reactor.Now, call.Reactor.ToTicks(duration));
        foreach (var database in databases)
            database.PendingReconnect = round;
        var clients = await call.Host.CollectAsync(session =>
            session.Pool is { } pool && databases.Contains(pool.Database)
        );
        call.Complete($"{Name} {clients.Count(isOne => isOne)}");
    }
}
