using System.Net;
using Dcp.Server.Config.Schema;

namespace Dcp.Server.Config.Validation;

/// <summary>Checks the settings of [pgbouncer] against each other and against the files that they name.</summary>
internal static class GlobalChecks
{
    public static void Run(DcpConfig config, ConfigDraft draft)
    {
        var pooler = config.Pooler;
        CheckListeners(pooler, config.Frontends.Count + config.Addresses.Count > 0, draft);
        CheckFiles(pooler, draft);
        CheckAccess(config, draft);
        SizeChecks.CheckGlobal(pooler, draft);
        ReportIgnoredSettings(pooler, draft);
        if (pooler.AcceptProxyFrom.Networks.Any(network => network.PrefixLength == 0))
            draft.Problems.Warning(
                draft.GetPosition("accept_proxy_from"),
                "accept_proxy_from covers every address, so any client can claim to have another's address: list "
                    + "only your load balancers"
            );
    }

    private static void CheckListeners(PoolerSettings pooler, bool hasOtherListeners, ConfigDraft draft)
    {
        if (pooler.ListenAddr.Names.Count == 0 && pooler.UnixSocketDir.Length == 0 && !hasOtherListeners)
            draft.Problems.Error(
                draft.GetPosition("listen_addr"),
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
                    draft.GetPosition("listen_addr"),
                    $"listen_addr: \"{SettingsTable.Truncate(address)}\" is not an IP address, a host name or *"
                );
        }
        var directory = pooler.UnixSocketDir;
        if (directory.Length == 0)
            return;
        var at = draft.GetPosition("unix_socket_dir");
        if (Target.IsSocketPathTooLong(directory, pooler.ListenPort))
            draft.Problems.Error(
                at,
                $"unix_socket_dir is too long: the path including /.s.PGSQL.{pooler.ListenPort} must not exceed "
                    + $"{Target.MaxSocketPathLength} bytes"
            );
        else if (!directory.StartsWith('@') && !Directory.Exists(directory))
            draft.Problems.Fault(at, $"unix_socket_dir: directory {directory} does not exist");
    }

    /// <summary>Checks the files and directories that dcp writes to.</summary>
    private static void CheckFiles(PoolerSettings pooler, ConfigDraft draft)
    {
        foreach (
            var (setting, file) in (ReadOnlySpan<(string, string)>)
                [("logfile", pooler.LogFile), ("pidfile", pooler.PidFile)]
        )
        {
            if (Path.GetDirectoryName(file) is { Length: > 0 } directory && !Directory.Exists(directory))
                draft.Problems.Warning(draft.GetPosition(setting), $"{setting}: directory {directory} does not exist");
        }
        // A keytab may also have a type before its path, as in FILE:/etc/dcp.keytab.
        if (pooler.KrbServerKeyFile is ['/', ..] and var keytab && !File.Exists(keytab))
            draft.Problems.Fault(
                draft.GetPosition("krb_server_keyfile"),
                $"krb_server_keyfile {keytab}: No such file or directory"
            );
        if (!PoolerSettings.SyslogFacilities.Contains(pooler.SyslogFacility))
            draft.Problems.Warning(
                draft.GetPosition("syslog_facility"),
                $"unknown syslog_facility \"{SettingsTable.Truncate(pooler.SyslogFacility)}\", using daemon; expected "
                    + $"one of {string.Join(", ", PoolerSettings.SyslogFacilities)}"
            );
    }

    private static void CheckAccess(DcpConfig config, ConfigDraft draft)
    {
        var pooler = config.Pooler;
        if (pooler.AuthType == AuthType.Ldap && string.IsNullOrEmpty(pooler.AuthLdapOptions))
            draft.Problems.Error(draft.GetPosition("auth_type"), "auth_type = ldap requires auth_ldap_options");
        if (pooler.AuthDbName is { Length: > 0 } authDatabase && config.FindDatabase(authDatabase) is null)
            draft.Problems.Warning(
                draft.GetPosition("auth_dbname"),
                $"auth_dbname: [databases] has no entry for \"{authDatabase}\" or *, so auth_query cannot run"
            );
        if (
            pooler.AuthType == AuthType.Cert
            && (pooler.ClientTlsSslMode == SslMode.Disable || pooler.ClientTlsCaFile.Length == 0)
        )
            draft.Problems.Warning(
                draft.GetPosition("auth_type"),
                "no client can log in: auth_type = cert requires client_tls_sslmode and client_tls_ca_file"
            );
        else if (
            !draft.Problems.HasErrors
            && config.HasNoUsers
            && string.IsNullOrEmpty(pooler.AuthFile)
            && pooler.ConfFile != ConfigSource.EnvironmentName
        )
            draft.Problems.Warning(
                draft.GetPosition("auth_type"),
                $"no user can log in: auth_type = {ValueKinds.AuthType.Format(pooler.AuthType)} requires a user list, but "
                    + "auth_file is not set"
            );
        if (pooler.AuthType == AuthType.Any && pooler.AdminUsers.Names.Count > 0)
            draft.Problems.Warning(
                draft.GetPosition("auth_type"),
                "auth_type = any requires no password, so any client that uses a name in admin_users has full access "
                    + "to the admin console"
            );
        if (pooler.AuthType is AuthType.Any or AuthType.Pam or AuthType.Ldap || UsesAuthQuery(config))
            return;
        foreach (var name in pooler.AdminUsers.Names.Concat(pooler.StatsUsers.Names).Distinct())
        {
            var setting = pooler.AdminUsers.Contains(name) ? "admin_users" : "stats_users";
            if (!string.IsNullOrEmpty(pooler.AuthFile) && !config.Secrets.Contains(name))
                draft.Problems.Warning(
                    draft.GetPosition(setting),
                    $"{setting}: user \"{name}\" is not in auth_file and cannot log in"
                );
        }
    }

    /// <summary>Logins need a user's secret, and there is no source of one.</summary>
    /// <param name="canRunAuthQuery">False if auth_user lacks its own password, so that auth_query cannot help.</param>
    internal static bool HasNoUsers(DcpConfig config, bool canRunAuthQuery = true) =>
        config.Pooler.AuthType is not (AuthType.Any or AuthType.Pam or AuthType.Ldap)
        && !(config.Pooler.AuthType == AuthType.Hba && config.Hba.HasExternalMethods)
        && config.Secrets.Count == 0
        && !(canRunAuthQuery && UsesAuthQuery(config))
        && (config.Entries.Any() || config.Frontends.Count == 0);

    /// <summary>Users that are missing in auth_file may be found by auth_query.</summary>
    internal static bool UsesAuthQuery(DcpConfig config) =>
        !string.IsNullOrEmpty(config.Pooler.AuthUser) || config.Entries.Any(entry => entry.AuthUser is not null);

    private static void ReportIgnoredSettings(PoolerSettings pooler, ConfigDraft draft)
    {
        foreach (var (name, at) in draft.SettingPositions)
        {
            var setting = SettingsTable.Find(name)!;
            if (setting.NoEffectReason is not { } reason)
                continue;
            var severity = setting.HasSameValue(pooler, PoolerSettings.Default)
                ? ProblemSeverity.Note
                : ProblemSeverity.Warning;
            draft.Problems.Add(severity, at, $"{name} is accepted but has no effect: {reason}");
        }
    }
}
