using Dcp.Server.Config;
using Dcp.Tests.Net.Tls;
using Dcp.Tests.Wire.Authentication;

namespace Dcp.Tests.Config;

public sealed class ChecksTests
{
    [Theory]
    [InlineData(
        "unix_socket_dir =",
        "t.ini: error: nothing to listen on: set listen_addr (* for all addresses) or unix_socket_dir, or add a [frontend NAME] section"
    )]
    [InlineData(
        "listen_addr = *, not/a/host",
        "t.ini:3: error: listen_addr: \"not/a/host\" is not an IP address, a host name or *"
    )]
    [InlineData(
        "unix_socket_dir = /nonexistent",
        "t.ini:3: warning: unix_socket_dir: directory /nonexistent does not exist"
    )]
    [InlineData("logfile = /nonexistent/dcp.log", "t.ini:3: warning: logfile: directory /nonexistent does not exist")]
    [InlineData(
        "krb_server_keyfile = /nonexistent",
        "t.ini:3: warning: krb_server_keyfile /nonexistent: No such file or directory"
    )]
    [InlineData("pidfile = /nonexistent/dcp.pid", "t.ini:3: warning: pidfile: directory /nonexistent does not exist")]
    [InlineData(
        "syslog_facility = mail",
        "t.ini:3: warning: unknown syslog_facility \"mail\", using daemon; expected one of auth, authpriv, daemon, user, local0, local1, local2, local3, local4, local5, local6, local7"
    )]
    [InlineData(
        "auth_dbname = nowhere",
        "t.ini:3: warning: auth_dbname: [databases] has no entry for \"nowhere\" or *, so auth_query cannot run"
    )]
    [InlineData("max_client_conn = 0", "t.ini:3: warning: no client can connect: max_client_conn is 0")]
    [InlineData(
        "min_pool_size = 30",
        "t.ini:3: warning: min_pool_size (30) exceeds default_pool_size (20), which takes precedence"
    )]
    [InlineData(
        "max_db_connections = 10",
        "t.ini: warning: default_pool_size (20) exceeds max_db_connections (10), which takes precedence"
    )]
    [InlineData(
        "max_user_connections = 10",
        "t.ini: warning: default_pool_size (20) exceeds max_user_connections (10), which takes precedence"
    )]
    [InlineData(
        "reserve_pool_size = 1\nreserve_pool_timeout = 0",
        "t.ini:4: warning: the reserve pool is never used: reserve_pool_timeout is 0"
    )]
    [InlineData(
        "reserve_pool_size = 1\nquery_wait_timeout = 5",
        "t.ini: warning: the reserve pool is never used: query_wait_timeout expires before reserve_pool_timeout"
    )]
    [InlineData(
        "client_tls_sslmode = verify-full",
        "t.ini:3: error: client_tls_sslmode = verify-full needs client_tls_ca_file"
    )]
    [InlineData(
        "client_tls_sslmode = require",
        "t.ini:3: error: client_tls_sslmode = require needs client_tls_key_file"
    )]
    [InlineData(
        "server_tls_ca_file = /nonexistent",
        "t.ini:3: error: TLS setup failed: server_tls_ca_file /nonexistent: No such file or directory"
    )]
    [InlineData(
        "server_tls_cert_file = /tmp/%u.crt\nserver_tls_key_file = /tmp/all.key",
        "t.ini:3: error: server_tls_cert_file contains %u but server_tls_key_file does not: use it in both or neither"
    )]
    [InlineData(
        "server_tls_cert_file = /tmp/all.crt\nserver_tls_key_file = /tmp/%u.key",
        "t.ini:4: error: server_tls_key_file contains %u but server_tls_cert_file does not: use it in both or neither"
    )]
    [InlineData(
        "server_tls_cert_file = /nonexistent/%u.crt",
        "t.ini:3: error: TLS setup failed: server_tls_cert_file: directory /nonexistent does not exist"
    )]
    [InlineData(
        "server_tls_cert_file = /tmp/none.%u.crt",
        "t.ini:5: warning: user \"u\" cannot log in to the database with a certificate: server_tls_cert_file /tmp/none.u.crt: No such file or directory"
    )]
    [InlineData(
        "server_tls_cert_file = /tmp/%u.crt\nauth_user = a/b",
        "t.ini:4: warning: user \"a/b\" cannot have a server_tls_cert_file: a user name in a file name may contain up to 63 ASCII letters, digits, _, - and ., with no leading - or ."
    )]
    [InlineData("auth_file = /nonexistent", "t.ini:3: warning: auth_file /nonexistent: no such file")]
    [InlineData("auth_type = trust\nauth_file = /none", "t.ini:4: warning: auth_file /none: no such file")]
    [InlineData("auth_file = /", "t.ini:3: warning: auth_file /: is a directory, not a file")]
    [InlineData(
        "sbuf_loopcnt = 9",
        "t.ini:3: warning: sbuf_loopcnt is accepted but has no effect: buffers have a fixed size, and longer messages are streamed"
    )]
    [InlineData(
        "sbuf_loopcnt = 5",
        "t.ini:3: note: sbuf_loopcnt is accepted but has no effect: buffers have a fixed size, and longer messages are streamed"
    )]
    public void Settings_that_do_not_go_together_are_reported(string settings, string expected) =>
        Assert.Contains(
            expected,
            ConfigText.Load($"[pgbouncer]\nauth_type = any\n{settings}\n[databases]\na = host=x user=u\n").Problems
        );

