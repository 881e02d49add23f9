using Dcp.Server.Session;
using Dcp.Wire;

namespace Dcp.Server.Admin.Commands;

/// <summary>
/// <c>RELOAD</c>: reads the configuration again, and opens the log again. If there is an error in the configuration,
/// the old one stays.
/// </summary>
internal sealed class ReloadCommand() : NodeCommand("RELOAD", takesArgument: false)
{
    internal override async Task RunLocalAsync(CommandContext context)
    {
        context.LogCommand(Name);
        var problems = await context.Reactor.OffloadAsync(() =>
        {
            context.Host.Log.Reopen();
            return context.Control.Reload();
        });
        if (problems is not null)
        {
            context.Error(
                "RELOAD failed, see logs for additional details",
                SqlState.ConfigurationFileError,
                string.Join("; ", problems)
            );
            return;
        }

        foreach (var notice in await ModeChange.DescribeAsync(context.Host))
            context.Notice(notice);
        await OldProcessWait.CompleteAsync(context, Name);
    }
}
