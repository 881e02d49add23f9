using System.Text.RegularExpressions;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Takeover;

/// <summary>A changed entry has the same effect on servers after a reload and after an online restart.</summary>
public sealed partial class ChangedEntryTests : IAsyncLifetime
{
    private const string BackendSql = "select pg_backend_pid()";
    private const string Identity = "user=trust_user identity_setting=app.user identity_key_file=FILES/first.key";
    private const string Check = "check=query check_user=postgres";

    /// <summary>Each key's new value, and what the entry needs before the change.</summary>
    private static readonly (string Change, string Before)[] s_replacing =
    [
        ("dbname=postgres", ""),
        ("host=localhost", ""),
        ("user=postgres", ""),
        ("password=other", "user=trust_user"),
        ("auth_query='select 1'", ""),
        ("auth_dbname=unchanged", ""),
        ("quality_of_service=background", ""),
        ("identity_setting=app.other", Identity),
        ("identity_key_file=FILES/second.key", Identity),
        ("connect_query='select 1'", ""),
        ("load_balance_hosts=leastconn", ""),
        ("target_session_attrs=primary", ""),
        ("client_encoding=latin1", ""),
        ("datestyle=german", ""),
        ("timezone=Asia/Tokyo", ""),
        ("application_name=shop", ""),
        ("options='-c work_mem=777'", ""),
        ("channel_binding=disable", ""),
        ("require_auth=none", ""),
        ("server_tls_sslmode=disable", ""),
    ];

    private static readonly (string Change, string Before)[] s_keeping =
    [
        .. Split(
            "auth_user=postgres defaults=pgbouncer pool_mode=statement min_pool_size=1 load_shedding=0 "
                + "transaction_state=pin track_sequences=always pinned_overflow=7 server_clean_always=1 "
                + "server_audit_delay=700 server_keepalive_timeout=700 client_idle_timeout_always=1 client_lifetime=700 "
                + "query_wait_timeout=700 queue_timeout=70 abandoned_timeout=70 pool_size=7 reserve_pool_size=7 "
                + "max_db_connections=7 server_connect_rate=70 max_db_client_connections=7 server_lifetime=7000 "
                + "retry_transactions=7 retry_drained=0 server_lifetime_jitter=7% harmless_functions=f "
                + "by_application=report:unchanged flavor=postgresql node_vcpus=7 slowstart=7 "
                + "on_marked_down=shutdown-sessions reads=off auto_pool_size_min=2 auto_pool_size_max=70 "
                + "max_abandoned_connections=7 cancel_waiting=0 evict_for_drop_database=0 any_startup_parameter=0 "
                + "retry_serialization=1 server_fast_login=1 cancel_abandoned=1 auto_pool_signals=off auto_pool_cores=7 "
                + "check=tcp pipeline_reads=0",
            before: ""
        ),
        .. Split(
            "inter=7000 fastinter=700 downinter=700 rise=7 fall=7 check_timeout=70000 check_user=trust_user "
                + "check_password=other check_dbname=postgres check_query=values(1)",
            Check
        ),
        .. Split(
            "reads_consistency=session reads_wait=70 reads_on_primary=7 read_functions=f write_functions=f "
                + "max_lag=7000 lag_inter=700",
            "reads=statement check_user=postgres"
        ),
        ("password_file=FILES/first.key", "user=trust_user"),
        ("password_command='echo other'", "user=trust_user"),
        .. Split("password_lifetime=700 password_timeout=70", "user=trust_user password_command=hostname"),
    ];

    /// <summary>A change of these keys needs more than one plain PostgreSQL, or affects all entries.</summary>
    private static readonly string[] s_untried =
    [
        "port",
        "listen",
        "scope",
        "max_host_connections",
        "identity",
        "server_tls_sslnegotiation",
        "server_tls_ca_file",
        "server_tls_cert_file",
        "server_tls_key_file",
        "check_expect",
        "check_status",
        "agent_port",
        "agent_inter",
        "follower_reads",
        "move_sessions",
        "virtual_clusters",
        "locality",
        "node_list",
        "node_list_inter",
    ];

    private readonly ProcessChain _chain = new();
    private readonly SharedTempDirectory _files = new();
    private PostgresServer _server = null!;

    public async ValueTask InitializeAsync() => _server = await PostgresServer.StartAsync();

