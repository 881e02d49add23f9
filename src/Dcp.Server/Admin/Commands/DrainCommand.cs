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
/// <remarks>
/// A new process drains an old one by repeating the command with a third word, NOWAIT. That runs a single step, and
/// returns <c>DRAIN 0</c> if no client is left.
/// </remarks>
internal sealed class DrainCommand() : Command("DRAIN")
{
    private static readonly TimeSpan s_defaultTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(5);

    internal override async Task RunAsync(ConsoleContext context)
    {
        var words = context.Argument.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        var isSingleStep = words is [_, _, "NOWAIT"];
        if (
            (words.Length is < 1 or > 2 && !isSingleStep)
            || !IPAddress.TryParse(words[0], out var address)
            || ParseTimeout(words) is not { } timeout
        )
        {
            context.Error("DRAIN requires an address and an optional timeout in milliseconds, in double quotes");
            return;
        }

        var isRepetition = isSingleStep && context.Host.DrainingAddresses.IsDraining(address);
        context.Host.DrainingAddresses.Begin(address);
        if (!isRepetition)
            context.LogCommand(Name);
        await (isSingleStep ? RunStepAsync(context, address, timeout) : WaitAsync(context, address, timeout));
    }

    private async Task RunStepAsync(ConsoleContext context, IPAddress address, TimeSpan timeLeft)
    {
        var isOldDrained = await TryDrainOldProcessAsync(context, address, timeLeft);
        var remainingClients = await context.Host.DrainAsync(address, force: timeLeft == TimeSpan.Zero);
        if (timeLeft == TimeSpan.Zero)
            TerminateFrontendClients(context, address);
        context.Complete($"{Name} {(isOldDrained && remainingClients == 0 ? 0 : 1)}");
    }

    private async Task WaitAsync(ConsoleContext context, IPAddress address, TimeSpan timeout)
    {
        var startedAt = context.Session.Reactor.Clock.GetTimestamp();
        var hasForcedClose = false;
        while (!context.Control.HasHandedOver)
        {
            var timeLeft = timeout - context.Session.Reactor.Clock.GetElapsedTime(startedAt);
            var isTimedOut = timeLeft <= TimeSpan.Zero;

            // The old process comes first, because it may still hand over a client.
            var isOldDrained = isTimedOut || await TryDrainOldProcessAsync(context, address, timeLeft);
            var remainingClients = await context.Host.DrainAsync(address, force: isTimedOut);
            if (remainingClients == 0 && isOldDrained)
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

        context.Host.DrainingAddresses.Finish(address);
        context.Host.AcceptHeldConnections();
        if (context.Control.HasHandedOver)
        {
            context.Error(CommandTable.HandedOverMessage);
            return;
        }

        TerminateFrontendClients(context, address);
        await TryDrainOldProcessAsync(context, address, TimeSpan.Zero);
        context.Complete(Name);
    }

    private static async Task<bool> TryDrainOldProcessAsync(
        ConsoleContext context,
        IPAddress address,
        TimeSpan timeLeft
    ) => context.Control.OldProcess is not { } oldProcess || await oldProcess.TryDrainAsync(address, timeLeft);

    /// <summary>
    /// dcp does not know whether a frontend's client is in a transaction, so these all stay to the end.
    /// </summary>
    private static void TerminateFrontendClients(ConsoleContext context, IPAddress address) =>
        context.Control.Frontends.TerminateAt(localEndPoint => DrainingAddresses.Matches(localEndPoint, address));

    private static TimeSpan? ParseTimeout(string[] words) =>
        words.Length < 2 ? s_defaultTimeout
        : int.TryParse(words[1], NumberStyles.None, CultureInfo.InvariantCulture, out var timeoutMs)
            ? TimeSpan.FromMilliseconds(timeoutMs)
        : null;
}
