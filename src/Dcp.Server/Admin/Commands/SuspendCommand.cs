using Dcp.Server.Session;
using Dcp.Wire;

namespace Dcp.Server.Admin.Commands;

/// <summary>
/// <c>SUSPEND</c>: stops reading from clients and servers, and answers when all data that was read has been sent on.
/// Clients that cannot receive their data within suspend_timeout are disconnected. It ends with RESUME, or when the
/// administrator disconnects.
/// </summary>
internal sealed class SuspendCommand() : Command("SUSPEND", takesArgument: false)
{
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(20);

    internal override async Task RunAsync(ConsoleContext context)
    {
        var host = context.Host;
        var session = context.Session;
        if (host.Pools.IsAllPaused || host.IsSuspended)
        {
            context.Error("already suspended/paused");
            return;
        }

        if (host.Registry.Databases.Any(database => database.IsPaused))
        {
            context.Error("cannot suspend with paused databases");
            return;
        }

        context.LogCommand(Name);
        host.Suspend(session);
        session.SetCancelCallback(host.Resume);
        try
        {
            await WaitUntilFlushedAsync(context, host, session);
        }
        finally
        {
            session.SetCancelCallback(null);
        }
    }

    private async Task WaitUntilFlushedAsync(ConsoleContext context, SessionHost host, ClientSession session)
    {
        var startedAt = session.Reactor.Now;
        while (host.IsSuspended)
        {
            if ((await host.CollectAsync(IsFlushed)).TrueForAll(isFlushed => isFlushed))
            {
                context.Complete(Name);
                return;
            }

            var timeout = host.Settings.SuspendTimeout;
            if (timeout > TimeSpan.Zero && session.Reactor.Elapsed(startedAt, session.Reactor.Now) >= timeout)
                host.StopSessions(StopRequest.SuspendTimeout, other => !IsFlushed(other));
            var timer = session.Reactor.Schedule(s_pollInterval, session.Signal.Set);
            var isAlive = await session.WaitForEventAsync();
            timer.Cancel();
            if (!isAlive)
                return;
        }

        context.Error("resumed before all buffers were flushed", SqlState.QueryCanceled);
    }

    /// <summary>All data from and to the client has been passed on. Logins and the console do not count.</summary>
    private static bool IsFlushed(ClientSession session) =>
        session.State is ClientState.Login
        || session.IsConsole
        || (
            session.Connection.UnsentBytes == 0
            && session.ToServer.IsBetweenMessages
            && session.ToClient.CanInsertMessage
            && session.Lease.Server?.Connection?.UnsentBytes is null or 0
        );
}
