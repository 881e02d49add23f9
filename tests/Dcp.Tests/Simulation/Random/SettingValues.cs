using Dcp.Server.Config.Schema;

namespace Dcp.Tests.Simulation.Random;

/// <summary>A setting or a key of a database entry, with the values to draw. An empty one leaves it out.</summary>
/// <param name="Setting">Null for a key that only an entry has.</param>
internal sealed record Factor(string Name, Setting? Setting, string[] Values);

/// <summary>
/// The values to draw for the product's own tables of settings. A switch needs no entry here. Any other setting needs
/// values, or a reason why it has none. Limits and timeouts stand above what the clients need, except those of a wait.
/// </summary>
internal static class SettingValues
{
    /// <summary>A change of these makes servers obsolete, so a changed file keeps them.</summary>
    internal static readonly string[] LoginKeys = Split(
        "user connect_query options client_encoding datestyle timezone application_name target_session_attrs "
            + "load_balance_hosts quality_of_service"
    );

    /// <summary>Settings that are never left out, because an old process has to end.</summary>
    private static readonly string[] s_required = ["shutdown_timeout"];

    private static readonly Dictionary<string, string> s_values = new()
    {
        ["defaults"] = "pgbouncer",
        ["pool_mode"] = "transaction|statement",
        ["transaction_state"] = "follow|pin|refuse|ignore",
        ["track_sequences"] = "always|off",
        ["default_pool_size"] = "4|0|auto",
        ["min_pool_size"] = "2",
        ["reserve_pool_size"] = "2",
        ["reserve_pool_timeout"] = "1",
        ["auto_pool_size_min"] = "4",
        ["auto_pool_size_max"] = "8",
        ["max_client_conn"] = "50",
        ["max_db_client_connections"] = "50",
        ["max_user_client_connections"] = "50",
        ["max_db_connections"] = "12",
        ["max_user_connections"] = "12",
        ["max_host_connections"] = "12",
        ["max_abandoned_connections"] = "0",
        ["max_prepared_statements"] = "0|1",
        ["max_packet_size"] = "100000",
        ["host_guaranteed"] = "0",
        ["server_connect_rate"] = "10",
        ["server_audit_delay"] = "0|1",
        ["server_reset_query"] = "reset all",
        ["server_check_query"] = "echo check",
        ["server_check_delay"] = "0|1",
        ["server_lifetime"] = "0|5",
        ["server_lifetime_jitter"] = "50%",
        ["server_idle_timeout"] = "0|1",
        ["server_connect_timeout"] = "2",
        ["server_keepalive_timeout"] = "0|10",
        ["server_login_retry"] = "1",
        ["auth_type"] = "trust|plain|scram-sha-256",
        ["scram_iterations"] = "16",
        ["login_notify_message"] = "welcome",
        ["ignore_startup_parameters"] = "geqo",
        ["track_extra_parameters"] = "search_path",
        ["query_wait_timeout"] = "0|10",
        ["query_wait_notify"] = "0|1",
        ["queue_timeout"] = "2",
        ["query_timeout"] = "900",
        ["transaction_timeout"] = "900",
        ["idle_transaction_timeout"] = "900",
        ["pinned_idle_timeout"] = "900",
        ["client_idle_timeout"] = "900",
        ["client_lifetime"] = "9000",
        ["client_login_timeout"] = "0",
        ["abandoned_timeout"] = "immediate|1",
        ["pool_idle_timeout"] = "1",
        ["shutdown_timeout"] = "4|8",
        ["shutdown_notice"] = "1",
        ["retry_serialization"] = "2",
        ["retry_transactions"] = "2",
        ["console_columns"] = "dcp",
        ["log_slow_statements"] = "0.01",
        ["stats_period"] = "1",
        ["verbose"] = "1",
        ["user"] = "carol",
        ["connect_query"] = "'set search_path to app'",
        ["options"] = "'-c lock_timeout=8'",
        ["client_encoding"] = "UTF8",
        ["datestyle"] = "ISO",
        ["timezone"] = "UTC",
        ["application_name"] = "pooled",
        ["quality_of_service"] = "background",
        ["retry_drained"] = "0",
        ["target_session_attrs"] = "primary|read-write|prefer-standby",
        ["load_balance_hosts"] = "disable|round-robin|leastconn|first",
        ["slowstart"] = "2s",
        ["on_marked_down"] = "shutdown-sessions",
        ["check"] = "tcp|pgsql|query|off",
        ["inter"] = "500ms",
        ["fastinter"] = "200ms",
        ["downinter"] = "1s",
        ["check_timeout"] = "1s",
        ["rise"] = "1",
        ["fall"] = "1",
        ["reads"] = "declared|statement",
        ["reads_consistency"] = "session",
        ["reads_wait"] = "200ms",
        ["reads_on_primary"] = "1",
        ["max_lag"] = "2s",
        ["lag_inter"] = "500ms",
    };

