using System.Globalization;
using System.Net.Sockets;
using Dcp.Server.Pools;
using Dcp.Server.Session;

namespace Dcp.Server.Admin.Commands;

/// <summary>
/// <c>KILL_CLIENT id</c>: disconnects the client with this id from SHOW CLIENTS, and cancels its statement. The
/// database would otherwise keep running it, with its locks.
/// </summary>
internal sealed class KillClientCommand() : Command("KILL_CLIENT")
{
    internal override Task RunAsync(ConsoleContext context) => RunLocalAsync(context);

    internal async Task RunLocalAsync(CommandContext context)
    {
        if (!long.TryParse(context.Argument, NumberStyles.None, CultureInfo.InvariantCulture, out var id))
        {
            context.Error("invalid client pointer supplied");
            return;
        }

        if (await KillAsync(context.Host, id) is not { } client)
        {
            context.Error("client not found");
            return;
        }

        var (clock, startedAt) = (context.Reactor.Clock, context.Reactor.Clock.GetTimestamp());
        if (
            !await context.WaitUntilAsync(() =>
                !client.MayBeRunning || clock.GetElapsedTime(startedAt) >= context.WaitReportDelay
            )
        )
            return;
        if (
            !client.MayBeRunning
            || context.ReportWait(
                "the client is disconnected, but the database has not confirmed the end of its statement, which may "
                    + $"keep its locks; pg_terminate_backend({client.Server!.ProcessId}) ends it"
            )
        )
            context.Complete(Name);
    }

    /// <summary>Disconnects a client, unless it is still in login. Null if there is none. Any thread.</summary>
    private static async Task<KilledClient?> KillAsync(SessionHost host, long id) =>
        (
            await host.CollectAsync(session =>
            {
                if (session.Id != id || session.State == ClientState.Login)
                    return null;
                KilledClient client = new(session.Lease.Server);
                session.Stop(StopRequest.KilledAndCanceled);
                return client;
            })
        ).Find(client => client is not null);

    /// <param name="Server">Null if the client held none.</param>
    private sealed record KilledClient(ServerConnection? Server)
    {
        private readonly long? _requestAt = Server?.LastRequestAt;

        /// <summary>
        /// dcp drops a killed client's responses unread, so only the end of the connection shows that they are over.
        /// Any thread.
        /// </summary>
        internal bool MayBeRunning =>
            Server is { Replies.Count: > 0, Connection: { InputEnded: false, Error: not SocketError.ConnectionReset } }
            && Server.LastRequestAt == _requestAt;
    }
}
