using System.Globalization;
using Dcp.Server.Session;

namespace Dcp.Server.Admin.Commands;

/// <summary><c>KILL_CLIENT id</c>: disconnects the client with this id from SHOW CLIENTS.</summary>
internal sealed class KillClientCommand() : Command("KILL_CLIENT")
{
    internal override async Task RunAsync(ConsoleContext call)
    {
        if (!long.TryParse(call.Argument, NumberStyles.None, CultureInfo.InvariantCulture, out var id))
        {
            call.Error("invalid client pointer supplied");
            return;
        }

        if (await KillAsync(call.Host, id))
            call.Complete(Name);
        else
            call.Error("client not found");
    }

    /// <summary>Disconnects a client, unless it is still in login. False if there is none. Any thread.</summary>
    internal static async Task<bool> KillAsync(SessionHost host, long id) =>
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
