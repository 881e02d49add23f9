using Dcp.Server.Config.Schema;

namespace Dcp.Server.Config;

public sealed partial record PoolerSettings
{
    public AuthType AuthType { get; init; }
    public string? AuthFile { get; init; }
    public string AuthHbaFile { get; init; } = "";
    public string? AuthIdentFile { get; init; }
    public string? AuthUser { get; init; }
    public string? AuthDbName { get; init; }
    public string? AuthLdapOptions { get; init; }
    public bool AuthPassthroughRequireTls { get; init; }
    public TimeSpan AuthPassthroughTtl { get; init; }
    public string AuthQuery { get; init; } = "";
    public string KrbServerKeyFile { get; init; } = "";
    public NameList AdminUsers { get; init; } = NameList.Empty;
    public NameList StatsUsers { get; init; } = NameList.Empty;
    public TimeSpan StatsPeriod { get; init; }
    public bool LogConnections { get; init; }
    public bool LogDisconnections { get; init; }
    public bool LogPoolerErrors { get; init; }
    public bool LogStats { get; init; }

    /// <summary>The user that runs auth_query; null if there is none.</summary>
    /// <param name="entry">Null for a database without an entry, such as the console.</param>
    public string? GetAuthUser(DatabaseConfig? entry) =>
        (entry?.AuthUser ?? AuthUser) is { Length: > 0 } user ? user : null;
}

/// <summary>The way in which a client proves its identity.</summary>
public enum AuthType
{
    /// <summary>No password, and the client's user name is ignored, because each database entry names a user.</summary>
    Any,

    /// <summary>No password, but the user must be in auth_file.</summary>
    Trust,

    /// <summary>The password in clear text.</summary>
    Plain,

    /// <summary>MD5; SCRAM-SHA-256 instead for users whose stored secret is a SCRAM one.</summary>
    Md5,
    Cert,
    Hba,
    Ldap,
    Pam,
    ScramSha256,

    /// <summary>The password in clear text, which the database checks.</summary>
    Passthrough,
}

/// <summary>Settings for authentication, the console and the logging of connections.</summary>
internal static class AccessSettings
{
    private const string DefaultAuthQuery =
        "SELECT rolname, CASE WHEN rolvaliduntil < now() THEN NULL ELSE rolpassword END FROM pg_authid WHERE "
        + "rolname=$1 AND rolcanlogin";

    public static IEnumerable<Setting> All { get; } =
    [
        new TypedSetting<AuthType>(
            "auth_type = md5",
            ValueKinds.AuthType,
            s => s.AuthType,
            (s, v) => s with { AuthType = v },
            "Client authentication method. See docs/authentication.md."
        ),
        new TypedSetting<string?>(
            "auth_file",
            ValueKinds.SharedFile,
            s => s.AuthFile,
            (s, v) => s with { AuthFile = v },
            "File of user names and passwords or hashes."
        ),
        new TypedSetting<string?>(
            "auth_hba_file =",
            ValueKinds.SharedFile,
            s => s.AuthHbaFile,
            (s, v) => s with { AuthHbaFile = v ?? "" },
            "HBA file for `auth_type = hba`."
        ),
        new TypedSetting<string?>(
            "auth_ident_file",
            ValueKinds.SharedFile,
            s => s.AuthIdentFile,
            (s, v) => s with { AuthIdentFile = v },
            "User name maps for the HBA file."
        ),
        new TypedSetting<string?>(
            "auth_user",
            new TextKind("a user name"),
            s => s.AuthUser,
            (s, v) => s with { AuthUser = v },
            "User that runs auth_query to look up users not in auth_file."
        ),
        new TypedSetting<string?>(
            "auth_dbname",
            new ParsedKind<string?>(
                $"an entry in [databases]; cannot use the reserved \"{DcpConfig.ConsoleDatabase}\" database as an "
                    + "auth_dbname",
                text => text == DcpConfig.ConsoleDatabase ? null : text
            ),
            s => s.AuthDbName,
            (s, v) => s with { AuthDbName = v },
            "Database in which auth_query runs. Default: the client's database."
        ),
        new TypedSetting<string?>(
            "auth_ldap_options",
            new LdapOptionsKind(),
            s => s.AuthLdapOptions,
            (s, v) => s with { AuthLdapOptions = v },
            "Options for `auth_type = ldap`."
        ),
        new SwitchSetting(
            "auth_passthrough_require_tls = 1",
            s => s.AuthPassthroughRequireTls,
            (s, v) => s with { AuthPassthroughRequireTls = v },
            "Allows `passthrough` only over TLS or a Unix socket."
        ),
        new TimeSetting(
            "auth_passthrough_ttl = 60",
            s => s.AuthPassthroughTtl,
            (s, v) => s with { AuthPassthroughTtl = v },
            "Time for which a successful login to the database admits new clients. With pass-through, 0 verifies every login."
        ),
        new TypedSetting<string?>(
            $"auth_query = {DefaultAuthQuery}",
            ValueKinds.Query,
            s => s.AuthQuery,
            (s, v) => s with { AuthQuery = v ?? "" },
            "Query that returns the name and password hash of user $1."
        ),
        new TypedSetting<string?>(
            "krb_server_keyfile =",
            ValueKinds.CredentialFile,
            s => s.KrbServerKeyFile,
            (s, v) => s with { KrbServerKeyFile = v ?? "" },
            "Kerberos keytab for `gss` rules. Default: the system keytab. See docs/authentication.md#kerberos."
        ),
        new TypedSetting<NameList>(
            "admin_users =",
            ValueKinds.Names,
            s => s.AdminUsers,
            (s, v) => s with { AdminUsers = v },
            "Users allowed to run all admin console commands."
        ),
        new TypedSetting<NameList>(
            "stats_users =",
            ValueKinds.Names,
            s => s.StatsUsers,
            (s, v) => s with { StatsUsers = v },
            "Users with read-only console access."
        ),
        new TypedSetting<TimeSpan>(
            "stats_period = 60",
            ValueKinds.WholeSeconds,
            s => s.StatsPeriod,
            (s, v) => s with { StatsPeriod = v },
            "Interval for updating and logging averages."
        ),
        new SwitchSetting(
            "log_connections = 1",
            s => s.LogConnections,
            (s, v) => s with { LogConnections = v },
            "Logs logins, including load balancer health checks."
        ),
        new SwitchSetting(
            "log_disconnections = 1",
            s => s.LogDisconnections,
            (s, v) => s with { LogDisconnections = v },
            "Logs disconnections with their reasons."
        ),
        new SwitchSetting(
            "log_pooler_errors = 1",
            s => s.LogPoolerErrors,
            (s, v) => s with { LogPoolerErrors = v },
            "Logs errors that dcp itself sends to clients."
        ),
        new SwitchSetting(
            "log_stats = 1",
            s => s.LogStats,
            (s, v) => s with { LogStats = v },
            "Logs averages every stats_period."
        ),
    ];
}
