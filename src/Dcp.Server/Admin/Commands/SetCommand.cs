using Dcp.Server.Config.Schema;

namespace Dcp.Server.Admin.Commands;

/// <summary>
/// <c>SET key = value</c>: changes a setting until the next reload. For one that needs a restart, it reports success
/// and changes nothing, as in PgBouncer.
/// </summary>
internal sealed class SetCommand() : Command("SET", needsAdmin: false)
{
    internal override async Task RunAsync(ConsoleContext call)
    {
        // All clients may set parameters that are ignored.
        if (DriverSettings.Find(call.Argument) is not null)
        {
            call.Notice("SET ignored");
            call.Complete("SET");
            return;
        }

        if (!call.IsAdmin)
        {
            call.Error("admin access needed");
            return;
        }

        // This may read certificate files, which blocks.
        var change = await call.Session.Reactor.OffloadAsync(() => call.Control.Set(call.Argument, call.Value));
        if (change.Outcome is SettingOutcome.Unknown or SettingOutcome.BadValue)
            call.Error("SET failed", detail: change.Text);
        else
            call.Complete($"SET {call.Argument}={call.Value}");
    }
}
