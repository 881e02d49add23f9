using Dcp.Server.Config;
using Dcp.Server.Config.Hba;
using Dcp.Server.Pools;
using Dcp.Server.Telemetry;
using Dcp.Wire;
using Dcp.Wire.Authentication;

namespace Dcp.Server.Session;

/// <summary>
/// The stage in which a client proves its identity. A user that does not exist is asked for a password like any other,
/// and gets the same error as for a wrong password. Only authenticated clients learn that a database does not exist.
/// </summary>
internal static class AuthenticationStage
{
    /// <summary>Gives the client a pool or the console, or ends its session.</summary>
    internal static async Task<StepOutcome> RunAsync(ClientSession session)
    {
        var host = session.Host;
        LogAttempt(session);
        var isConsole = session.DatabaseName == DcpConfig.ConsoleDatabase;
        var isFull = host.ClientCount > host.Settings.MaxClientConn;
        if (isFull && !(isConsole && ConsoleAccess.IsAdmin(session)))
            return session.Fail(SqlState.TooManyConnections, "no more connections allowed (max_client_conn)");
        if (!isConsole && MemoryLimit.Admit(session) != StepOutcome.Done)
            return StepOutcome.SessionEnded;
        var isAuthenticated =
            (isConsole && ConsoleAccess.IsProcessOwner(session)) || host.Settings.AuthType == AuthType.Any;
        if (
            !isAuthenticated
            && await (isFull ? AuthenticateReservedAsync(session) : AuthenticateAsync(session)) != StepOutcome.Done
        )
            return StepOutcome.SessionEnded;
        if (!isConsole)
            return JoinPool(session);
        if (ConsoleAccess.IsAdmin(session) || ConsoleAccess.IsStatsUser(session))
        {
            host.AdminReserve.CacheSecret(session);
            session.SetIdentity(session.Identity with { IsConsole = true });
            return ConsoleAccess.AcquireSlot(session);
        }

        return session.Fail(SqlState.InvalidAuthorization, "not allowed");
    }

    private static void LogAttempt(ClientSession session)
    {
        // Later log lines need the address too, and the kernel forgets it if the connection is reset.
        _ = session.Connection.RemoteEndPoint;
        if (session.Host.Settings.LogConnections || session.Host.Log.IsVerbose)
            session.Host.Log.ClientLogin(
                session.LogName,
                session.DatabaseName,
                session.UserName,
                session.Identity.TlsDescription is { Length: > 0 } tls ? tls : "no",
                session.Identity.Replication.ParameterValue,
                ClusterMonitorLogin.Matches(session)
            );
    }

    /// <summary>Authenticates a client that logs in as an administrator while all slots are taken.</summary>
    private static async Task<StepOutcome> AuthenticateReservedAsync(ClientSession session)
    {
        session.Host.AdminReserve.BeginLogin(session);
        try
        {
            return await AuthenticateAsync(session);
        }
        finally
        {
            session.Host.AdminReserve.EndLogin(session);
        }
    }

    private static async Task<StepOutcome> AuthenticateAsync(ClientSession session)
    {
        if (LoginRule.Find(session) is not { } rule)
            return session.Fail(SqlState.InvalidAuthorization, "no authentication method is found");
        switch (rule.Method)
        {
            case HbaMethod.Reject:
                return session.Fail(SqlState.InvalidAuthorization, "login rejected");
            case HbaMethod.Ldap or HbaMethod.Pam:
                return await ExternalLogin.RunAsync(session, rule);
            case HbaMethod.Gss:
                return await KerberosLogin.RunAsync(session, rule);
            // The console has no database that could check a password.
            case HbaMethod.Passthrough when session.DatabaseName == DcpConfig.ConsoleDatabase:
                rule = rule with { Method = HbaMethod.ScramSha256 };
                break;
            case HbaMethod.Passthrough:
                return await PassthroughLogin.RunAsync(session);
        }

        if (await GetSecretAsync(session) is not { } secret)
            return StepOutcome.SessionEnded;
        return rule.Method switch
        {
            HbaMethod.Cert => CertOrPeerLogin.CheckCertificate(session, secret, rule.Map),
            HbaMethod.Peer => await CertOrPeerLogin.CheckPeerAsync(session, secret, rule),
            _ => await PasswordLogin.RunAsync(session, rule.Method, secret),
        };
    }

    /// <summary>The secret of the client's user; null if the session has ended.</summary>
    private static async ValueTask<UserSecret?> GetSecretAsync(ClientSession session) =>
        session.Host.Registry.Config.Secrets.Find(session.UserName) ?? await AuthQuery.RunAsync(session);

    /// <summary>Finds the client's pool, or tells the client why it may not use the database.</summary>
    private static StepOutcome JoinPool(ClientSession session)
    {
        var registry = session.Host.Registry;
        if (session.Identity.IsWrongAddress)
            return session.Fail(
                SqlState.InvalidCatalogName,
                $"no such database at this address: {session.DatabaseName}"
            );
        if (registry.FindOrCreate(session.DatabaseName) is not { } database)
            return session.Fail(SqlState.InvalidCatalogName, $"no such database: {session.DatabaseName}");
        if (database.IsDisabled)
            return session.Fail(SqlState.ObjectNotInPrerequisiteState, $"database \"{database.Name}\" is disabled");
        var entry = database.Config;
        if (entry.User is null && registry.Settings.AuthType == AuthType.Any)
            return session.Fail(SqlState.InvalidAuthorization, CloseReason.NoForcedUser.Format(database.Name));
        if (SignedIdentity.CheckLogin(session, entry) != StepOutcome.Done)
            return StepOutcome.SessionEnded;
        var settings = registry.Config.GetSettings(entry, session.UserName);
        if (ClientSlot.Acquire(session, database.ClientLimit, settings, isExempt: false) != StepOutcome.Done)
            return StepOutcome.SessionEnded;
        var hasPasswordChanged =
            session.Identity.Password is { } password && database.CacheSecret(session.UserName, password);
        PoolAssigner.Assign(session, database);
        // This may be a new user of the same name, who must not get the old user's servers.
        if (hasPasswordChanged && entry.User is null)
        {
            foreach (var pool in database.GetPoolsOf(session.UserName))
                pool.CloseAll(CloseReason.PasswordChanged);
        }

        return StepOutcome.Done;
    }
}

/// <summary>
/// Gives a client its pool after its login, and the settings that the configuration has for it. On the client's
/// reactor.
/// </summary>
internal static class PoolAssigner
{
    /// <summary>
    /// Also replaces the client's names with the strings that all clients of its database and user share.
    /// </summary>
    internal static void Assign(ClientSession session, Database database, bool isInherited = false)
    {
        var registry = session.Host.Registry;
        var entry = database.Config;
        var pool = session.Host.Pools.Join(database, entry.User ?? session.UserName);
        if (
            entry.User is null
            && session.Identity.ScramKeys is { } keys
            && (!isInherited || PoolCredentials.ShouldInherit(pool, keys))
        )
            PoolCredentials.SetKeys(pool, keys);
        var user = pool.User.Name == session.UserName ? pool.User.Name : session.UserName;
        session.SetIdentity(session.Identity with { Database = database.Name, User = user });
        session.AssignPool(pool, registry.Config.GetSettings(entry, user));
        StatementTimer.Configure(session);
        ClientObserver.Configure(session);
    }
}
