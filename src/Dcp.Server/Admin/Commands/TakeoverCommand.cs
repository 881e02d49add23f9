using Dcp.Net;
using Dcp.Server.Session;
using Dcp.Server.Takeover;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Admin.Commands;

/// <summary>
/// <c>TAKEOVER</c>, one of dcp's own commands: hands the sockets of this process to another one of the same user
/// (<c>-R</c>), through the console's connection.
/// </summary>
internal sealed class TakeoverCommand() : Command("TAKEOVER", takesArgument: false)
{
    internal override async Task RunAsync(ConsoleContext context)
    {
        var session = context.Session;
        if (!ConsoleAccess.IsProcessOwner(session))
        {
            context.Error("TAKEOVER is only allowed over the Unix socket, for the user that dcp runs as");
            return;
        }

        if (context.Control.IsSupervised && !OldProcessConsole.IsSupervised(session))
        {
            context.Error("dcp supervise would exit after an online restart; stop it and start it again instead");
            return;
        }

        // A process in another container has no id here, and survives the end of this one.
        if (session.Connection.PeerProcessId > 0 && InitProcess.ExitsWithCurrentProcess())
        {
            context.Error(
                "dcp's container would end after an online restart; restart or replace the container instead"
            );
            return;
        }

        if (context.Control.IsShuttingDown)
        {
            context.Error("pooler is shutting down");
            return;
        }

        if (context.Host.Pools.IsAllPaused || context.Host.IsSuspended)
        {
            context.Error("cannot take over while paused or suspended");
            return;
        }

        if (!context.Control.TryBeginHandover())
        {
            context.Error("another process is already taking over");
            return;
        }

        context.LogCommand(Name);
        var channelDescriptor = -1;
        try
        {
            TaskCompletionSource<int> handoffCompletion = new(TaskCreationOptions.RunContinuationsAsynchronously);
            session.Connection.HandOff(handoffCompletion.SetResult);
            channelDescriptor = await handoffCompletion.Task;
        }
        finally
        {
            context.Control.HandOver(channelDescriptor);
        }

        session.Finish(CloseReason.TakeoverCommand);
    }
}
