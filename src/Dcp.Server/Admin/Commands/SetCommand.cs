using Dcp.Server.Config.Schema;

namespace Dcp.Server.Admin.Commands;

/// <summary>
/// <c>SET key = value</c>: changes a setting until the next reload. For one that needs a restart, it reports success
/// and changes nothing, as in PgBouncer.
/// </summary>
internal sealed class SetCommand() : Command("SET", needsAdmin: false)
{
    internal override async Task RunAsync(ConsoleContext context)
    {
        // All clients may set parameters that are ignored.
        if (DriverSettings.Find(context.Argument) is not null)
        {
            context.Notice("SET ignored");
            context.Complete("SET");
            return;
        }

        if (!context.IsAdmin)
        {
            context.Error("admin access needed");
            return;
        }

        // This may read certificate files, which blocks.
        var change = await context.Session.Reactor.OffloadAsync(() =>
            context.Control.Set(context.Argument, context.Value)
        );
        if (change.Outcome is SettingOutcome.Unknown or SettingOutcome.BadValue)
            context.Error("SET failed", detail: change.Message);
        else
            context.Complete($"SET {context.Argument}={context.Value}");
    }
}