    public async ValueTask DisposeAsync()
    {
        await _chain.DisposeAsync();
        await _server.DisposeAsync();
        _files.Dispose();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Only_the_keys_that_a_server_depends_on_replace_it(bool isRestart)
    {
        (string Change, string Before)[] rows = [.. s_replacing, .. s_keeping];
        Assert.Equal(ReadKeysOfManual().Order(), rows.Select(row => GetKey(row.Change)).Concat(s_untried).Order());
        await File.WriteAllTextAsync(_files["first.key"], new string('a', 64), TestContext.Current.CancellationToken);
        await File.WriteAllTextAsync(_files["second.key"], new string('b', 64), TestContext.Current.CancellationToken);
        Configure("unchanged", "");
        foreach (var (change, before) in rows)
            Configure(GetKey(change), before);
        await _chain.StartAsync();
        // The first process may be the last release, which would refuse to reload newer keys.
        if (!isRestart)
            await _chain.RestartCompletelyAsync();
        var backends = await GetBackendsAsync();

        foreach (var (change, before) in rows)
            Configure(GetKey(change), $"{before} {change}");
        await (isRestart ? _chain.RestartCompletelyAsync() : _chain.Current.ReloadAsync(_chain.Config));

        var replaced = (await GetBackendsAsync()).Except(backends).Select(backend => backend.Entry).ToHashSet();
        replaced.SymmetricExceptWith(s_replacing.Select(row => GetKey(row.Change)));
        Assert.True(replaced.Count == 0, $"Unexpected effect of {string.Join(' ', replaced)}\n{_chain.Current.Log}");
    }

    [Fact]
    public async Task A_session_keeps_its_server_and_the_next_client_gets_the_new_options()
    {
        Configure("app", "pool_mode=session");
        await _chain.StartAsync();
        await using (var client = await _chain.Current.ConnectAsync())
        {
            var backend = await client.ScalarAsync(BackendSql);
            Configure("app", "pool_mode=session options='-c work_mem=777'");
            await _chain.RestartCompletelyAsync();
            Assert.Equal(backend, await client.ScalarAsync(BackendSql));
        }

        await using var next = await _chain.Current.ConnectAsync();
        Assert.Equal("777kB", await next.ScalarAsync("show work_mem"));
    }

    [Fact]
    public async Task An_unchanged_entry_with_options_loses_no_session_to_server_fast_close()
    {
        _chain.Config.Settings["server_fast_close"] = "1";
        Configure("app", "pool_mode=session options='-c work_mem=777'");
        await _chain.StartAsync();
        await using var client = await _chain.Current.ConnectAsync();
        var backend = await client.ScalarAsync(BackendSql);

        await _chain.RestartCompletelyAsync();
        await _chain.RestartCompletelyAsync();

        Assert.Equal(backend, await client.ScalarAsync($"{BackendSql} from pg_sleep(1)"));
        Assert.Equal(backend, await client.ScalarAsync(BackendSql));
    }

    private static IEnumerable<(string, string)> Split(string changes, string before) =>
        changes.Split(' ').Select(change => (change, before));

    private static string GetKey(string change) => change[..change.IndexOf('=', StringComparison.Ordinal)];

    /// <summary>These tables are generated from the product's list of keys.</summary>
    private static IEnumerable<string> ReadKeysOfManual() =>
        File.ReadLines(Path.Combine(DcpBinary.Root, "docs/settings.md"))
            .SkipWhile(line => line != "## [databases]")
            .TakeWhile(line => line != "## [users]")
            .Where(line => line.StartsWith("| `", StringComparison.Ordinal))
            .SelectMany(line => KeyName().Matches(line.Split('|')[1]))
            .Select(match => match.Groups[1].Value);

    [GeneratedRegex("`([a-z_]+)`")]
    private static partial Regex KeyName();

    /// <summary>A later value of a key overrides an earlier one.</summary>
    private void Configure(string name, string keys) =>
        _chain.Config.Databases[name] = $"host=127.0.0.1 port={_server.Port} dbname=app pool_size=1 {keys}".Replace(
            "FILES",
            _files.Path,
            StringComparison.Ordinal
        );

    private async Task<List<(string Entry, string? Backend)>> GetBackendsAsync()
    {
        List<(string, string?)> backends = [];
        foreach (var entry in _chain.Config.Databases.Keys)
        {
            await using var client = await _chain.Current.ConnectAsync(entry);
            backends.Add((entry, await client.ScalarAsync(BackendSql)));
        }

        return backends;
    }
}
