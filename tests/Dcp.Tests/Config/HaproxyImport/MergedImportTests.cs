using Dcp.Server.Config;
using Dcp.Server.Config.HaproxyImport;

namespace Dcp.Tests.Config.HaproxyImport;

/// <summary>A pgbouncer.ini and the haproxy.cfg in front of it or behind it become one file.</summary>
public sealed class MergedImportTests : IDisposable
{
    /// <summary>The file of Patroni's documentation, with a second section for standbys.</summary>
    private const string PatroniHaproxyConfig = """
        global
            maxconn 100
        defaults
            log global
            mode tcp
            retries 2
            timeout client 30m
            timeout connect 4s
            timeout server 30m
            timeout check 5s
        listen stats
            mode http
            bind *:7000
            stats enable
        listen primary
            bind *:5000
            option httpchk OPTIONS /primary
            http-check expect status 200
            default-server inter 3s fall 3 rise 2 on-marked-down shutdown-sessions
            server pg1 10.0.0.11:PORT maxconn 100 check port 8008
            server pg2 10.0.0.12:PORT maxconn 100 check port 8008
        listen standbys
            bind *:5001
            balance leastconn
            option httpchk OPTIONS /replica
            http-check expect status 200
            default-server inter 3s fall 3 rise 2 on-marked-down shutdown-sessions
            server pg1 10.0.0.11:PORT maxconn 100 check port 8008
            server pg2 10.0.0.12:PORT maxconn 100 check port 8008
        """;

