using Dcp.Client;

namespace Dcp.Server.Config;

/// <summary>The variables of the image edoburu/pgbouncer, with that image's defaults.</summary>
internal static class EdoburuVariables
{
    private const string UrlsVariable = "DATABASE_URLS";
    private const string HostVariable = "DB_HOST";
    private const string Superuser = "postgres";

    /// <summary>
    /// The settings that the image reads from a variable of the same name. Others do not count: a name without a
    /// prefix, such as LOG_FORMAT or USER, is often meant for another program.
    /// </summary>
    private static readonly string[] s_settings = """
        admin_users application_name_add_host auth_dbname auth_file auth_hba_file auth_query auth_type auth_user
        autodb_idle_timeout client_idle_timeout client_login_timeout client_tls_ca_file client_tls_cert_file
        client_tls_ciphers client_tls_dheparams client_tls_ecdhcurve client_tls_key_file client_tls_protocols
        client_tls_sslmode default_pool_size disable_pqexec dns_max_ttl dns_nxdomain_ttl idle_transaction_timeout
        ignore_startup_parameters listen_addr listen_backlog listen_port log_connections log_disconnections
        log_pooler_errors log_stats max_client_conn max_db_connections max_packet_size max_prepared_statements
        max_user_connections min_pool_size pkt_buf pool_mode query_timeout query_wait_timeout reserve_pool_size
        reserve_pool_timeout sbuf_loopcnt server_check_delay server_check_query server_connect_timeout
        server_idle_timeout server_lifetime server_login_retry server_reset_query server_reset_query_always
        server_round_robin server_tls_ca_file server_tls_cert_file server_tls_ciphers server_tls_key_file
        server_tls_protocols server_tls_sslmode stats_period stats_users suspend_timeout tcp_defer_accept
        tcp_keepalive tcp_keepcnt tcp_keepidle tcp_keepintvl tcp_user_timeout unix_socket_dir verbose
        """.Split([' ', '\n']);

    /// <summary>Variables that become keys of each database's entry.</summary>
    private static readonly string[] s_entryKeys = ["client_encoding", "pool_size", "timezone"];

    internal static bool SpecifiesDatabase(EnvironmentVariables variables) =>
        variables.HasAny(DcpVariables.CommonUrlVariable, UrlsVariable, HostVariable);

    /// <summary>Reads the whole configuration.</summary>
    internal static void Read(VariableEntries entries)
    {
        var variables = entries.Variables;
        Position at = new("default of edoburu/pgbouncer", 0);
        string[] imageVariables =
        [
            UrlsVariable,
            HostVariable,
            .. s_settings.Concat(s_entryKeys).Select(name => name.ToUpperInvariant()),
        ];

        // DATABASE_URL alone means the same as outside a container, apart from the addresses.
        if (variables.HasAny(imageVariables))
            entries.SetDefaults(at, ("listen_addr", "0.0.0.0"), ("ignore_startup_parameters", "extra_float_digits"));
        else
            DcpVariables.SetDefaults(entries);
        entries.SetDefaults(at, ("listen_port", "5432"), ("admin_users", Superuser));
        ImageFiles.UseUserList(ImageFiles.EdoburuDirectory, entries, at);

        // Clients find dcp at both usual ports, unless the user has chosen an address.
        var hasListenAddress = variables.HasAny("LISTEN_ADDR", "LISTEN_PORT", "DCP_LISTEN_ADDR", "DCP_LISTEN_PORT");
        (string, string?)[] entryKeys =
        [
            .. s_entryKeys.Select(key => (key, entries.ReadUnquoted(key.ToUpperInvariant())?.Value)),
            ("listen", hasListenAddress ? null : "0.0.0.0:6432"),
        ];
        var user = entries.Read("DB_USER")?.Value ?? Superuser;
        var urlVariables = ReadUrls(entries);
        UrlEntry.AddAll(urlVariables, entries, url => [.. entryKeys, ("auth_user", url["user"] ?? user)]);
        if (urlVariables.Length == 0 && entries.ReadUnquoted(HostVariable) is { } host)
            entries.AddDatabase(
                entries.ReadUnquoted("DB_NAME", '"')?.Value ?? WildcardEntry.CatchAll,
                host.At,
                [
                    .. entryKeys,
                    ("host", host.Value),
                    ("port", entries.ReadUnquoted("DB_PORT")?.Value),
                    ("auth_user", user),
                ]
            );
        foreach (var setting in s_settings)
            entries.Set(setting, entries.Read(setting.ToUpperInvariant()));
        if (!entries.Problems.HasErrors)
            ReadUsers(entries);
    }

    /// <summary>Reads the users alone. The image adds them even if a pgbouncer.ini is mounted.</summary>
    internal static void ReadUsers(VariableEntries entries)
    {
        var (user, password) = (entries.Read("DB_USER")?.Value, entries.ReadPassword("DB_PASSWORD"));
        Add(user, password);
        foreach (var variable in ReadUrls(entries))
        {
            if (DatabaseUrl.Parse(variable, entries.Problems) is not { } url)
                continue;
            LibpqLogin login = new(url.Parameters, _ => null);
            Add(url["user"], login.FindCommonPassword(text => entries.Problems.Warning(variable.At, text)) ?? password);
        }

        void Add(string? name, string? secret)
        {
            if (name is not null && secret is not null)
                entries.AddUser(name, secret);
        }
    }

    private static Variable[] ReadUrls(VariableEntries entries)
    {
        if (entries.Read(UrlsVariable) is not { } urlList)
            return entries.Read(DcpVariables.CommonUrlVariable) is { } url ? [url] : [];
        var urls = urlList.Value.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        return [.. urls.Select(text => urlList with { Value = text })];
    }
}
