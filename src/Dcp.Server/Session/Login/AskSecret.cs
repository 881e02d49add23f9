using Dcp.Server.Config;
using Dcp.Server.Pools;
using Dcp.Wire;
using Dcp.Wire.Authentication;

namespace Dcp.Server.Session;

/// <summary>
/// Looks up a user that auth_file does not have: runs auth_query on a server of auth_user. It runs at each login,
/// because passwords change. The latest secret is also used to open the user's own servers.
/// </summary>
internal static class AskSecret
{
    /// <summary>
    /// The secret of the client's user; null if the session has ended. The user is unknown, without a query, if no
    /// auth_user is configured or the client's database does not exist.
    /// </summary>
    internal static async Task<UserSecret?> RunAsync(ClientSession session)
    {
        var catalog = session.Host.Catalog;
        // Only looked up, not created, so that a client that has not logged in uses no memory.
        var entry = catalog.Config.FindDatabase(session.DatabaseName);
        if (entry is null && session.DatabaseName != DcpConfig.ConsoleDatabase)
            return UserSecret.UnknownUser;
        if (UserFor(session, entry) is not { } authUser)
        {
            session.Host.Log.NoSuchUser(session.LogName, session.UserName);
            return UserSecret.UnknownUser;
        }

        if (FindWhereToAsk(session, entry) is not { } where)
            return null;
        // An administrator has to be able to log in, as only RESUME ends the pause.
        if ((where.IsPaused || session.Host.Pools.AllPaused) && session.Host.Administrators.Find(session) is { } known)
            return known;
        var query = entry?.AuthQuery ?? catalog.Settings.AuthQuery;
        var answer = await AnswerAsync(session, session.Host.Pools.Join(where, catalog.Account(authUser)), query);
        if (answer is null || session.IsOver())
            return null;
        if (answer.Name is null)
        {
            session.Host.Log.NoSuchUser(session.LogName, session.UserName);
            return UserSecret.UnknownUser;
        }

        if (answer.Secret.Kind != SecretKind.NoPassword)
            session.Host.IsToldScram = answer.Secret.Kind == SecretKind.Scram;
        session.Identity = session.Identity with { User = answer.Name, Password = answer.Secret };
        return answer.Secret;
    }

    /// <summary>
    /// Most users have SCRAM secrets. With auth_type = md5 the login method depends on the user's secret, so an unknown
    /// user is asked for the same as most others.
    /// </summary>
    internal static bool IsScramUsual(ClientSession session)
    {
        var config = session.Host.Catalog.Config;
        return UserFor(session, config.FindDatabase(session.DatabaseName)) is null
            ? config.Secrets.IsMostlyScram
            : session.Host.IsToldScram;
    }

    /// <summary>The user that runs auth_query; null if there is none.</summary>
    private static string? UserFor(ClientSession session, DatabaseConfig? entry) =>
        (entry?.AuthUser ?? session.Host.Settings.AuthUser) is { Length: > 0 } user ? user : null;

    /// <summary>
    /// Runs auth_query. Meanwhile the client counts as one of the pool's, so that the pool is not removed.
    /// </summary>
    private static async Task<SecretAnswer?> AnswerAsync(ClientSession session, Pool pool, string query)
    {
        try
        {
            // The query changes nothing, so it can run again on another server if one is lost.
            for (var lost = 0; ; )
            {
                var (server, isNowhere) = await RentAsync(session, pool);
                // A client that has not logged in must not learn which databases exist. In a missing database, every
                // user is unknown.
                if (server is null)
                    return isNowhere ? new SecretAnswer() : null;
                if (await AskAsync(session, server, query, mayGoOn: ++lost < Lease.MostLost) is { } answer)
                    return answer;
                if (session.CloseReason is not null)
                    return null;
            }
        }
        finally
        {
            pool.ClientLeft();
            session.Host.Pools.ForgetVain(pool.Database);
        }
    }

    private static Database? FindWhereToAsk(ClientSession session, DatabaseConfig? entry)
    {
        var catalog = session.Host.Catalog;
        var name = entry?.AuthDbName ?? catalog.Settings.AuthDbName ?? session.DatabaseName;
        if (name == DcpConfig.ConsoleDatabase)
        {
            session.Host.Log.ClientProblem(
                session.LogName,
                $"cannot use the reserved \"{name}\" database as an auth_dbname"
            );
            session.Fail(SqlState.ConfigurationFileError, ConfigError);
            return null;
        }

        if (catalog.Find(name) is not { } found)
        {
            session.Host.Log.ClientProblem(session.LogName, $"authentication database \"{name}\" is not configured.");
            session.Fail(SqlState.ConfigurationFileError, ConfigError);
            return null;
        }

        if (!found.IsDisabled)
            return found;
        session.Fail(SqlState.ObjectNotInPrerequisiteState, $"authentication database \"{name}\" is disabled");
        return null;
    }

    /// <summary>
    /// Takes a server for the query. Null if the database does not exist, or if the session has ended.
    /// </summary>
    private static async Task<(ServerConnection? Server, bool IsNowhere)> RentAsync(ClientSession session, Pool pool)
    {
        var waiter = session.Waiter;
        var server = pool.Rent(waiter);
        while (server is null)
        {
            if (!await session.PauseAsync())
            {
                pool.Abandon(waiter);
                return default;
            }

            if (waiter.Failure is { } failure)
            {
                waiter.Failure = null;
                session.Host.Log.ClientProblem(session.LogName, $"cannot run auth_query: {failure.Message}");
                if (failure.SqlState == SqlState.InvalidCatalogName)
                    return (null, IsNowhere: true);
                // The client has not logged in yet, so the error says nothing about the database or its host.
                session.Fail(SqlState.CannotConnectNow, "authentication is temporarily unavailable");
                return default;
            }

            server = waiter.Server;
            waiter.Server = null;
        }

        server.LinkedTo = session.Id;
        server.HasServed = true;
        return (server, false);
    }

    /// <summary>
    /// Runs auth_query on this server, and gives it back. Null if there is no answer. Then the session has ended,
    /// unless the server was lost and the query <paramref name="mayGoOn"/>.
    /// </summary>
    private static async Task<SecretAnswer?> AskAsync(
        ClientSession session,
        ServerConnection server,
        string query,
        bool mayGoOn
    )
    {
        // The previous client must not influence who may log in, for example by its search_path.
        var error =
            server.Overrides.Matches(server.Own) && server.Dirt == Dirt.None ? null : await Cleaning.RunAsync(server);
        var reply = error is null
            ? await ServerQuery.AskAsync(server, query, session.UserName, session.Host.Settings.ClientLoginTimeout)
            : new ServerAnswer { Error = error };
        error = reply.Error;
        var answer = SecretAnswer.Of(reply);
        server.LinkedTo = 0;
        if (server.Connection!.IsAlive)
            session.Host.Pools.FailedLogins.OfQuery(server.Pool, error?.Message ?? answer.Problem);
        if (error is null && answer.Problem is null && server.IsUsable)
        {
            server.Pool.Return(server);
            return answer;
        }

        mayGoOn &= !server.Connection!.IsAlive;
        if (error is not null)
            session.Host.Log.ClientProblem(server.LogName, $"error in auth_query: {error.Severity} {error.Message}");
        server.Pool.Discard(
            server,
            error is not null ? "error response from auth_query" : answer.Problem ?? "server not in sync"
        );
        if (!mayGoOn)
            session.Fail(SqlState.ConfigurationFileError, ConfigError);
        return null;
    }

    private const string ConfigError = "bouncer config error";
}
