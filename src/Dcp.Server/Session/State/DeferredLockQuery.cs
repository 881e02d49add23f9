using Dcp.Server.Config;
using Dcp.Server.Pools;
using Dcp.Server.Sql;

namespace Dcp.Server.Session;

/// <summary>
/// Puts off the query for a client's advisory locks while it is expensive. Only pg_locks shows them, and reading it
/// takes as long as there are locks in the whole database, such as those of pg_dump. Meanwhile the client is pinned as
/// if it held a lock, so it cannot lose one. The query runs as soon as the server is wanted. On the client's reactor.
/// </summary>
internal sealed class DeferredLockQuery
{
    /// <summary>With fewer locks, the query takes less than a millisecond.</summary>
    private const int MinLockCount = 2000;

    /// <summary>The query is put off for about a hundred times its duration.</summary>
    private static readonly TimeSpan s_delayPerLock = TimeSpan.FromMicroseconds(50);
    private static readonly TimeSpan s_maxDelay = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(10);

    private readonly ClientSession _session;
    private readonly ServerConnection _server;
    private readonly long _dueAt;
    private readonly Action _poll;
    private bool _isDue;

    private DeferredLockQuery(ClientSession session, ServerConnection server)
    {
        (_session, _server, _poll) = (session, server, Poll);
        var delay = s_delayPerLock * server.Pool.SettingsProbeCache.LockCount;
        _dueAt = session.Reactor.Now + session.Reactor.ToClockTicks(delay < s_maxDelay ? delay : s_maxDelay);
        session.Reactor.Schedule(s_pollInterval, _poll);
    }

    /// <summary>The next probe should not ask for locks.</summary>
    internal static bool IsWorthwhile(ClientSession session, ServerConnection server) =>
        server.Pool.SettingsProbeCache.LockCount >= MinLockCount
        && session.StateTracker is { Mode: SessionStateMode.Follow, DeferredLockQuery: not { _isDue: true } }
        && !IsServerWanted(session, server);

    /// <summary>Records that a probe has left out the locks.</summary>
    internal static void Start(ClientSession session, ServerConnection server)
    {
        if (session.StateTracker!.DeferredLockQuery?._server != server)
            session.StateTracker.DeferredLockQuery = new(session, server);
    }

    private static bool IsServerWanted(ClientSession session, ServerConnection server) =>
        server.Pool.HasWaiters
        || server.CloseReason is not null
        || server.Pool.Constraints.IsPaused
        || session.Host is not { ShutdownRequest: null, TakeoverSender: null };

    private void Poll()
    {
        var tracker = _session.StateTracker!;
        if (tracker.DeferredLockQuery != this)
            return;

        if (_session.Lease.Server != _server || tracker.IsPinnedPermanently)
        {
            tracker.DeferredLockQuery = null;
            return;
        }

        _isDue |= _session.Reactor.Now >= _dueAt || IsServerWanted(_session, _server);
        if (_isDue)
        {
            // A capture that is under way forgets this, so it is repeated until the query has run.
            tracker.Record(StateEffects.ReleasesState);
            _session.Signal.Set();
        }

        _session.Reactor.Schedule(s_pollInterval, _poll);
    }
}
