using Dcp.Server.Config.Table;
using Dcp.Server.Pools;

namespace Dcp.Server.Admin.Commands;

/// <summary>
/// <c>RECONNECT_CLIENTS [db [time]]</c>: disconnects all present clients between two transactions, one after the other
/// within the time, so that they connect again, perhaps to another node. Answers at once, with their number.
/// </summary>
internal sealed class ReconnectClientsCommand() : NodeCommand(CommandParser.Timed)
{
    private static readonly TimeSpan s_usual = TimeSpan.FromMinutes(1);

    internal override async Task RunHereAsync(CommandCall call)
    {
        var length = s_usual;
        if (call.Time is { } time && !Kinds.Seconds.TryParse(time, out length))
        {
            call.Error($"{Name} expects a duration such as 90 or 5min, not '{time}'");
            return;
        }

        HashSet<Database> databases;
        if (call.Argument.Length == 0)
        {
            databases = [.. call.Host.Catalog.Databases];
        }
        else
        {
            if (call.FindDatabase("reconnect clients of", known: true) is not { } database)
                return;
            databases = [database];
        }

        call.Log(Name);
        ReconnectRound round = new(call.Reactor.Now, call.Reactor.ToTicks(length));
        foreach (var database in databases)
            database.Reconnecting = round;
        var clients = await call.Host.CollectAsync(session =>
            session.Pool is { } pool && databases.Contains(pool.Database)
        );
        call.Answer($"{Name} {clients.Count(isOne => isOne)}");
    }
}
