using Dcp.Wire;

namespace Dcp.Server.Admin.Commands;

/// <summary>
/// <c>RELOAD</c>: reads the configuration again, and opens the log again. If there is an error in the configuration,
/// the old one stays.
/// </summary>
internal sealed class ReloadCommand() : NodeCommand("RELOAD", takesArgument: false)
{
    internal override async Task RunLocalAsync(CommandContext call)
    {
        call.Log(Name);
        var problems = await call.Reactor.OffloadAsync(() =>
        {
            call.Host.Log.Reopen();
            return call.Control.Reload();
        });
        if (problems is null)
            call.Complete(Name);
        else
            call.Error("RELOAD failed, see logs for additional details", SqlState.ConfigurationFileError);
    }
}
