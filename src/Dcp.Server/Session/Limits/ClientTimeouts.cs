using Dcp.Server.Config;
using Dcp.Server.Pools;

namespace Dcp.Server.Session;

/// <summary>The activities of a client that may have a time limit.</summary>
internal enum Activity : byte
{
    /// <summary>Nothing that is limited.</summary>
    None,

    /// <summary>The login, up to the first ReadyForQuery.</summary>
    Login,

    /// <summary>A wait for a server. During the login, client_login_timeout applies too.</summary>
    Queue,

    /// <summary>A query that the server has not answered.</summary>
    Query,

    /// <summary>A pause within a transaction.</summary>
    InTransaction,

    /// <summary>A pause between transactions, with or without a server.</summary>
    Idle,
}

/// <summary>
/// The time limits of clients. Settings are read at each heartbeat, so a changed timeout also applies to running
/// activities, measured from their start.
/// </summary>
internal static class ClientTimeouts
{
    /// <summary>The reason to end the session, because its activity takes too long; null if it does not.</summary>
    internal static StopRequest? GetStopRequestIfExpired(ClientSession session, long now)
    {
        var globalSettings = session.Host.Settings;
        var settings = session.Settings ?? globalSettings;
        var activityStartedAt = session.ActivityStartedAt;
        switch (session.Activity)
        {
            case Activity.Login:
                return HasExpired(globalSettings.ClientLoginTimeout, session.ConnectedAt)
                    ? StopRequest.LoginTimeout
                    : null;
            case Activity.Queue when session.Waiter.Pipeline is null:
                if (session.Waiter.IsInLogin && HasExpired(globalSettings.ClientLoginTimeout, session.ConnectedAt))
                    return StopRequest.LoginTimeout;
                if (session.Waiter.IsInLogin && GetErrorForPsql(session) is { } error)
                    return StopRequest.FromError(error);
                var (timeout, stopRequest) = GetQueueTimeout(settings);
                return HasExpired(timeout, activityStartedAt) ? stopRequest : null;
            case Activity.Query:
                return HasExpired(settings.QueryTimeout, activityStartedAt) ? StopRequest.QueryTimeout : null;
            case Activity.InTransaction:
                return HasExpired(settings.IdleTransactionTimeout, activityStartedAt)
                    ? StopRequest.IdleTransactionTimeout
                    : null;
            case Activity.Idle:
                if (
                    HasExpired(settings.ClientIdleTimeout, activityStartedAt)
                    && (settings.ClientIdleTimeoutAlways || session is { Lease.Server: null, Channels.IsEmpty: true })
                )
                    return StopRequest.IdleTimeout;
                var isPinned = session is { State: ClientState.Active, StateTracker.IsPinned: true };
                return isPinned && HasExpired(globalSettings.PinnedIdleTimeout, activityStartedAt)
                    ? StopRequest.PinnedIdleTimeout
                    : null;
            default:
                return null;
        }

        bool HasExpired(TimeSpan timeout, long startedAt) =>
            timeout > TimeSpan.Zero && session.Reactor.Elapsed(startedAt, now) >= timeout;
    }

    /// <summary>query_wait_timeout, or query_timeout if that is shorter.</summary>
    internal static (TimeSpan Timeout, StopRequest Stop) GetQueueTimeout(PoolerSettings settings) =>
        settings.QueryTimeout > TimeSpan.Zero
        && (settings.QueryWaitTimeout == TimeSpan.Zero || settings.QueryTimeout < settings.QueryWaitTimeout)
            ? (settings.QueryTimeout, StopRequest.QueryTimeoutInQueue)
            : (settings.QueryWaitTimeout, StopRequest.QueryWaitTimeout);

    /// <summary>
    /// Applications wait for a database that has not let dcp in yet, because it may be starting or full for a moment.
    /// psql gets the reason instead, because administrators use it to test a new configuration.
    /// </summary>
    private static PoolError? GetErrorForPsql(ClientSession session)
    {
        if (
            session.Pool is not { Settings.ServerFastLogin: true } pool
            || !session.Identity.StartupParameters.Contains(new("application_name", "psql"))
        )
            return null;
        if (pool.Database.Outage.HostErrorsIfNeverReached is { } hostErrors)
            return Outage.CreateError(pool.Database.Name, hostErrors);
        return pool is { LoginParameters.Count: 0, LoginFailure: { IsTransient: true } failure } ? failure : null;
    }
}
