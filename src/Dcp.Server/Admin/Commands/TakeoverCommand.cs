using Dcp.Server.Session;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Admin.Commands;

/// <summary>
/// <c>TAKEOVER</c>, one of dcp's own commands: hands the sockets of this process to another one of the same user
/// (<c>-R</c>), through the console's connection.
/// </summary>
internal sealed class TakeoverCommand() : Command("TAKEOVER", takesArgument: false)
{
    internal override async Task RunAsync(ConsoleContext call)
    {
        var session = call.Session;
        if (!ConsoleAccess.IsProcessOwner(session))
        {
            call.Error("TAKEOVER is only allowed over the Unix socket, for the user that dcp runs as");
            return;
        }

        if (call.Control.IsShuttingDown)
        {
            call.Error("pooler is shutting down");
            return;
        }

        if (call.Host.Pools.IsAllPaused || call.Host.IsSuspended)
        {
            call.Error("cannot take over while paused or suspended");
            return;
        }

        if (!call.Control.TryBeginHandover())
        {
            call.Error("another process is already taking over");
            return;
        }

        call.Log(Name);
        var channel = -1;
        try
        {
            TaskCompletionSource<int> detached = new(TaskCreationOptions.RunContinuationsAsynchronously);
            session.Connection.HandOff(detached.SetResult);
            channel = await detached.Task;
        }
        finally
        {
            call.Control.HandOver(channel);
        }

        session.Finish(CloseReason.TakeoverCommand);
    }
}
