using Dcp.Server.Telemetry;

namespace Dcp.Server.Admin.Commands;

/// <summary>
/// <c>SHUTDOWN</c> ends the process at once, without an answer: the connection closes with it. <c>SHUTDOWN
/// WAIT_FOR_SERVERS</c> and <c>WAIT_FOR_CLIENTS</c> answer, and let clients finish their transactions or their sessions
/// first.
/// </summary>
internal sealed class ShutdownCommand() : Command("SHUTDOWN")
{
    internal override async Task RunAsync(ConsoleContext context)
    {
        ShutdownMode? mode = context.Argument.ToUpperInvariant() switch
        {
            "" => ShutdownMode.Immediate,
            "WAIT_FOR_SERVERS" => ShutdownMode.WaitForServers,
            "WAIT_FOR_CLIENTS" => ShutdownMode.WaitForClients,
            _ => null,
        };
        if (mode is null)
        {
            context.SyntaxError();
            return;
        }

        context.Session.Host.Log.Note(
            $"{string.Join(' ', Name, context.Argument.ToUpperInvariant()).TrimEnd()} command issued"
        );
        if (mode != ShutdownMode.Immediate)
        {
            context.Control.Shutdown(mode.Value);
            context.Complete(Name);
            return;
        }

        // With a reason set, the client gets no more data, and sees only the end of its connection.
        context.Session.Finish(CloseReason.ShutdownCommand);
        context.Control.Shutdown(mode.Value);
        while (await context.Session.WaitForEventAsync()) { }
    }
}
