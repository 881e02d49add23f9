using System.Net;

namespace Dcp.Server.Admin.Commands;

/// <summary><c>ACCEPT "address"</c>: ends DRAIN, because the address has come to this host or stays there.</summary>
internal sealed class AcceptCommand() : Command("ACCEPT")
{
    internal override Task RunAsync(ConsoleContext call)
    {
        if (IPAddress.TryParse(call.Argument, out var address))
        {
            call.Log(Name);
            call.Host.Draining.Cancel(address);
            call.Host.AcceptHeldConnections();
            call.Complete(Name);
        }
        else
        {
            call.Error("ACCEPT requires an address in double quotes");
        }

        return Task.CompletedTask;
    }
}
