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
    private static readonly TimeSpan s_look = TimeSpan.FromMilliseconds(20);

    internal override async Task RunAsync(ConsoleCall call)
    {
        var host = call.Host;
        var session = call.Session;
        if (host.Pools.AllPaused || host.IsSuspended)
        {
            call.Error("already suspended/paused");
            return;
        }

        if (host.Catalog.Databases.Any(database => database.IsPaused))
        {
            call.Error("cannot suspend with paused databases");
            return;
        }

        call.Log(Name);
        host.Suspend(session);
        session.Canceled = host.Resume;
        try
        {
            await WaitAsync(call, host, session);
        }
        finally
        {
            session.Canceled = null;
        }
    }

    private async Task WaitAsync(ConsoleCall call, SessionHost host, ClientSession session)
    {
        var began = session.Reactor.Now;
        while (host.IsSuspended)
        {
            if ((await host.CollectAsync(other => other.IsQuiet)).TrueForAll(isQuiet => isQuiet))
            {
                call.Answer(Name);
                return;
            }

            var limit = host.Settings.SuspendTimeout;
            if (limit > TimeSpan.Zero && session.Reactor.Elapsed(began, session.Reactor.Now) >= limit)
                host.Stop(StopRequest.SuspendTimeout, other => !other.IsQuiet);
            var timer = session.Reactor.Schedule(s_look, session.Signal.Set);
            var isAlive = await session.PauseAsync();
            timer.Cancel();
            if (!isAlive)
                return;
        }

        call.Error("resumed before all buffers were flushed", SqlState.QueryCanceled);
    }
}
