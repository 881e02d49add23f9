using System.Net;
using Dcp.Net;
using Dcp.Server.Metrics;
using Dcp.Wire;

namespace Dcp.Server.Pools;

/// <summary>
/// The steps before a client gets a server: the login of a new one, or the check query for one that was idle for a long
/// time.
/// </summary>
internal static class ServerStart
{
    /// <summary>
    /// Limit of attempts to get a place for a connection that listens. Before each, another server is closed.
    /// </summary>
    private const int PlaceAttempts = 20;

    private static readonly TimeSpan s_placePause = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan s_longestAway = TimeSpan.FromSeconds(1);

    /// <summary>Begins the login. Any thread.</summary>
    /// <param name="owner">The only client of this server, or null.</param>
    internal static void Open(ServerConnection server, Waiter? owner) =>
        Run(server, () => owner is null ? OpenAsync(server) : OpenAsync(server, owner));

    /// <summary>Starts the check query (server_check_query). Any thread.</summary>
    internal static void Check(ServerConnection server) => Run(server, () => CheckAsync(server));

    /// <summary>
    /// Opens a connection for listening at this address. Null if that fails or the limits do not allow it; the log has
    /// the reason. On <paramref name="reactor"/>.
    /// </summary>
    internal static async Task<ServerConnection?> OpenListeningAsync(
        Pool pool,
        EndPoint at,
        string encoding,
        Reactor reactor
    )
    {
        Signal signal = new(reactor);
        Waiter waiter = new(signal)
        {
            ListensAt = at,
            // This name tells the database's operator the purpose of the connection.
            Startup = [new("client_encoding", encoding), new("application_name", "dcp listens")],
        };
        var pause = pool.Settings.ServerConnectRate is > 0 and var rate
            ? TimeSpan.FromSeconds(1) / rate
            : TimeSpan.Zero;
        pool.RentOwn(waiter);
        for (var attempt = 0; waiter is { Server: null, Failure: null }; attempt++)
        {
            if (attempt >= PlaceAttempts && pool.Withdraw(waiter))
                return null;

            using Deadline deadline = new(signal, waiter.Assigned ? null : pause + s_placePause);
            await signal.WaitAsync();
            if (deadline.IsOver)
                pool.GrowForWaiters();
        }

        return waiter.Server;
    }

    private static void Run(ServerConnection server, Func<Task> work)
    {
        if (server.Reactor.IsCurrent)
            _ = server.Pool.Set.Log.WatchAsync(work(), server.LogName);
        else
            server.Reactor.Post(() => Run(server, work));
    }

    private static async Task OpenAsync(ServerConnection server)
    {
        var pool = server.Pool;
        if (await LogInAsync(server) is { } failure)
        {
            Fail(server, failure);
            return;
        }

        if (!server.IsUsable)
        {
            LoseNew(server);
            return;
        }

        pool.CountersByReactor[server.Reactor.Index]
            .Latencies.Record(LatencyKind.ServerLogin, server.ConnectedAt - server.StartedAt);
        pool.Return(server);
        pool.Grow();
    }

    private static async Task OpenAsync(ServerConnection server, Waiter owner)
    {
        var failure = await LogInAsync(server);
        owner.Assigned = false;
        if (failure is not null)
        {
            // The reason is already in the log.
            var error =
                failure.Refused && !server.IsListening
                    ? failure.Error with
                    {
                        Message = "login failed",
                        Detail = failure.Error.Message,
                    }
                    : failure.Told;
            server.Pool.Discard(server, failure.Refused ? error.Message : failure.Error.Message);
            owner.Failure = error;
        }
        else if (owner.Abandoned)
        {
            server.Pool.Discard(server, PoolReason.ClientLeft);
            return;
        }
        else
        {
            owner.Server = server;
        }

        owner.Signal.Set();
    }

