using Dcp.Server.Config;
using Dcp.Server.Pools;
using Dcp.Server.Telemetry;
using Dcp.Wire;
using Dcp.Wire.Authentication;

namespace Dcp.Server.Session;

/// <summary>
/// Looks up a user that auth_file does not have: runs auth_query on a server of auth_user. It runs at each login,
/// because passwords change. The latest secret is also used to open the user's own servers.
/// </summary>
internal static class AuthQuery
{
    /// <summary>
    /// The secret of the client's user; null if the session has ended. The user is unknown, without a query, if no
    /// auth_user is configured or the client's database does not exist.
    /// </summary>
    internal static async Task<UserSecret?> RunAsync(ClientSession session)
    {
        var registry = session.Host.Registry;
        // Only looked up, not created, so that a client that has not logged in uses no memory.
        var entry = registry.Config.FindDatabase(session.DatabaseName);
        if (entry is null && session.DatabaseName != DcpConfig.ConsoleDatabase)
            return UserSecret.UnknownUser;
        if (session.Host.Settings.GetAuthUser(entry) is not { } authUser)
        {
            session.Host.Log.NoSuchUser(session.LogName, session.UserName);
            return UserSecret.UnknownUser;
        }

        if (FindAuthDatabase(session, entry) is not { } authDatabase)
            return null;
        // An administrator has to be able to log in, as only RESUME ends the pause.
        if (
            (authDatabase.IsPaused || session.Host.Pools.IsAllPaused)
            && session.Host.AdminReserve.FindSecret(session) is { } cachedSecret
        )
            return cachedSecret;
        var query = entry?.AuthQuery ?? registry.Settings.AuthQuery;
        var pool = session.Host.Pools.Join(authDatabase, authUser);
        var result = await QueryPoolAsync(session, pool, query);
        if (result is null || session.TryFinish())
            return null;
        if (result.UserName is null)
        {
            session.Host.Log.NoSuchUser(session.LogName, session.UserName);
            return UserSecret.UnknownUser;
        }

        if (result.Secret.Kind != SecretKind.NoPassword)
            session.Host.LastSecretWasScram = result.Secret.Kind == SecretKind.Scram;
        session.SetIdentity(session.Identity with { User = result.UserName, Password = result.Secret });
        return result.Secret;
    }

    /// <summary>
    /// Most users have SCRAM secrets. With auth_type = md5 the login method depends on the user's secret, so an unknown
    /// user gets the method that most users have.
    /// </summary>
    internal static bool IsScramExpected(ClientSession session)
    {
        var config = session.Host.Registry.Config;
        return session.Host.Settings.GetAuthUser(config.FindDatabase(session.DatabaseName)) is null
            ? config.Secrets.IsMostlyScram
            : session.Host.LastSecretWasScram;
    }

    /// <summary>
    /// Runs auth_query. Meanwhile the client counts as one of the pool's, so that the pool is not removed.
    /// </summary>
    private static async Task<AuthQueryResult?> QueryPoolAsync(ClientSession session, Pool pool, string query)
    {
        try
        {
            // The query changes nothing, so it can run again on another server if one is lost.
            for (var lostServerCount = 0; ; )
            {
                var (server, isDatabaseMissing) = await AcquireServerAsync(session, pool);
                // A client that has not logged in must not learn which databases exist. In a missing database, every
                // user is unknown.
                if (server is null)
                    return isDatabaseMissing ? new AuthQueryResult() : null;
                var canRetry = ++lostServerCount < Lease.MaxLostServers;
                var result = await QueryServerAsync(session, server, query, canRetry);
                if (result is not null || session.CloseReason is not null)
                    return result;
            }
        }
        finally
        {
            pool.OnClientLeft();
            session.Host.Pools.RemoveIfUnused(pool.Database);
        }
    }

    private static Database? FindAuthDatabase(ClientSession session, DatabaseConfig? entry)
    {
        var registry = session.Host.Registry;
        var name = entry?.AuthDbName ?? registry.Settings.AuthDbName ?? session.DatabaseName;
        var isReserved = name == DcpConfig.ConsoleDatabase;
        if (isReserved || registry.FindOrCreate(name) is not { } database)
        {
            var problem = isReserved
                ? $"cannot use the reserved \"{name}\" database as an auth_dbname"
                : $"authentication database \"{name}\" is not configured.";
            session.Host.Log.ClientProblem(session.LogName, problem);
            session.Fail(SqlState.ConfigurationFileError, ConfigErrorMessage);
            return null;
        }

        if (!database.IsDisabled)
            return database;
        session.Fail(SqlState.ObjectNotInPrerequisiteState, $"authentication database \"{name}\" is disabled");
        return null;
    }

    /// <summary>
    /// Takes a server for the query. Null if the database does not exist, or if the session has ended.
    /// </summary>
    private static async Task<(ServerConnection? Server, bool IsDatabaseMissing)> AcquireServerAsync(
        ClientSession session,
        Pool pool
    )
    {
        var waiter = session.Waiter;
        var server = pool.Rent(waiter);
        while (server is null)
        {
            if (!await session.WaitForEventAsync())
            {
                pool.AbandonWait(waiter);
                return default;
            }

            if (waiter.Failure is { } failure)
            {
                waiter.Failure = null;
                session.Host.Log.ClientProblem(session.LogName, $"cannot run auth_query: {failure.Message}");
                if (failure.SqlState == SqlState.InvalidCatalogName)
                    return (null, IsDatabaseMissing: true);
                // The client has not logged in yet, so the error says nothing about the database or its host.
                session.Fail(SqlState.CannotConnectNow, CloseReason.AuthUnavailable);
                return default;
            }

            server = waiter.Server;
            waiter.Server = null;
        }

        server.LinkForAuthQuery(session.Id);
        return (server, false);
    }

    /// <summary>
    /// Runs auth_query on this server, and gives it back. Null if there is no response. Then the session has ended,
    /// unless the server was lost and the query <paramref name="canRetry"/>.
    /// </summary>
    private static async Task<AuthQueryResult?> QueryServerAsync(
        ClientSession session,
        ServerConnection server,
        string query,
        bool canRetry
    )
    {
        // The previous client must not influence who may log in, for example by its search_path.
        var error =
            server.Overrides.Matches(server.ConnectQueryParameters) && server.Residue.Dirty == DirtyState.None
                ? null
                : await ServerReset.RunAsync(server);
        var queryResult = error is null
            ? await ServerQuery.QueryAsync(server, query, session.UserName, session.Host.Settings.ClientLoginTimeout)
            : new ServerQueryResult { Error = error };
        error = queryResult.Error;
        var result = AuthQueryResult.Parse(queryResult);
        server.Unlink();
        if (server.Connection!.IsAlive)
            session.Host.Pools.LoginFailureReporter.RecordAuthQuery(server.Pool, error?.Message ?? result.Problem);
        if (error is null && result.Problem is null && server.IsUsable)
        {
            server.Pool.Return(server);
            return result;
        }

        canRetry &= !server.Connection!.IsAlive;
        if (error is not null)
            session.Host.Log.ClientProblem(server.LogName, $"error in auth_query: {error.Severity} {error.Message}");
        server.Pool.Discard(
            server,
            error is not null ? CloseReason.AuthQueryFailed
                : result.Problem is { } problem ? CloseReason.FromMessage(problem)
                : CloseReason.NotInSync
        );
        if (!canRetry)
            session.Fail(SqlState.ConfigurationFileError, ConfigErrorMessage);
        return null;
    }

    private const string ConfigErrorMessage = "bouncer config error";
}