    [Theory]
    [InlineData(
        "a = host=x",
        "t.ini:4: warning: database \"a\" cannot be used: auth_type = any requires user= in the entry"
    )]
    [InlineData(
        "a = host=x user=u auth_dbname=pgbouncer",
        "t.ini:4: warning: database \"a\": auth_dbname refers to the admin console, which cannot look up users"
    )]
    [InlineData(
        "a = host=x user=u auth_dbname=nowhere",
        "t.ini:4: warning: database \"a\": auth_dbname: [databases] has no entry for \"nowhere\" or *, so auth_query cannot run"
    )]
    [InlineData(
        "a = host=x user=u pool_size=3 min_pool_size=4",
        "t.ini:4: warning: database \"a\": min_pool_size (4) exceeds the pool size (3), which takes precedence"
    )]
    [InlineData(
        "a = host=x user=u pool_size=9 max_db_connections=4",
        "t.ini:4: warning: database \"a\": pool_size (9) exceeds max_db_connections (4), which takes precedence"
    )]
    [InlineData("a = host=x password=p", "t.ini:4: warning: database \"a\": password has no effect without user")]
    [InlineData(
        "a = host=x user=u\n[users]\nb = pool_size=5 max_user_connections=4",
        "t.ini:6: warning: user \"b\": pool_size (5) exceeds max_user_connections (4), which takes precedence"
    )]
    public void Entries_that_do_not_go_together_are_reported(string entries, string expected) =>
        Assert.Contains(expected, ConfigText.Load($"[pgbouncer]\nauth_type = any\n[databases]\n{entries}\n").Problems);

    [Theory]
    [InlineData("hba", "t.ini:2: warning: auth_type = hba requires auth_hba_file")]
    [InlineData("ldap", "t.ini:2: error: auth_type = ldap requires auth_ldap_options")]
    [InlineData(
        "cert",
        "t.ini:2: warning: no client can log in: auth_type = cert requires client_tls_sslmode and client_tls_ca_file"
    )]
    public void An_auth_type_without_what_it_needs_is_reported(string type, string expected) =>
        Assert.Contains(expected, ConfigText.Load($"[pgbouncer]\nauth_type = {type}\n").Problems);

    [Theory]
    [InlineData("listen_addr = *", "warning: clients can log in only on the Unix socket")]
    [InlineData("admin_users = ops", "warning: admin_users: user \"ops\" is not in auth_file and cannot log in")]
    [InlineData("server_tls_sslmode = require", "could collect pass-through passwords")]
    public void A_setting_that_does_not_suit_passthrough_is_reported(string setting, string expected) =>
        Assert.Contains(
            ConfigText.Load($"[pgbouncer]\nauth_type = passthrough\n{setting}\n[databases]\na = host=x\n").Problems,
            problem => problem.Contains(expected, StringComparison.Ordinal)
        );