    private static readonly Dictionary<string, string> s_namesByReason = new()
    {
        ["the simulation sets it"] =
            "listen_addr listen_port unix_socket_dir auth_file auth_user auth_query admin_users host port dbname "
            + "check_user",
        ["the simulation has no kernel"] =
            "listen_backlog unix_socket_mode unix_socket_group so_reuseport tcp_defer_accept tcp_socket_buffer "
            + "tcp_keepalive tcp_keepcnt tcp_keepidle tcp_keepintvl tcp_user_timeout reactors transport",
        ["it acts on the test's own process or files"] =
            "pidfile conffile strict file_check_period logfile log_format log_async syslog syslog_ident "
            + "syslog_facility password_command password_file password_lifetime password_timeout",
        ["a transfer of TLS has tests with real sockets"] =
            "client_tls_sslmode client_tls_cert_file client_tls_key_file client_tls_ca_file client_tls_protocols "
            + "client_tls_ciphers client_tls13_ciphers client_tls_ecdhcurve client_tls_dheparams tls_records "
            + "server_tls_sslmode server_tls_ca_file server_tls_cert_file server_tls_key_file server_tls_protocols "
            + "server_tls_ciphers server_tls13_ciphers server_tls_sslnegotiation channel_binding",
        ["it only decides who may log in"] =
            "auth_hba_file auth_ident_file auth_dbname auth_ldap_options auth_passthrough_ttl krb_server_keyfile "
            + "auth_passthrough_require_tls stats_users accept_proxy_from password require_auth",
        ["it needs a cluster or peers"] =
            "limit_scope cluster_guaranteed peer_id peer_dns_name peer_port peer_key_file peer_divide_limit",
        ["it needs CockroachDB"] =
            "flavor move_sessions follower_reads virtual_clusters locality node_list node_list_inter node_vcpus",
        ["it needs a further service, address or entry"] =
            "dns_max_ttl autodb_idle_timeout by_application listen agent_port agent_inter check_status "
            + "auto_pool_signals auto_pool_cores",
        ["the scripted database has no such functions"] =
            "harmless_functions read_functions write_functions identity identity_setting identity_key_file",
        ["it only describes the health check's query"] = "check_password check_dbname check_query check_expect",
        ["no client or event uses it"] = "suspend_timeout cancel_wait_timeout",
        ["it refuses the clients' simple queries"] = "disable_pqexec",
    };

    /// <summary>The names of the product's settings and entry keys, with the type of their values.</summary>
    private static readonly (string Name, string Type, Setting? Setting)[] s_declared = [.. ListDeclared()];

    internal static IReadOnlyList<Factor> Factors { get; } =
    [
        .. from declared in s_declared
        let values = FindValues(declared.Name, declared.Type)
        where values is not null && !Undrawn.Contains(declared.Name)
        select new Factor(
            declared.Name,
            declared.Setting,
            s_required.Contains(declared.Name) ? values : ["", .. values]
        ),
    ];

    /// <summary>The product's settings that have neither values nor a reason, or both.</summary>
    internal static IEnumerable<string> Undecided =>
        from declared in s_declared
        let hasReason = Undrawn.Contains(declared.Name)
        where hasReason ? s_values.ContainsKey(declared.Name) : FindValues(declared.Name, declared.Type) is null
        select declared.Name;

    /// <summary>The names here that the product does not have.</summary>
    internal static IEnumerable<string> Unknown =>
        s_values.Keys.Concat(Undrawn).Except(s_declared.Select(declared => declared.Name));

    /// <summary>dcp rejects a file with both values.</summary>
    internal static bool Conflicts((string Name, string Value) one, (string Name, string Value) other)
    {
        return Excludes(one, other) || Excludes(other, one);

        static bool Excludes((string, string) first, (string, string) second) =>
            (first, second)
                is
                    (("reads", not ""), ("target_session_attrs", "" or "prefer-standby"))
                    or
                    (("default_pool_size", "auto"), ("pool_mode", ""));
    }

    private static IEnumerable<string> Undrawn => s_namesByReason.Values.SelectMany(Split);

    /// <summary>A key that overrides a setting is drawn with it. The process's own user is not an entry's.</summary>
    private static IEnumerable<(string, string, Setting?)> ListDeclared()
    {
        var settings = SettingsTable
            .All.Where(setting => setting is { NoEffectReason: null, Name: not "user" })
            .ToList();
        var names = settings.SelectMany(setting => new[] { setting.Name, setting.EntryKeyName }).ToHashSet();
        foreach (var setting in settings)
            yield return (setting.Name, setting.AllowedValues, setting);
        foreach (var key in DatabaseKeys.All.Where(key => !names.Contains(key.Name)))
            yield return (key.Name, key.AllowedValues, null);
    }

    private static string[]? FindValues(string name, string type)
    {
        if (s_values.TryGetValue(name, out var values))
            return values.Split('|');
        return type.StartsWith("0 or 1", StringComparison.Ordinal) ? ["0", "1"] : null;
    }

    private static string[] Split(string names) => names.Split(' ');
}
