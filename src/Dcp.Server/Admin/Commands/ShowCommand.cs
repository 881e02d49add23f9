using Dcp.Server.Admin.Shows;

namespace Dcp.Server.Admin.Commands;

/// <summary><c>SHOW name</c>: each name has a <see cref="Show"/>.</summary>
internal sealed class ShowCommand() : Command("SHOW", needsAdmin: false)
{
    internal override async Task RunAsync(ConsoleContext call)
    {
        if (DriverSettings.Find(call.Argument) is { } setting)
        {
            call.Complete(
                ColumnList.Parse(setting.Name),
                [
                    [setting.Value],
                ]
            );
            return;
        }

        if (call.Argument.Equals("help", StringComparison.OrdinalIgnoreCase))
        {
            call.Notice("Console usage", Help.Text);
            call.Complete("SHOW");
        }
        else if (call.Argument.Equals("fds", StringComparison.OrdinalIgnoreCase))
        {
            if (call.IsAdmin)
                await FdsShow.RunAsync(call);
            else
                call.Error("admin access needed");
        }
        else if (ShowTable.Find(call.Argument, call.Control.UsesPgBouncerColumns) is { } show)
        {
            call.Complete(show.Columns, await show.RowsAsync(call));
        }
        else
        {
            call.SyntaxError();
        }
    }
}