    [Fact]
    public void A_file_without_databases_and_users_starts_with_two_warnings()
    {
        var (config, problems) = ConfigText.Load("[pgbouncer]\nlisten_port = 6432\n");

        Assert.NotNull(config);
        Assert.Equal(
            [
                "t.ini: warning: no user can log in: auth_type = md5 requires a user list, but auth_file is not set",
                "t.ini: warning: [databases] is empty, so clients can reach only the admin console",
            ],
            problems
        );
    }

    [Fact]
    public void The_unix_socket_path_limit_includes_the_file_name()
    {
        // A directory of 93 bytes plus the 14 of "/.s.PGSQL.6432" reaches the limit of 107.
        var longestDirectory = "@" + new string('x', Target.MaxSocketPathLength - "/.s.PGSQL.6432".Length - 1);

        Assert.Empty(LoadProblems(longestDirectory));
        Assert.Equal(
            "t.ini:3: error: unix_socket_dir is too long: the path including /.s.PGSQL.6432 must not exceed 107 bytes",
            Assert.Single(LoadProblems(longestDirectory + "x"))
        );
        Assert.Single(LoadProblems(longestDirectory[..^1] + "é"));

        static string[] LoadProblems(string directory) =>
            ConfigText
                .Load($"[pgbouncer]\nauth_type=any\nunix_socket_dir = {directory}\n[databases]\na = host=x user=u\n")
                .Problems;
    }

    [Fact]
    public void A_database_s_unix_socket_path_has_a_length_limit() =>
        Assert.Equal(
            "t.ini:4: error: database \"a\": the path of the Unix socket is longer than 107 bytes",
            ConfigText.LoadSingleProblem(
                $"[pgbouncer]\nauth_type=any\n[databases]\na = user=u host=/{new string('x', 100)}\n"
            )
        );

    [Fact]
    public void A_database_without_host_needs_a_socket_directory() =>
        Assert.Equal(
            "t.ini:5: warning: database \"a\" has no host, and unix_socket_dir is empty: no client can use it",
            ConfigText.LoadSingleProblem(
                "[pgbouncer]\nauth_type=any\nunix_socket_dir=\nlisten_addr=*\na = user=u\n".Replace(
                    "\na =",
                    "\n[databases] a =",
                    StringComparison.Ordinal
                )
            )
        );

    [Fact]
    public void Users_that_auth_file_does_not_have_are_warned_about()
    {
        using TempFolder folder = new();
        var usersFile = folder.Write("users.txt", "\"known\" \"x\"\n");

        var problems = ConfigText
            .Load(
                $"[pgbouncer]\nauth_file={usersFile}\nadmin_users=known,boss\nstats_users=eye\n[databases]\na = host=x user=forced password=p\n[users]\nknown=pool_size=1\nother=pool_size=1\nforced=pool_size=1\n"
            )
            .Problems;

        Assert.Equal(
            [
                "t.ini:3: warning: admin_users: user \"boss\" is not in auth_file and cannot log in",
                "t.ini:4: warning: stats_users: user \"eye\" is not in auth_file and cannot log in",
                "t.ini:9: warning: user \"other\" is not in auth_file and cannot log in",
            ],
            problems
        );
    }

    [Fact]
    public void A_forced_user_with_a_scram_secret_alone_is_warned_about()
    {
        using TempFolder folder = new();
        var usersFile = folder.Write("users.txt", $"\"u\" \"{UserSecretTests.ScramSecretText}\"\n");

        Assert.Equal(
            "t.ini:4: warning: database \"a\": dcp cannot log in as user \"u\" with a SCRAM secret; use the plain-text password",
            ConfigText.LoadSingleProblem($"[pgbouncer]\nauth_file={usersFile}\n[databases]\na = host=x user=u\n")
        );
    }

