using System.Runtime.CompilerServices;
using Dcp.Server.Pools;
using Dcp.Server.Telemetry;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Parks the server of a pinned client between two transactions, so that PAUSE and a shutdown need not wait for it. The
/// server stays open with its locks, and the client's next request waits like any other. On the session's reactor.
/// </summary>
internal static class PinnedPause
{
    /// <summary>
    /// A transaction that is still open may be waiting for the pinned client's lock. So a request is held only this
    /// long while the pause is incomplete.
    /// </summary>
    private static readonly TimeSpan s_maxHoldTime = TimeSpan.FromSeconds(1);

    /// <summary>The client is pinned in transaction or statement pooling, and is between two transactions.</summary>
    internal static bool IsIdlePinned(ClientSession session) =>
        IsBetweenTransactions(session) && session.StateTracker is { IsPinned: true };

    private static bool IsBetweenTransactions(ClientSession session) =>
        session.Activity is Activity.Idle or Activity.Queue
        && session.Lease
            is { IsIntercepting: false, Server: { Replies.IsInSync: true, DedicatedStartupParameters: null } }
        && session.ToServer.IsBetweenMessages;

    /// <summary>The error for a pinned client that must lose its server, so that no lock vanishes silently.</summary>
    internal static StopRequest CreateStopRequest(CloseReason reason) =>
        StopRequest
            .Fatal(SqlState.AdminShutdown, reason)
            .WithDetail("The session was pinned to a server connection. Its locks and temporary tables are gone.");

    /// <summary>Parks or releases the client's server. True if the client's next request has to wait.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal static bool TryHoldRequest(ClientSession session, ServerConnection server) =>
        session.StateTracker is { IsPinned: true } && TryHoldPinned(session, server);

    private static bool TryHoldPinned(ClientSession session, ServerConnection server)
    {
        if (!IsBetweenTransactions(session))
            return false;
        if (session.Host.ShutdownRequest is not null)
            return HoldForShutdown(session, server);
        if (server.Pool.Constraints.IsPaused)
            return HoldForPause(session, server);
        return (server.IsParked || server.HasMoved || server.CloseReason == CloseReason.Paused)
            && !TryResume(session, server);
    }

    /// <summary>Applies the beginning or the end of a pause to a client, whether or not it has sent anything.</summary>
    internal static void Update(ClientSession session)
    {
        if (session.Lease.Server is not { } server)
            return;
        var wasParked = server.IsParked;
        if (TryHoldRequest(session, server))
            return;
        server.SetParked(false);
        if (wasParked)
            session.Signal.Set();
        // Some messages, such as Flush, begin no query that would end the wait.
        else if (session is { Activity: Activity.Queue, HasNoInput: true } && IsIdlePinned(session))
            session.BeginActivity(Activity.Idle);
    }

    private static bool HoldForPause(ClientSession session, ServerConnection server)
    {
        if (session.Activity == Activity.Idle && !session.HasNoInput)
            session.BeginActivity(Activity.Queue);
        var isHeld =
            session.Activity == Activity.Idle
            || session.Reactor.Elapsed(session.ActivityStartedAt, session.Reactor.Now) < s_maxHoldTime
            || !server.Pool.Database.AllPools.Any(pool =>
                pool.Snapshot().Servers.Any(other => other != server && !other.IsParked)
            );
        server.SetParked(isHeld);
        return isHeld;
    }

    /// <summary>
    /// The client keeps its locks until the last transaction has ended, or until it sends a request other than a reset.
    /// </summary>
    private static bool HoldForShutdown(ClientSession session, ServerConnection server)
    {
        PlannedDisconnect.Check(session);
        server.SetParked(session.HasNoInput || session.IsStopped);
        return server.IsParked;
    }

    /// <summary>
    /// False if the server has become obsolete during the pause. After a switchover, the client must not continue on
    /// the old host.
    /// </summary>
    private static bool TryResume(ClientSession session, ServerConnection server)
    {
        if (server.Pool.CancelPause(server) is { Effect: MarkEffect.Obsolete } reason)
        {
            session.Stop(CreateStopRequest(reason));
            return false;
        }

        server.SetParked(false);
        return true;
    }
}