    private static async Task<LoginFailed?> LogInAsync(ServerConnection server)
    {
        LoginFailed? failure;
        try
        {
            failure = await ServerLogin.RunAsync(server, server.Pool.Settings.ConnectTimeout);
        }
        catch (Exception exception)
        {
            // An error in dcp. The caller closes the server, and its place in the pool is free again.
            server.Pool.Set.Log.InternalError(exception, server.LogName);
            failure = new LoginFailed(new PoolError(SqlState.InternalError, "internal error"), Refused: false);
        }

        if (failure is null)
            server.Pool.LoggedIn(server);
        server.Pool.Set.FailedLogins.OfServer(server.Pool, failure);
        return WithOutage(server, failure);
    }

    /// <summary>
    /// Notes whether the database can be reached. If it is given up, new clients get an error instead of waiting.
    /// </summary>
    private static LoginFailed? WithOutage(ServerConnection server, LoginFailed? failure)
    {
        var (pools, database) = (server.Pool.Set, server.Pool.Database);
        if (server.Pool.IsGone)
            return failure;
        if (failure?.Outage is { } hosts)
            return failure with
            {
                Told = database.Outage.Seen(pools, database, hosts),
                Away = !database.Outage.IsGivenUp(pools),
            };
        if (failure is null or { HasAnswer: true })
            database.Outage.Over(pools, database);
        return failure;
    }

    /// <summary>
    /// Handles the loss of a server before its client has it. Others would probably follow it at once, so there is a
    /// pause first, as after a failed login.
    /// </summary>
    internal static void LoseNew(ServerConnection server) =>
        Fail(
            server,
            new LoginFailed(new PoolError(SqlState.ConnectionFailure, PoolReason.Gone), Refused: false, Away: true)
        );

    /// <summary>Handles a failed login of a server for waiting clients.</summary>
    private static void Fail(ServerConnection server, LoginFailed failure)
    {
        var pool = server.Pool;
        var longest = LongestPause(pool, failure);
        var now = server.Reactor.Clock.GetTimestamp();
        var decision = pool.UnderLock(state => state.LoginFailed(failure, longest, now));
        pool.Discard(server, failure.Error.Message);
        // Waiting does not help after a refusal by the server itself.
        if (decision.Step == PoolStep.Fail)
            pool.FailWaiters(failure.Told, onlyInLogin: !failure.Refused);
        server.Reactor.Schedule(decision.Pause, pool.Grow);
    }

    /// <summary>
    /// The longest pause before the next attempt. An unreachable host may be back at any moment, and one of several may
    /// be promoted, so clients must not wait long until that is noticed.
    /// </summary>
    private static TimeSpan LongestPause(Pool pool, LoginFailed failure)
    {
        var longest = pool.Settings.ServerLoginRetry;
        var mayBeBack = failure.Outage is not null || pool.Set.TargetsOf(pool.Database).Members.Count > 1;
        return mayBeBack && longest > s_longestAway ? s_longestAway : longest;
    }

    /// <summary>
    /// Time limit for the check query. A host that is down may be frozen, so its servers get only as much time as its
    /// checks.
    /// </summary>
    private static TimeSpan LimitOf(ServerConnection server)
    {
        var limit = server.Pool.Settings.ConnectTimeout;
        return server.Member is { IsHealthy: false, Entry.Check.Limit: var check } && check < limit ? check : limit;
    }

    private static async Task CheckAsync(ServerConnection server)
    {
        var settings = server.Pool.Settings;
        // Messages that the server sent while idle are read first, because one may be its goodbye.
        var problem = server.Connection!.IsAlive ? UnaskedMessages.Read(server) : ServerConnection.Crashed;
        if (problem is null && settings.CheckQuery is { } query)
        {
            var error = await ServerQuery.RunAsync(server, query, LimitOf(server));
            problem = error?.Message ?? (server.IsUsable ? null : "not in sync");
        }

        if (problem is null)
            server.Pool.Return(server);
        else
            server.Pool.Discard(server, $"check query failed: {problem}");
    }
}
