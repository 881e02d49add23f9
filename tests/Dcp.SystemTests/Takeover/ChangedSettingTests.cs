using System.Globalization;
using System.Text.RegularExpressions;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Takeover;

/// <summary>A changed global setting has the same effect on servers after a reload and an online restart.</summary>
public sealed partial class ChangedSettingTests : IAsyncLifetime
{
    /// <summary>Each of these changes replaces all servers. The process gets them one after another.</summary>
    private static readonly string[] s_replacing =
    [
        "server_tls_sslmode=require",
        "server_tls_protocols=tlsv1.3",
        "server_tls_ciphers=HIGH",
        "server_tls13_ciphers=TLS_AES_128_GCM_SHA256",
        "server_tls_ca_file=AUTHORITY",
        "server_tls_cert_file=BOTH",
        "server_tls_key_file=KEY",
        "tls_records=openssl",
    ];

    /// <summary>These changes keep all servers, and so does one of any other boolean, number or time.</summary>
    private static readonly string[] s_keeping =
    [
        "defaults=pgbouncer",
        "pool_mode=statement",
        "default_pool_size=7",
        "auth_type=scram-sha-256",
        "auth_user=postgres",
        "auth_dbname=app",
        "auth_query=values(1)",
        "auth_ldap_options=ldapserver=localhost",
        "admin_users=postgres,other",
        "stats_users=other",
        "client_tls_sslmode=allow",
        "client_tls_cert_file=BOTH",
        "client_tls_key_file=KEY",
        "client_tls_ca_file=AUTHORITY",
        "client_tls_protocols=tlsv1.3",
        "client_tls_ciphers=HIGH",
        "client_tls13_ciphers=TLS_AES_128_GCM_SHA256",
        "client_tls_ecdhcurve=X25519",
        "client_tls_dheparams=none",
        "ignore_startup_parameters=extra_float_digits,geqo",
        "transaction_state=pin",
        "track_sequences=always",
        "login_notify_message=hello",
        "server_reset_query=select 1",
        "server_check_query=select 1",
        "server_keepalive_timeout=700",
        "abandoned_timeout=700",
        "peer_id=7",
        "console_columns=dcp",
        "syslog_ident=other",
        "syslog_facility=user",
        "verbose=1",
        "accept_proxy_from=192.0.2.0/24",
        "max_packet_size=1000000",
        "tcp_socket_buffer=65536",
        "tcp_keepcnt=7",
        "tcp_user_timeout=700000",
        "host_guaranteed=7",
        "cluster_guaranteed=7",
        "retry_serialization=7",
        "shutdown_notice=0.1",
    ];

    /// <summary>These name the process's own files, or need a cluster, peers, a service or PostgreSQL 17.</summary>
    private static readonly string[] s_untried =
    [
        "auth_file",
        "auth_hba_file",
        "auth_ident_file",
        "conffile",
        "logfile",
        "limit_scope",
        "peer_key_file",
        "peer_divide_limit",
        "krb_server_keyfile",
        "syslog",
        "server_tls_sslnegotiation",
    ];

    private readonly ProcessChain _chain = new();
    private readonly CertificateFiles _certificates = new();
    private PostgresServer _server = null!;

    public async ValueTask InitializeAsync() =>
        _server = await PostgresServer.StartAsync(new() { Settings = await _certificates.IssueForServerAsync("db") });

    public async ValueTask DisposeAsync()
    {
        await _chain.DisposeAsync();
        await _server.DisposeAsync();
        _certificates.Dispose();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Only_the_settings_that_a_server_depends_on_replace_it(bool isRestart)
    {
        var (certificate, key) = _certificates.Issue("localhost");
        var both = _certificates.Write("both.pem", $"{await ReadAsync(certificate)}\n{await ReadAsync(key)}");
        _chain.Config.Databases["app"] = $"host=127.0.0.1 port={_server.Port} pool_size=1 reserve_pool_size=0";
        await _chain.StartAsync();
        await _chain.RestartCompletelyAsync();
        var backend = await GetBackendAsync();

        Assert.False(await IsReplacedAfterAsync([.. s_keeping, .. GenerateOtherChanges()]), _chain.Current.Log);
        foreach (var change in s_replacing)
            Assert.True(await IsReplacedAfterAsync([change]), change);

        async Task<bool> IsReplacedAfterAsync(string[] changes)
        {
            foreach (var parts in changes.Select(change => change.Split('=', 2)))
                _chain.Config.Settings[parts[0]] = parts[1] switch
                {
                    "AUTHORITY" => _certificates.AuthorityPath,
                    "BOTH" => both,
                    "KEY" => key,
                    var value => value,
                };
            await (isRestart ? _chain.RestartCompletelyAsync() : _chain.Current.ReloadAsync(_chain.Config));
            return backend != (backend = await GetBackendAsync());
        }
    }

    /// <summary>Changes each setting that no list names. The product generates the manual's tables.</summary>
    private static IEnumerable<string> GenerateOtherChanges()
    {
        var listed = s_replacing.Concat(s_keeping).Concat(s_untried).Select(change => change.Split('=')[0]).ToHashSet();
        var lines = File.ReadLines(Path.Combine(DcpBinary.Root, "docs/settings.md"))
            .TakeWhile(line => line != "## [databases]");
        foreach (var row in lines.Select(line => SettingRow().Match(line)).Where(match => match.Success))
        {
            var (name, type, value) = (row.Groups[1].Value, row.Groups[2].Value, row.Groups[3].Value);
            if (listed.Remove(name) || row.Value.Contains("*(restart)*", StringComparison.Ordinal))
                continue;
            yield return type switch
            {
                "boolean" => $"{name}={(value == "0" ? 1 : 0)}",
                "number" => $"{name}={Parse(value) + (value == "0" && name != "min_pool_size" ? 70 : 1)}",
                "time" => $"{name}={Parse(value) + 700}",
                _ => throw new InvalidOperationException($"Add a change of {name} to one of the lists."),
            };
        }

        Assert.Empty(listed);

        static int Parse(string value) => int.Parse(value, CultureInfo.InvariantCulture);
    }

    [GeneratedRegex(@"^\| <a id=""\w+""></a>`(\w+)` \| ([^|]*) \| `?([^|`]*)`? \|.*")]
    private static partial Regex SettingRow();

    private static Task<string> ReadAsync(string path) =>
        File.ReadAllTextAsync(path, TestContext.Current.CancellationToken);

    private async Task<string?> GetBackendAsync()
    {
        await using var client = await _chain.Current.ConnectAsync("app", Users.Scram);
        return await client.ScalarAsync("select pg_backend_pid()");
    }
}
