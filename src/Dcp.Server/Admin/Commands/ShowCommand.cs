using Dcp.Server.Admin.Shows;

namespace Dcp.Server.Admin.Commands;

/// <summary><c>SHOW name</c>: each name has a <see cref="Show"/>.</summary>
internal sealed class ShowCommand() : Command("SHOW", needsAdmin: false)
{
    internal override async Task RunAsync(ConsoleContext context)
    {
        if (DriverSettings.Find(context.Argument) is { } setting)
        {
            context.Complete(
                ColumnList.Parse(setting.Name),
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
            if (context.IsAdmin)
                await FdsShow.RunAsync(context);
            else
                context.Error("admin access needed");
        }
        else if (ShowRegistry.Find(context.Argument, context.Control.UsesPgBouncerColumns) is { } show)
        {
            context.Complete(show.Columns, await show.GetRowsAsync(context));
        }
        else
        {
            context.SyntaxError();
        }
    }
}