    private const string CheckOptions =
        "inter=3s fall=3 rise=2 on_marked_down=shutdown-sessions check_status=200 check_timeout=5s";

    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("backup", "", "host=10.0.0.2,10.0.0.1 port=5432 load_balance_hosts=first")]
    [InlineData("backup", "server c 10.0.0.3:5432", null)]
    [InlineData("backup", "option allbackups\n server c 10.0.0.3:5432 backup", null)]
    [InlineData("disabled", "", null)]
    [InlineData("weight 0", "", null)]
    public void A_host_that_HAProxy_spares_stays_spared_or_the_import_is_refused(
        string option,
        string line,
        string? entry
    )
    {
        var (text, problems) = MergedImport.Translate(
            _folder.Write(
                "pgbouncer.ini",
                "[databases]\napp = host=127.0.0.1 port=5000\n[pgbouncer]\nauth_type = md5\n"
            ),
            _folder.Write(
                "haproxy.cfg",
                $"listen in\n bind *:5000\n server a 10.0.0.1:5432 {option}\n server b 10.0.0.2:5432\n {line}\n"
            )
        );

        if (entry is null)
            Assert.Contains(problems, problem => problem.Text.StartsWith("cannot import", StringComparison.Ordinal));
        Assert.Equal(entry is null, text is null);
        Assert.Contains(entry ?? "", text ?? "", StringComparison.Ordinal);
    }

    [Fact]
    public void HAProxy_behind_PgBouncer_gives_the_entry_its_servers_and_ports()
    {
        var (config, text, _) = Merge(
            """
            ; our databases
            [databases]
            app = host=127.0.0.1 port=5000 pool_size=7
            local = host=/run/postgresql

            [pgbouncer]
            listen_port = 6432
            """,
            PatroniHaproxyConfig.Replace("PORT", "5432", StringComparison.Ordinal)
        );

        Assert.Contains(
            "; our databases\n[databases]\n"
                + "app = host=10.0.0.11,10.0.0.12 port=5432 pool_size=7 target_session_attrs=read-write "
                + $"check=http://:8008/primary {CheckOptions} listen=*:5000\n"
                + "app_ro = dbname=app host=10.0.0.11,10.0.0.12 port=5432 pool_size=7 target_session_attrs=standby "
                + $"load_balance_hosts=leastconn check=http://:8008/replica {CheckOptions} listen=*:5001\n"
                + "local = host=/run/postgresql\n\n[pgbouncer]\nlisten_port = 6432\n",
            text,
            StringComparison.Ordinal
        );
        Assert.Empty(config.Frontends);
        Assert.Equal("app_ro", config.EntryListenAddresses[new BindAddress("*", 5001)].Find("app"));
    }

    [Fact]
    public void Existing_entries_for_the_primary_and_standby_ports_keep_their_names()
    {
        var (config, text, _) = Merge(
            "[databases]\napp = host=localhost port=5000\nreading = host=localhost port=5001 dbname=app\n[pgbouncer]\n",
            PatroniHaproxyConfig.Replace("PORT", "5432", StringComparison.Ordinal)
        );

        Assert.Equal(["app", "reading"], config.Databases.Keys);
        Assert.Equal(SessionAttrs.Standby, config.Databases["reading"].SessionAttrs);
        Assert.Equal("reading", config.EntryListenAddresses[new BindAddress("*", 5001)].Find("app"));
        Assert.DoesNotContain("_ro", text, StringComparison.Ordinal);
    }

    [Fact]
    public void Two_ports_for_standbys_become_two_entries()
    {
        var (config, _, _) = Merge(
            "[databases]\napp = host=localhost port=5000\n[pgbouncer]\n",
            $"""
            {PatroniHaproxyConfig.Replace("PORT", "5432", StringComparison.Ordinal)}
            listen sync
                bind *:5002
                option httpchk OPTIONS /sync
                server pg1 10.0.0.11:5432 check port 8008
                server pg2 10.0.0.12:5432 check port 8008
            """
        );

        Assert.Equal(["app", "app_ro", "app_sync"], config.Databases.Keys);
        Assert.Equal("app_sync", config.EntryListenAddresses[new BindAddress("*", 5002)].Find("app"));
    }

    [Fact]
    public void HAProxy_ports_in_front_of_PgBouncers_lead_to_the_databases_on_their_hosts()
    {
        var (config, text, notes) = Merge(
            "[databases]\n* = host=127.0.0.1 port=5432 auth_user=asker\n[pgbouncer]\nlisten_port = 6432\n",
            PatroniHaproxyConfig.Replace("PORT", "6432", StringComparison.Ordinal)
        );

        Assert.Contains("\n* = host=10.0.0.11,10.0.0.12 port=5432 auth_user=asker ", text, StringComparison.Ordinal);
        Assert.Contains("\n*_ro = host=10.0.0.11,10.0.0.12 port=5432 auth_user=asker ", text, StringComparison.Ordinal);
        Assert.Contains(
            "; [cluster]\n; node pg1 = 10.0.0.11\n; node pg2 = 10.0.0.12\n",
            text,
            StringComparison.Ordinal
        );
        Assert.Equal("any", config.EntryListenAddresses[new BindAddress("*", 5000)].Find("any"));
        Assert.Equal("any_ro", config.EntryListenAddresses[new BindAddress("*", 5001)].Find("any"));
        var standbyEntry = config.FindDatabase("any_ro")!;
        Assert.Equal(("any", SessionAttrs.Standby), (standbyEntry.DbName, standbyEntry.SessionAttrs));
        Assert.Contains("15: not imported: maxconn", notes);
        Assert.Contains("; haproxy.cfg:15: warning: not imported: maxconn (", text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_remote_database_host_is_kept_when_HAProxy_fronts_PgBouncers()
    {
        var (config, text, _) = Merge(
            "[databases]\napp = host=db.example port=26257\n[pgbouncer]\nlisten_port = 6432\n",
            """
            defaults
                timeout connect 5s
            frontend in
                bind *:5432
                default_backend pool
            frontend old
                bind *:6432
                default_backend pool
            backend pool
                balance leastconn
                server one 10.0.0.1:6432 check
                server two 10.0.0.2:6432 check
            listen cache
                bind *:6379
                server c 10.0.0.3:6379
            """
        );

        Assert.Contains("\napp = host=db.example port=26257 listen=*:5432\n", text, StringComparison.Ordinal);
        Assert.Equal(["cache"], config.Frontends.Select(frontend => frontend.Name));
    }

    [Fact]
    public void Conflicting_ports_and_names_in_rules_are_reported()
    {
        _folder.Write("hba", "host app all 10.0.0.0/8 scram-sha-256\n");
        var (_, _, notes) = Merge(
            "[databases]\napp = host=/run/postgresql\n[pgbouncer]\nlisten_port = 5001\nauth_type = hba\n"
                + $"auth_hba_file = {_folder["hba"]}\n",
            PatroniHaproxyConfig.Replace("PORT", "5001", StringComparison.Ordinal)
        );

        Assert.Contains("22: not imported: bind *:5001", notes);
        Assert.Contains("6: auth_hba_file rules for database app must also list app_ro", notes);
    }

    [Theory]
    [InlineData("trust", "", "", true)]
    [InlineData("any", "user=app", "", true)]
    [InlineData("hba", "", "host all all 10.0.0.0/8 trust", true)]
    [InlineData("scram-sha-256", "user=owner password=secret", "", true)]
    [InlineData("hba", "", "local all all trust", false)]
    [InlineData("scram-sha-256", "", "host all all all trust", false)]
    public void An_HAProxy_port_stays_a_frontend_if_merging_weakens_authentication(
        string authType,
        string entryOptions,
        string rule,
        bool remainsFrontend
    )
    {
        var hbaFile = _folder.Write("hba", $"{rule}\nhost all all all scram-sha-256\n");
        var (config, _, notes) = Merge(
            $"[databases]\napp = host=127.0.0.1 port=5000 {entryOptions}\nother = host=127.0.0.1 port=5000\n"
                + $"[pgbouncer]\nauth_type = {authType}\nauth_hba_file = {hbaFile}\n",
            PatroniHaproxyConfig.Replace("PORT", "5432", StringComparison.Ordinal)
        );

        Assert.Equal("10.0.0.11,10.0.0.12", config.Databases["app"].Host);
        Assert.Equal(
            remainsFrontend ? (2, 0, 2) : (0, 2, 4),
            (config.Frontends.Count, config.EntryListenAddresses.Count, config.Databases.Count)
        );
        Assert.Equal(
            remainsFrontend,
            notes.Any(text => text.StartsWith("15: primary remains a frontend", StringComparison.Ordinal))
        );
    }

    [Fact]
    public void Frontends_remain_if_merging_would_expose_a_trust_rule()
    {
        var hbaFile = _folder.Write("hba", "host all all 10.0.0.5/32 scram-sha-256\nhost all all 10.0.0.0/8 trust\n");
        var (config, _, _) = Merge(
            $"[databases]\napp = host=127.0.0.1\n[pgbouncer]\nauth_type = hba\nauth_hba_file = {hbaFile}\n",
            PatroniHaproxyConfig.Replace("PORT", "6432", StringComparison.Ordinal)
        );

        Assert.Equal(["primary", "standbys"], config.Frontends.Select(frontend => frontend.Name));
        Assert.Empty(config.EntryListenAddresses);
    }

    [Theory]
    [InlineData("[databases]\na = host=x\n", "nonsense", "not a HAProxy configuration")]
    [InlineData("[nonsense]\n", PatroniHaproxyConfig, "unknown section [nonsense]")]
    public void A_file_that_cannot_be_read_is_an_error(string pgbouncerIni, string haproxyConfig, string error)
    {
        var (text, problems) = MergedImport.Translate(
            _folder.Write("pgbouncer.ini", pgbouncerIni),
            _folder.Write("haproxy.cfg", haproxyConfig.Replace("PORT", "5432", StringComparison.Ordinal))
        );

        Assert.Null(text);
        Assert.Contains(problems, problem => problem.Text.Contains(error, StringComparison.Ordinal));
    }

    private (DcpConfig Config, string Text, string[] Notes) Merge(string pgbouncerIni, string haproxyConfig)
    {
        var (text, problems) = MergedImport.Translate(
            _folder.Write("pgbouncer.ini", pgbouncerIni),
            _folder.Write("haproxy.cfg", haproxyConfig)
        );
        Assert.True(text is not null, string.Join('\n', problems));
        var (config, errors) = ConfigText.Load(text);
        Assert.True(config is not null, string.Join('\n', errors));
        return (config, text, [.. problems.Select(problem => $"{problem.Line}: {problem.Text.Split(" (")[0]}")]);
    }
}
