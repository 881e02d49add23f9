using System.Net;
using Dcp.Server.Config.Table;

namespace Dcp.Server.Config.Checks;

/// <summary>Checks the settings of [pgbouncer] against each other and against the files that they name.</summary>
internal static class GlobalChecks
{
    public static void Run(DcpConfig config, ConfigDraft draft)
    {
        var pooler = config.Pooler;
        Listening(pooler, config.Frontends.Count + config.Addresses.Count > 0, draft);
        Files(pooler, draft);
        Access(config, draft);
        SizeChecks.Global(pooler, draft);
        NoEffects(pooler, draft);
        if (pooler.AcceptProxyFrom.Networks.Any(network => network.PrefixLength == 0))
            draft.Problems.Warning(
                draft.PositionOf("accept_proxy_from"),
                "accept_proxy_from covers every address, so any client can claim to have another's address: list "
                    + "only your load balancers"
            );
    }

    private static void Listening(PoolerSettings pooler, bool hasOthers, ConfigDraft draft)
    {
        if (pooler.ListenAddr.Names.Count == 0 && pooler.UnixSocketDir.Length == 0 && !hasOthers)
            draft.Problems.Error(
                draft.PositionOf("listen_addr"),
                "nothing to listen on: set listen_addr (* for all addresses) or unix_socket_dir, or add a [frontend "
                    + "NAME] section"
            );
        foreach (var address in pooler.ListenAddr.Names)
        {
            if (
                address != "*"
                && !IPAddress.TryParse(address, out _)
                && Uri.CheckHostName(address) == UriHostNameType.Unknown
            )
                draft.Problems.Error(
                    draft.PositionOf("listen_addr"),
                    $"listen_addr: \"{SettingsTable.Shorten(address)}\" is not an IP address, a host name or *"
                );
        }
        var directory = pooler.UnixSocketDir;
        if (directory.Length == 0)
            return;
        var at = draft.PositionOf("unix_socket_dir");
        if (Target.SocketPathTooLong(directory, pooler.ListenPort))
            draft.Problems.Error(
                at,
                $"unix_socket_dir is too long: the path including /.s.PGSQL.{pooler.ListenPort} must not exceed "
                    + $"{Target.LongestSocketPath} bytes"
            );
        else if (!directory.StartsWith('@') && !Directory.Exists(directory))
            draft.Problems.Fault(at, $"unix_socket_dir: directory {directory} does not exist");
    }

    /// <summary>Checks the files and directories that dcp writes to.</summary>
    private static void Files(PoolerSettings pooler, ConfigDraft draft)
    {
        foreach (
            var (setting, file) in (ReadOnlySpan<(string, string)>)
                [("logfile", pooler.LogFile), ("pidfile", pooler.PidFile)]
        )
        {
            if (Path.GetDirectoryName(file) is { Length: > 0 } directory && !Directory.Exists(directory))
                draft.Problems.Warning(draft.PositionOf(setting), $"{setting}: directory {directory} does not exist");
        }
        // A keytab may also have a type before its path, as in FILE:/etc/dcp.keytab.
        if (pooler.KrbServerKeyFile is ['/', ..] and var keytab && !File.Exists(keytab))
            draft.Problems.Fault(
                draft.PositionOf("krb_server_keyfile"),
                $"krb_server_keyfile {keytab}: No such file or directory"
            );
        if (!PoolerSettings.SyslogFacilities.Contains(pooler.SyslogFacility))
            draft.Problems.Warning(
                draft.PositionOf("syslog_facility"),
                $"unknown syslog_facility \"{SettingsTable.Shorten(pooler.SyslogFacility)}\", using daemon; expected "
                    + $"one of {string.Join(", ", PoolerSettings.SyslogFacilities)}"
            );
    }

    private static void Access(DcpConfig config, ConfigDraft draft)
    {
        var pooler = config.Pooler;
        if (pooler.AuthType == AuthType.Ldap && string.IsNullOrEmpty(pooler.AuthLdapOptions))
            draft.Problems.Error(draft.PositionOf("auth_type"), "auth_type = ldap requires auth_ldap_options");
        if (pooler.AuthDbName is { Length: > 0 } asked && config.FindDatabase(asked) is null)
            draft.Problems.Warning(
                draft.PositionOf("auth_dbname"),
                $"auth_dbname: [databases] has no entry for \"{asked}\" or *, so auth_query cannot run"
            );
        if (
            pooler.AuthType == AuthType.Cert
            && (pooler.ClientTlsSslMode == SslMode.Disable || pooler.ClientTlsCaFile.Length == 0)
        )
            draft.Problems.Warning(
                draft.PositionOf("auth_type"),
                "no client can log in: auth_type = cert requires client_tls_sslmode and client_tls_ca_file"
            );
        else if (
            !draft.Problems.HasErrors
            && config.HasNoUsers
            && string.IsNullOrEmpty(pooler.AuthFile)
            && pooler.ConfFile != ConfigSource.EnvironmentName
        )
            draft.Problems.Warning(
                draft.PositionOf("auth_type"),
                $"no user can log in: auth_type = {Kinds.AuthType.Format(pooler.AuthType)} requires a user list, but "
                    + "auth_file is not set"
            );
        if (pooler.AuthType == AuthType.Any && pooler.AdminUsers.Names.Count > 0)
            draft.Problems.Warning(
                draft.PositionOf("auth_type"),
                "auth_type = any requires no password, so any client that uses a name in admin_users has full access "
                    + "to the admin console"
            );
        if (pooler.AuthType is AuthType.Any or AuthType.Pam or AuthType.Ldap || AsksDatabases(config))
            return;
        foreach (var name in pooler.AdminUsers.Names.Concat(pooler.StatsUsers.Names).Distinct())
        {
            var setting = pooler.AdminUsers.Contains(name) ? "admin_users" : "stats_users";
            if (!string.IsNullOrEmpty(pooler.AuthFile) && !config.Secrets.Contains(name))
                draft.Problems.Warning(
                    draft.PositionOf(setting),
                    $"{setting}: user \"{name}\" is not in auth_file and cannot log in"
                );
        }
    }

    /// <summary>Logins need a user's secret, and there is no source of one.</summary>
    /// <param name="canAsk">False if auth_user lacks its own password, so that auth_query cannot help.</param>
    internal static bool HasNoUsers(DcpConfig config, bool canAsk = true) =>
        config.Pooler.AuthType is not (AuthType.Any or AuthType.Pam or AuthType.Ldap)
        && !(config.Pooler.AuthType == AuthType.Hba && config.Hba.HasOutsideMethods)
        && config.Secrets.Count == 0
        && !(canAsk && AsksDatabases(config))
        && (config.Entries.Any() || config.Frontends.Count == 0);

    /// <summary>Users that are missing in auth_file may be found by auth_query.</summary>
    internal static bool AsksDatabases(DcpConfig config) =>
        !string.IsNullOrEmpty(config.Pooler.AuthUser) || config.Entries.Any(entry => entry.AuthUser is not null);

    private static void NoEffects(PoolerSettings pooler, ConfigDraft draft)
    {
        foreach (var (name, at) in draft.Written)
        {
            var setting = SettingsTable.Find(name)!;
            if (setting.NoEffect is not { } why)
                continue;
            var severity = setting.Same(pooler, PoolerSettings.Default)
                ? ProblemSeverity.Note
                : ProblemSeverity.Warning;
            draft.Problems.Add(severity, at, $"{name} is accepted but has no effect: {why}");
        }
    }
}
