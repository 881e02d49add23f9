using System.Globalization;
using Dcp.Server.Session;

namespace Dcp.Server.Admin.Commands;

/// <summary><c>KILL_CLIENT id</c>: disconnects the client with this id from SHOW CLIENTS.</summary>
internal sealed class KillClientCommand() : Command("KILL_CLIENT")
{
    internal override Task RunAsync(ConsoleContext context) => RunLocalAsync(context);

    internal async Task RunLocalAsync(CommandContext context)
    {
        if (!long.TryParse(context.Argument, NumberStyles.None, CultureInfo.InvariantCulture, out var id))
        {
            context.Error("invalid client pointer supplied");
            return;
        }

        if (await KillAsync(context.Host, id))
            context.Complete(Name);
        else
            context.Error("client not found");
    }

    /// <summary>Disconnects a client, unless it is still in login. False if there is none. Any thread.</summary>
    private static async Task<bool> KillAsync(SessionHost host, long id) =>
        (
            await host.CollectAsync(session =>
            {
                if (session.Id != id || session.State == ClientState.Login)
                    return false;
                session.Stop(StopRequest.Killed);
                return true;
            })
        ).Contains(true);
}