    [Fact]
    public void A_check_user_with_a_scram_secret_alone_is_warned_about()
    {
        using TempFolder folder = new();
        var usersFile = folder.Write("users.txt", $"\"u\" \"{UserSecretTests.ScramSecretText}\"\n");

        Assert.Matches(
            "^t.ini:4: warning: .* cannot notice a promotion .* set check_password",
            ConfigText.LoadSingleProblem(
                $"[pgbouncer]\nauth_file={usersFile}\n[databases]\na = host=x check=query check_user=u\n"
            )
        );
    }

    [Fact]
    public void Certificates_that_can_be_read_are_enough_for_TLS_with_clients()
    {
        using TempFolder folder = new();
        var file = folder.Write(
            "x.pem",
            $"{Certificates.Server.ExportCertificatePem()}\n{Certificates.GetKeyPem(Certificates.Server)}\n"
        );

        ConfigText.LoadValid(
            $"[pgbouncer]\nauth_type=any\nclient_tls_sslmode=require\nclient_tls_key_file={file}\nclient_tls_cert_file={file}\nserver_tls_sslmode=verify-full\nserver_tls_ca_file={file}\n[databases]\na = host=x user=u\n"
        );
    }

    [Fact]
    public void A_private_key_that_all_can_read_is_warned_about()
    {
        using TempFolder folder = new();
        var file = folder.Write(
            "x.pem",
            $"{Certificates.Server.ExportCertificatePem()}\n{Certificates.GetKeyPem(Certificates.Server)}\n"
        );
        File.SetUnixFileMode(file, (UnixFileMode)0b110_110_110);

        Assert.StartsWith(
            $"t.ini:4: warning: {file}: the private key has mode 0666",
            ConfigText.LoadSingleProblem(
                $"[pgbouncer]\nauth_type=any\nclient_tls_sslmode=require\nclient_tls_key_file={file}\nclient_tls_cert_file={file}\n[databases]\na = host=x user=u\n"
            ),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void TLS_problems_are_found_before_the_start()
    {
        using TempFolder folder = new();
        var certificate = folder.Write("server.crt", Certificates.Server.ExportCertificatePem());
        var key = folder.Write("server.key", Certificates.GetKeyPem(Certificates.Server));
        var mismatchedKey = folder.Write("other.key", Certificates.GetKeyPem(Certificates.Client));

        Assert.Equal(
            $"t.ini:5: error: TLS setup failed: {mismatchedKey}: the private key does not match the certificate in {certificate}",
            LoadTlsProblem(certificate, mismatchedKey, "")
        );
        Assert.Equal(
            $"t.ini:5: error: TLS setup failed: {key}: contains no certificate in PEM format",
            LoadTlsProblem(key, key, "")
        );
        Assert.Equal(
            "t.ini:6: error: TLS setup failed: failed to set ciphers: \"nonsense\" matches no cipher suite in the system's OpenSSL",
            LoadTlsProblem(certificate, key, "client_tls_ciphers = nonsense")
        );
        Assert.Equal(
            "t.ini:6: error: TLS setup failed: the system's OpenSSL does not support the curves \"nonsense\"",
            LoadTlsProblem(certificate, key, "client_tls_ecdhcurve = nonsense")
        );
        Assert.Equal(
            "t.ini:6: error: TLS setup failed: client_tls_dheparams must be none, auto or legacy, not \"nonsense\"",
            LoadTlsProblem(certificate, key, "client_tls_dheparams = nonsense")
        );
        Assert.Equal(
            "t.ini:6: error: TLS setup failed: failed to set the TLSv1.3 cipher suites: \"nonsense\" is not a known cipher suite",
            LoadTlsProblem(certificate, key, "server_tls13_ciphers = nonsense")
        );

        static string LoadTlsProblem(string certificate, string key, string extraSettings) =>
            ConfigText.LoadSingleProblem(
                $"[pgbouncer]\nauth_type = any\nclient_tls_sslmode = require\nclient_tls_key_file = {key}\nclient_tls_cert_file = {certificate}\n{extraSettings}\n[databases]\na = host=x user=u\n"
            );
    }
}
