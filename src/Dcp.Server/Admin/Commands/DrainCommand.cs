using System.Globalization;
using System.Net;
using Dcp.Server.Session;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Admin.Commands;

/// <summary>
/// <c>DRAIN "address [milliseconds]"</c>: prepares the move of a floating address to another host. Its clients are
/// disconnected with 57P01 between transactions, new ones wait, and the command returns when none is left. Clients that
/// are still in a transaction after the time limit (10 s by default) are disconnected too. Until ACCEPT, new clients of
/// the address are disconnected.
/// </summary>
internal sealed class DrainCommand() : Command("DRAIN")
{
    private static readonly TimeSpan s_defaultTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(5);

    internal override async Task RunAsync(ConsoleContext context)
    {
        var words = context.Argument.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        if (
            words.Length is < 1 or > 2
            || !IPAddress.TryParse(words[0], out var address)
            || ParseTimeout(words) is not { } timeout
        )
        {
            context.Error("DRAIN requires an address and an optional timeout in milliseconds, in double quotes");
            return;
        }

        context.Host.DrainingAddresses.Begin(address);
        context.LogCommand(Name);
        var startedAt = context.Session.Reactor.Clock.GetTimestamp();
        var hasForcedClose = false;
        while (true)
        {
            var isTimedOut = context.Session.Reactor.Clock.GetElapsedTime(startedAt) >= timeout;
            var remainingClients = await context.Host.DrainAsync(address, force: isTimedOut);
            if (remainingClients == 0)
                break;
            if (isTimedOut && !hasForcedClose)
                context.Host.Log.Note(
                    $"drain: timed out, disconnecting {Plural.Format(remainingClients, "client")} of {address}"
                );
            hasForcedClose = isTimedOut;
            var timer = context.Session.Reactor.Schedule(s_pollInterval, context.Session.Signal.Set);
            var isAlive = await context.Session.WaitForEventAsync();
            timer.Cancel();
            if (!isAlive)
                break;
            if (context.Host.DrainingAddresses.IsDraining(address))
                continue;
            context.Error($"ACCEPT canceled the drain of {address} before all clients had disconnected");
            return;
        }

        // dcp does not know whether a frontend's client is in a transaction, so these all stay to the end.
        context.Control.Frontends.TerminateAt(localEndPoint => DrainingAddresses.Matches(localEndPoint, address));
        context.Host.DrainingAddresses.Finish(address);
        context.Host.AcceptHeldConnections();
        context.Complete(Name);
    }

    private static TimeSpan? ParseTimeout(string[] words) =>
        words.Length < 2 ? s_defaultTimeout
        : int.TryParse(words[1], NumberStyles.None, CultureInfo.InvariantCulture, out var timeoutMs)
            ? TimeSpan.FromMilliseconds(timeoutMs)
        : null;
}
