using Dcp.Net;
using Dcp.Server.Pools;
using Dcp.Server.Telemetry;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Serves a replication client after its login. The client gets a server of its own, and every byte is passed on
/// unchanged, because a replication stream consists of neither transactions nor queries.
/// </summary>
internal static class ReplicationRelay
{
    private static ReadOnlySpan<byte> TerminateMessage => [(byte)FrontendCode.Terminate, 0, 0, 0, 4];

    internal static async Task RunAsync(ClientSession session)
    {
        if (await AcquireServerAsync(session) is not { } server)
            return;
        LinkServer(session, server);
        session.Counters.ServerAssignments++;
        session.Counters.ClientLogins++;
        WelcomeStage.WriteWelcome(session, server.LoginParameters, server.Parameters, processId: server.ProcessId);
        session.Connection.Flush();
        await RelayAsync(session, server);
    }

    /// <summary>
    /// Continues a session that began in another process. It is unknown which replies its server owes, so all bytes are
    /// passed on unchanged.
    /// </summary>
    internal static async Task ResumeAsync(ClientSession session, ServerConnection server)
    {
        try
        {
            LinkServer(session, server);
            await RelayAsync(session, server);
        }
        catch (Exception exception)
        {
            session.FailOnInternalError(exception);
        }

        session.End();
    }

    private static void LinkServer(ClientSession session, ServerConnection server)
    {
        session.BecomeActive(server);
        session.BeginActivity(Activity.None);
    }

    private static async Task<ServerConnection?> AcquireServerAsync(ClientSession session)
    {
        var waiter = session.Waiter;
        waiter.DedicatedStartupParameters = session.Identity.StartupParameters;
        session.BecomeWaiting();
        session.Pool!.RentDedicated(waiter);
        while (waiter.Server is null)
        {
            if (waiter.Failure is { } failure)
            {
                waiter.Failure = null;
                session.Fail(failure.SqlState, failure.Reason, failure.Detail);
                return null;
            }

            if (!await session.WaitForEventAsync())
                return null;
        }

        waiter.IsInLogin = false;
        var server = waiter.Server;
        waiter.Server = null;
        return server;
    }

    private static async Task RelayAsync(ClientSession session, ServerConnection server)
    {
        var client = session.Connection;
        var serverConnection = server.Connection!;
        var sentTerminate = false;
        while (true)
        {
            // The server may close the connection before the client does.
            sentTerminate |= client.Input.EndsWith(TerminateMessage);
            session.Counters.BytesReceived += ForwardInput(client, serverConnection);
            session.Counters.BytesSent += ForwardInput(serverConnection, client, session.ToClient);
            if (session.TryFinish())
                return;
            if (!serverConnection.IsAlive && serverConnection.Input.IsEmpty)
            {
                session.Finish(sentTerminate ? CloseReason.ClientCloseRequest : CloseReason.ServerLost);
                return;
            }

            await session.Signal.WaitAsync();
        }
    }

    /// <summary>
    /// Passes on the input, and returns the number of bytes. None are passed on while the other side is slow.
    /// </summary>
    /// <param name="boundaryTracker">Tracks the server's message boundaries, so that an error can only be inserted
    /// between two of them.</param>
    private static int ForwardInput(Connection from, Connection to, ResponseRelay? boundaryTracker = null)
    {
        var count = to.IsCongested ? 0 : from.Input.Length;
        if (count == 0)
            return 0;
        boundaryTracker?.TrackBoundaries(from.Input);
        to.Write(from.Input);
        from.Consume(count);
        to.Flush();
        return count;
    }
}
