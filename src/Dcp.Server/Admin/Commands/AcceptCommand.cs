using System.Net;

namespace Dcp.Server.Admin.Commands;

/// <summary><c>ACCEPT "address"</c>: ends DRAIN, because the address has come to this host or stays there.</summary>
internal sealed class AcceptCommand() : Command("ACCEPT")
{
    internal override Task RunAsync(ConsoleContext context)
    {
        if (IPAddress.TryParse(context.Argument, out var address))
        {
            context.LogCommand(Name);
            context.Host.DrainingAddresses.Cancel(address);
            context.Host.AcceptHeldConnections();
            context.Control.OldProcess?.Forward($"{Name} \"{address}\"");
            context.Control.OldProcess?.Synchronize();
            context.Complete(Name);
        }
        else
        {
            context.Error("ACCEPT requires an address in double quotes");
        }

        return Task.CompletedTask;
    }
}
