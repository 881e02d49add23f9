using Dcp.Server.Config;
using Dcp.Server.Config.Hba;
using Dcp.Server.Pools;
using Dcp.Wire;
using Dcp.Wire.Authentication;

namespace Dcp.Server.Session;

/// <summary>
/// The stage in which a client proves its identity. A user that does not exist is asked for a password like any other,
/// and gets the same error as for a wrong password. Only clients that have passed learn that a database does not exist.
/// </summary>
internal static class Authenticate
{
    /// <summary>
    /// Runs the stage. True if the client now has a pool or the console; false if the session has ended.
    /// </summary>
    internal static async Task<bool> RunAsync(ClientSession session)
    {
        var host = session.Host;
        host.Log.ClientLogin(
            session.LogName,
            session.DatabaseName,
            session.UserName,
            session.Identity.Tls is { Length: > 0 } tls ? tls : "no",
            session.Identity.Replication.Parameter
        );
        var console = session.DatabaseName == DcpConfig.ConsoleDatabase;
        var isFull = host.Clients > host.Settings.MaxClientConn;
        if (isFull && !(console && Access.IsAdmin(session)))
            return session.Fail(SqlState.TooManyConnections, "no more connections allowed (max_client_conn)");
        var known = (console && Access.IsOwnProcess(session)) || host.Settings.AuthType == AuthType.Any;
        if (!known && !await (isFull ? ProveAtTheDoorAsync(session) : ProveAsync(session)))
            return false;
        if (!console)
            return Enter(session);
        if (Access.IsAdmin(session) || Access.IsStats(session))
        {
            host.Administrators.Learn(session);
            session.Identity = session.Identity with { IsConsole = true };
            return Access.EnterConsole(session);
        }

        return session.Fail(SqlState.InvalidAuthorization, "not allowed");
    }

    /// <summary>Authenticates a client that logs in as an administrator while all places are taken.</summary>
    private static async Task<bool> ProveAtTheDoorAsync(ClientSession session)
    {
        session.Host.Administrators.Enter(session);
        try
        {
            return await ProveAsync(session);
        }
        finally
        {
            session.Host.Administrators.Leave(session);
        }
    }

    /// <summary>Authenticates the client. False if it has failed and the session has ended.</summary>
    private static async Task<bool> ProveAsync(ClientSession session)
    {
        if (LoginRule.Of(session) is not { } rule)
            return session.Fail(SqlState.InvalidAuthorization, "no authentication method is found");
        switch (rule.Method)
        {
            case HbaMethod.Reject:
                return session.Fail(SqlState.InvalidAuthorization, "login rejected");
            case HbaMethod.Ldap or HbaMethod.Pam:
                return await OutsideLogin.RunAsync(session, rule);
            case HbaMethod.Gss:
                return await KerberosLogin.RunAsync(session, rule);
        }

        if (await SecretAsync(session) is not { } secret)
            return false;
        return rule.Method switch
        {
            HbaMethod.Cert => NameLogin.ByCertificate(session, secret, rule.Map),
            HbaMethod.Peer => await NameLogin.ByPeerAsync(session, secret, rule),
            _ => await PasswordLogin.RunAsync(session, rule.Method, secret),
        };
    }

    /// <summary>The secret of the client's user; null if the session has ended.</summary>
    private static async ValueTask<UserSecret?> SecretAsync(ClientSession session) =>
        session.Host.Catalog.Config.Secrets.Find(session.UserName) is { } secret
            ? PoolCredentials.Secret(secret)
            : await AskSecret.RunAsync(session);

    /// <summary>
    /// Finds the client's pool. False if the client may not use the database, and has received the reason.
    /// </summary>
    private static bool Enter(ClientSession session)
    {
        var catalog = session.Host.Catalog;
        if (session.Identity.IsElsewhere)
            return session.Fail(
                SqlState.InvalidCatalogName,
                $"no such database at this address: {session.DatabaseName}"
            );
        if (catalog.Find(session.DatabaseName) is not { } database)
            return session.Fail(SqlState.InvalidCatalogName, $"no such database: {session.DatabaseName}");
        if (database.IsDisabled)
            return session.Fail(SqlState.ObjectNotInPrerequisiteState, $"database \"{database.Name}\" is disabled");
        var entry = database.Config;
        if (entry.User is null && catalog.Settings.AuthType == AuthType.Any)
            return session.Fail(
                SqlState.InvalidAuthorization,
                $"auth_type=any requires a forced user, but database \"{database.Name}\" has none"
            );
        if (!SignedIdentity.Check(session, entry))
            return false;
        var limits = catalog.Config.SettingsOf(entry, session.UserName);
        if (!ClientPlace.Take(session, database.Clients, limits, exempt: false))
            return false;
        var isOther = session.Identity.Password is { } password && database.Learn(session.UserName, password);
        JoinPool.Run(session, database);
        // This may be a new user of the same name, who must not get the old user's servers.
        if (isOther && entry.User is null)
            session.Pool!.CloseAll("the user's password has changed");
        return true;
    }
}
