using Dcp.Server.Config;
using Dcp.Server.Config.Schema;

namespace Dcp.Tests.Config;

public sealed class SettingsTableTests
{
    private const string AuthQuery =
        "SELECT rolname, CASE WHEN rolvaliduntil < now() THEN NULL ELSE rolpassword END"
        + " FROM pg_authid WHERE rolname=$1 AND rolcanlogin";

    /// <summary>
    /// PgBouncer 1.26's settings in the order of its SHOW CONFIG; NR marks those that need a restart, - those without a
    /// default.
    /// </summary>
    private const string PgBouncerSettings = """
        admin_users= | application_name_add_host=0 | auth_dbname- | auth_file- | auth_hba_file= | auth_ident_file-
        auth_ldap_options- | auth_query=QUERY | auth_type=md5 | auth_user- | autodb_idle_timeout=3600
        cancel_wait_timeout=10 | client_idle_timeout=0 | client_login_timeout=60 | client_tls13_ciphers-
        client_tls_ca_file= | client_tls_cert_file= | client_tls_ciphers=default | client_tls_dheparams=auto
        client_tls_ecdhcurve=auto | client_tls_key_file= | client_tls_protocols=secure | client_tls_sslmode=disable
        conffile- | default_pool_size=20 | disable_pqexec=0 NR | dns_max_ttl=15 | dns_nxdomain_ttl=15
        dns_zone_check_period=0 | idle_transaction_timeout=0 | ignore_startup_parameters= | job_name=pgbouncer NR
        listen_addr= NR | listen_backlog=128 NR | listen_port=6432 NR | log_connections=1 | log_disconnections=1
        log_pooler_errors=1 | log_stats=1 | logfile= | login_notify_message= | max_client_conn=100
        max_db_client_connections=0 | max_db_connections=0 | max_packet_size=2147483647
        max_prepared_statements=200 | max_user_client_connections=0 | max_user_connections=0 | min_pool_size=0
        peer_id=0 | pidfile= NR | pkt_buf=4096 NR | pool_mode=session | pool_idle_timeout=0 | query_timeout=0
        query_wait_notify=5 | query_wait_timeout=120 | reserve_pool_size=0 | reserve_pool_timeout=5
        resolv_conf= NR | sbuf_loopcnt=5 | scram_iterations=4096 | server_check_delay=30
        server_check_query=<empty> | server_connect_timeout=15 | server_fast_close=0 | server_idle_timeout=600
        server_lifetime=3600 | server_login_retry=15 | server_reset_query=DISCARD ALL | server_reset_query_always=0
        server_round_robin=0 | server_tls13_ciphers- | server_tls_ca_file= | server_tls_cert_file=
        server_tls_ciphers=default | server_tls_key_file= | server_tls_protocols=secure | server_tls_sslmode=prefer
        so_reuseport=0 NR | stats_period=60 | stats_users= | suspend_timeout=10 | syslog=0 | syslog_facility=daemon
        syslog_ident=pgbouncer | tcp_defer_accept=1 | tcp_keepalive=1 | tcp_keepcnt=0 | tcp_keepidle=0
        tcp_keepintvl=0 | tcp_socket_buffer=0 | tcp_user_timeout=0 | track_extra_parameters=IntervalStyle NR
        transaction_timeout=0 | unix_socket_dir=/tmp NR | unix_socket_group= NR | unix_socket_mode=0777 NR
        user- NR | verbose-
        """;

    private const string DatabaseOptions =
        "host=127.0.0.1 port=5432 dbname=app user=bob password=x pool_size=5 min_pool_size=1 "
        + "reserve_pool_size=2 pool_mode=transaction connect_query='select 1' max_db_connections=9 "
        + "max_db_client_connections=90 server_lifetime=60 query_wait_timeout=7 load_balance_hosts=disable "
        + "client_encoding=UTF8 datestyle=ISO timezone=UTC application_name=app";

    private const string UserOptions =
        "pool_mode=session pool_size=4 reserve_pool_size=1 max_user_connections=8 "
        + "max_user_client_connections=80 query_timeout=3 query_wait_timeout=6 idle_transaction_timeout=5 "
        + "transaction_timeout=9 client_idle_timeout=99";

    internal static IReadOnlyList<string> PgBouncerNames { get; } =
    [.. PgBouncerSettings.Split(['|', '\n'], StringSplitOptions.TrimEntries).Select(s => s.Split('=', '-')[0])];

    public static TheoryData<string> SettingNames => new(SettingsTable.All.Select(s => s.Name));

    [Fact]
    public void A_file_with_every_setting_of_PgBouncer_is_read_without_an_error()
    {
        var settings = PgBouncerSettings
            .Split(['|', '\n'], StringSplitOptions.TrimEntries)
            .Where(setting => setting.Contains('=') && !setting.StartsWith("auth_type", StringComparison.Ordinal))
            .Select(setting => setting.Replace("QUERY", AuthQuery, StringComparison.Ordinal).Replace(" NR", ""));
        var (config, problems) = ConfigText.Load(
            $"""
            [databases]
            app = {DatabaseOptions}
            [users]
            alice = {UserOptions}
            [pgbouncer]
            {ConfigText.MinimalSettings}
            {string.Join('\n', settings)}
            """
        );

        // Settings that have no effect in dcp get a note.
        Assert.All(problems, problem => Assert.Contains(": note: ", problem, StringComparison.Ordinal));
        Assert.Equal(TimeSpan.FromSeconds(7), config!.GetSettings(config!.Databases["app"]).QueryWaitTimeout);
        Assert.Equal(TimeSpan.FromSeconds(6), config.GetSettings(null, "alice").QueryWaitTimeout);
    }

