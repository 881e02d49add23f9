using Dcp.Server.Admin.Shows;
using Dcp.Wire;

namespace Dcp.Server.Admin.Commands;

/// <summary><c>SHOW name</c>: each name has a <see cref="Show"/>.</summary>
internal sealed class ShowCommand() : Command("SHOW", needsAdmin: false)
{
    internal override async Task RunAsync(ConsoleContext context)
    {
        if (DriverSettings.Find(context.Argument) is { } setting)
        {
            context.Complete(
                [FieldDescription.Text(setting.Name)],
                [
                    [setting.Value],
                ]
            );
            return;
        }

        if (context.Argument.Equals("help", StringComparison.OrdinalIgnoreCase))
        {
            context.Notice("Console usage", Help.Text);
            context.Complete("SHOW");
        }
        else if (context.Argument.Equals("fds", StringComparison.OrdinalIgnoreCase))
        {
            await new FdsShow().RunAsync(context);
        }
        else if (ShowRegistry.Find(context.Argument, context.Control.UsesPgBouncerColumns) is { } show)
        {
            await show.RunAsync(context);
        }
        else
        {
            context.SyntaxError();
        }
    }
}
