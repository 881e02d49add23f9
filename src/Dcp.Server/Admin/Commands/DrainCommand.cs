using System.Globalization;
using System.Net;
using Dcp.Server.Metrics;
using Dcp.Server.Session;

namespace Dcp.Server.Admin.Commands;

/// <summary>
/// <c>DRAIN "address [milliseconds]"</c>: prepares the move of a floating address to another host. Its clients are
/// disconnected with 57P01 between transactions, new ones wait, and the answer comes when none is left. Clients that
/// are still in a transaction after the time limit (10 s by default) are disconnected too. Until ACCEPT, new clients of
/// the address are disconnected.
/// </summary>
internal sealed class DrainCommand() : Command("DRAIN")
{
    private static readonly TimeSpan s_defaultLimit = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_look = TimeSpan.FromMilliseconds(5);

    internal override async Task RunAsync(ConsoleCall call)
    {
        var words = call.Argument.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        if (
            words.Length is < 1 or > 2
            || !IPAddress.TryParse(words[0], out var address)
            || LimitOf(words) is not { } limit
        )
        {
            call.Error("DRAIN requires an address and an optional timeout in milliseconds, in double quotes");
            return;
        }

        call.Host.Draining.Begin(address);
        call.Log(Name);
        var began = call.Session.Reactor.Clock.GetTimestamp();
        var isCut = false;
        while (true)
        {
            var isOver = call.Session.Reactor.Clock.GetElapsedTime(began) >= limit;
            var left = await call.Host.DrainAsync(address, all: isOver);
            if (left == 0)
                break;
            if (isOver && !isCut)
                call.Host.Log.Note($"drain: timed out, disconnecting {Plural.Of(left, "client")} of {address}");
            isCut = isOver;
            var timer = call.Session.Reactor.Schedule(s_look, call.Session.Signal.Set);
            var isAlive = await call.Session.PauseAsync();
            timer.Cancel();
            if (!isAlive)
                break;
            if (call.Host.Draining.IsDrained(address))
                continue;
            call.Error($"ACCEPT canceled the drain of {address} before all clients had disconnected");
            return;
        }

        // dcp does not know whether a frontend's client is in a transaction, so these all stay to the end.
        call.Control.Frontends.CutAt(local => DrainedAddresses.IsAt(local, address));
        call.Host.Draining.Finish(address);
        call.Host.ReleaseHeld();
        call.Answer(Name);
    }

    private static TimeSpan? LimitOf(string[] words) =>
        words.Length < 2 ? s_defaultLimit
        : int.TryParse(words[1], NumberStyles.None, CultureInfo.InvariantCulture, out var limit)
            ? TimeSpan.FromMilliseconds(limit)
        : null;
}