    [Fact]
    public void Every_setting_of_pgbouncer_is_there_with_its_default_its_order_and_whether_it_can_change()
    {
        var expected = PgBouncerSettings
            .Split(['|', '\n'], StringSplitOptions.TrimEntries)
            .Select(s => s.Replace("QUERY", AuthQuery, StringComparison.Ordinal))
            .ToArray();
        var actual = SettingsTable
            .All.Where(s => PgBouncerNames.Contains(s.Name))
            .Select(s =>
                $"{s.Name}{(s.DefaultText is { } text ? $"={text}" : "-")}{(s.IsChangeable ? "" : " NR")}".TrimEnd()
            );

        Assert.Equal(expected, actual);
    }

    [Theory]
    [MemberData(nameof(SettingNames))]
    public void A_default_survives_formatting_and_parsing(string name)
    {
        var setting = SettingsTable.Find(name)!;

        var formattedDefault = setting.Format(PoolerSettings.Default);

        // PgBouncer prints these two differently from how their defaults are written.
        var expected = name switch
        {
            "unix_socket_mode" => "511",
            "verbose" => "0",
            _ => setting.DefaultText,
        };
        Assert.Equal(expected, formattedDefault);
        if (formattedDefault is not null)
            Assert.True(
                setting.HasSameValue(PoolerSettings.Default, setting.Apply(PoolerSettings.Default, formattedDefault)!)
            );
    }

    [Fact]
    public void Setting_one_value_leaves_all_others_as_they_are()
    {
        using TempFolder folder = new();
        var keyFile = folder.Write("key", new string('a', 64));
        foreach (var setting in SettingsTable.All.Where(s => s.Name != "defaults"))
        {
            var changedSettings = GetCandidateValues(setting)
                .Concat([keyFile, "always"])
                .Select(v => setting.Apply(PoolerSettings.Default, v))
                .FirstOrDefault(c => c is not null && !setting.HasSameValue(c, PoolerSettings.Default));

            Assert.NotNull(changedSettings);
            Assert.Equal([setting], SettingsTable.FindDifferences(PoolerSettings.Default, changedSettings));
            Assert.Equal(PoolerSettings.Default, setting.CopyValue(PoolerSettings.Default, changedSettings));
        }
    }

    [Fact]
    public void Set_changes_a_value_at_run_time()
    {
        var change = SettingsTable.Set(PoolerSettings.Default, "default_pool_size", "7");

        Assert.Equal(SettingOutcome.Changed, change.Outcome);
        Assert.Equal(7, change.Settings.DefaultPoolSize);
        Assert.Equal(20, PoolerSettings.Default.DefaultPoolSize);
    }

    [Theory]
    [InlineData("default_pool_size", "20", SettingOutcome.Unchanged)]
    [InlineData("default_pool_size", "many", SettingOutcome.BadValue)]
    [InlineData("listen_port", "1", SettingOutcome.NeedsRestart)]
    [InlineData("defaultpoolsize", "1", SettingOutcome.Unknown)]
    public void Set_that_changes_nothing_reports_why(string name, string value, SettingOutcome outcome)
    {
        var change = SettingsTable.Set(PoolerSettings.Default, name, value);

        Assert.Equal(outcome, change.Outcome);
        Assert.Same(PoolerSettings.Default, change.Settings);
        Assert.Equal(outcome == SettingOutcome.Unchanged, change.Message is null);
    }

    [Fact]
    public void Reload_keeps_what_needs_a_restart_and_takes_the_rest()
    {
        var runningSettings = PoolerSettings.Default with { ListenPort = 1111, DefaultPoolSize = 5 };
        var fileSettings = PoolerSettings.Default with
        {
            ListenPort = 2222,
            DefaultPoolSize = 6,
            Transport = TransportChoice.Sockets,
        };

        var mergedSettings = SettingsTable.MergeReloaded(runningSettings, fileSettings);

        Assert.Equal(
            (1111, 6, TransportChoice.Auto),
            (mergedSettings.ListenPort, mergedSettings.DefaultPoolSize, mergedSettings.Transport)
        );
        Assert.Equal(
            ["default_pool_size"],
            SettingsTable.FindDifferences(runningSettings, mergedSettings).Select(s => s.Name)
        );
    }

    [Fact]
    public void Settings_listed_as_without_effect_exist() =>
        Assert.All(UnsupportedSettings.Names, name => Assert.NotNull(SettingsTable.Find(name)));

    private static IEnumerable<string> GetCandidateValues(Setting setting) =>
        [
            "0",
            "1",
            "7",
            "300",
            "other",
            "any",
            "statement",
            "pin",
            "dcp",
            "verify-ca",
            "sockets",
            "json",
            "tlsv1.2",
            "cluster",
            "direct",
        ];
}
