using Dcp.Server.Pools;

namespace Dcp.Server.Session;

/// <summary>Takes a client through the stages of its life, each of which has a file of its own.</summary>
internal static class SessionStages
{
    /// <summary>Runs a session from startup to the end.</summary>
    /// <param name="resolveEntry">Maps a database name to its entry, on a listen address dedicated to certain entries;
    /// null on other addresses.</param>
    internal static async Task RunAsync(ClientSession session, Func<string, string?>? resolveEntry)
    {
        session.Connection.Owner = session.Signal;
        session.BeginActivity(Activity.Login);
        var isLoggedIn = false;
        try
        {
            if (
                await StartupStage.RunAsync(session, resolveEntry) == StepOutcome.Done
                && await AuthenticationStage.RunAsync(session) == StepOutcome.Done
            )
            {
                if (session.IsConsole)
                    await session.Host.Console.RunAsync(session);
                else if (session.Identity.Replication.IsEnabled)
                    await ReplicationRelay.RunAsync(session);
                else
                    isLoggedIn = await WelcomeStage.RunAsync(session) == StepOutcome.Done;
            }
        }
        catch (Exception exception)
        {
            session.FailOnInternalError(exception);
        }

        if (isLoggedIn && session.Host.Log.IsVerbose)
            session.Host.Log.ClientLoggedIn(
                session.LogName,
                (long)session.Reactor.Elapsed(session.ConnectedAt, session.Reactor.Now).TotalMilliseconds
            );
        if (isLoggedIn)
            ClientLoop.Start(session);
        else
            session.End();
    }

    /// <summary>Continues a session that began in another process.</summary>
    /// <param name="needsParameters">The client's parameters are not known yet, unless it has a server.</param>
    internal static void Resume(ClientSession session, ServerConnection? server, bool needsParameters)
    {
        session.Connection.Owner = session.Signal;
        if (server is { DedicatedStartupParameters: not null })
        {
            _ = ReplicationRelay.ResumeAsync(session, server);
            return;
        }

        if (server is not null)
            ClientLoop.AttachServer(session, server);
        if (needsParameters && server is null)
            _ = WelcomeStage.ResumeAsync(session);
        else
            ClientLoop.Start(session);
    }
}
