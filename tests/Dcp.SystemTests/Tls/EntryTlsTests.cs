using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.Tls;

/// <summary>Entries with their own TLS settings. They share a host, so nothing else keeps them apart.</summary>
public sealed class EntryTlsTests(TlsDatabase database) : IClassFixture<TlsDatabase>, IDisposable
{
    private const string Encryption = "case when ssl then coalesce(client_dn, 'anonymous') else 'plain' end";
    private const string EncryptionSql = $"select {Encryption} from pg_stat_ssl where pid = pg_backend_pid()";

    private readonly CertificateFiles _wrongCa = new();

    private string Host => $"host=localhost port={database.Server.Port} dbname=app";

    private string Verified =>
        $"server_tls_sslmode=verify-full server_tls_ca_file={database.Certificates.AuthorityPath}";

    public void Dispose() => _wrongCa.Dispose();

    [Fact]
    public async Task Each_entry_uses_its_own_mode_CA_and_certificate()
    {
        var config = CreateConfig();
        (config.Settings["server_tls_cert_file"], config.Settings["server_tls_key_file"]) = database.Certificates.Issue(
            "global"
        );
        config.Databases["plain"] = $"{Host} server_tls_sslmode=disable";
        config.Databases["inherits"] = $"{Host} {Verified}";
        config.Databases["anonymous"] = $"{Host} {Verified} server_tls_cert_file=none";
        config.Databases["*"] = $"{Host} {Presenting("own")}";
        await using var pooler = await DcpProcess.StartAsync(config);

        Assert.Equal("plain", await QueryAsync(pooler, "plain"));
        Assert.Equal("/CN=global", await QueryAsync(pooler, "inherits"));
        Assert.Equal("anonymous", await QueryAsync(pooler, "anonymous"));
        Assert.Equal("/CN=own", await QueryAsync(pooler, "tenant"));
    }

    [Fact]
    public async Task An_entry_that_distrusts_a_host_shares_no_verdict_with_one_that_trusts_it()
    {
        var config = CreateConfig();
        var entry = $"{Host} host=127.0.0.1 user={Users.Trust} check=query inter=200ms check_timeout=60s";
        config.Databases["bad"] = entry;
        config.Databases["good"] = $"{entry} {Verified}";
        config.Databases["missing"] = $"{entry} {Verified} dbname=missing";
        await using var pooler = await DcpProcess.StartAsync(config);

        await pooler.WaitForLogAsync("database \"bad\" is not reachable");
        await pooler.WaitForConsoleAsync("SHOW TARGETS", text =>
            text.Split('\n')
                .Any(row =>
                    row.Contains("good|", StringComparison.Ordinal) && row.Contains("L7OK", StringComparison.Ordinal)
                )
        );
        Assert.Equal("anonymous", await QueryAsync(pooler, "good"));
        var check = await CheckRun.RunAsync(config);

        Assert.Matches("error: database \"bad\".*TLS", check.Error);
        Assert.Matches("error: database \"missing\".*does not exist", check.Error);
        Assert.DoesNotContain("error: database \"good\"", check.Error, StringComparison.Ordinal);
        Assert.DoesNotMatch("\"good\" is not reachable|\"bad\" is reachable", await pooler.StopAndReadLogAsync());
    }

    [Fact]
    public async Task Auth_queries_listeners_and_cancels_use_the_settings_of_their_entry()
    {
        var config = CreateConfig();
        config.Settings["auth_type"] = "scram-sha-256";
        config.Userlist.Remove(Users.Scram);
        var entry = $"{Host} auth_user={TlsDatabase.CertificateUser}";
        config.Databases["app"] = $"{entry} {Presenting(TlsDatabase.CertificateUser)}";
        await using var pooler = await DcpProcess.StartAsync(config);
        await using var admin = await database.Server.ConnectAsync("app", Users.Admin);
        await using var listener = await pooler.ConnectAsync("app", Users.Scram);
        await using var client = await pooler.ConnectAsync("app", Users.Scram);

        await listener.ExecuteAsync("listen news");
        await admin.ExecuteAsync("notify news");
        Assert.True(await listener.WaitAsync(Tool.DefaultTimeout, TestContext.Current.CancellationToken));
        await AssertCancelsAsync(() => Task.CompletedTask);

        // The running statement's host is still the one that the former CA vouches for.
        config.Databases["app"] = entry;
        await AssertCancelsAsync(() => pooler.ReloadAsync(config));

        async Task AssertCancelsAsync(Func<Task> meanwhile)
        {
            await using NpgsqlCommand command = new("select pg_sleep(100)", client);
            var running = command.ExecuteNonQueryAsync(CancellationToken.None);
            await Eventually.TrueAsync(async () =>
                await admin.ScalarAsync("select count(*) from pg_stat_activity where wait_event = 'PgSleep'") == "1"
            );
            await meanwhile();
            command.Cancel();
            var error = await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
            Assert.Equal("57014", Assert.IsType<PostgresException>(error.InnerException).SqlState);
        }
    }

    [Fact]
    public async Task Standbys_are_read_and_monitored_with_the_settings_of_each_entry()
    {
        await using var standby = await database.Server.StartStandbyAsync();
        var config = CreateConfig();
        var entry =
            $"host=127.0.0.1,127.0.0.1 port={database.Server.Port},{standby.Port} dbname=app reads=statement check_user={Users.Admin}";
        config.Databases["plain"] = $"{entry} server_tls_sslmode=disable";
        config.Databases["secure"] = $"{entry} {Presenting("first")}";
        await using var pooler = await DcpProcess.StartAsync(config);
        await using var admin = await standby.ConnectAsync("postgres", Users.Admin);
        await using var plain = await pooler.ConnectAsync("plain");
        await using var secure = await pooler.ConnectAsync("secure");

        await WaitForSessionsAsync("first");
        config.Databases["secure"] = $"{entry} {Presenting("second")}";
        await pooler.ReloadAsync(config);
        await WaitForSessionsAsync("second");

        // Health checks are too short to count.
        Task WaitForSessionsAsync(string name) =>
            Eventually.MatchAsync(
                async () =>
                {
                    await plain.ScalarAsync("select 2");
                    await secure.ScalarAsync("select 2");
                    return await admin.ScalarAsync(
                        $"""
                        select string_agg(distinct usename || ' ' || {Encryption}, ', ')
                        from pg_stat_ssl join pg_stat_activity using (pid)
                        where datname = 'app' and backend_start < now() - interval '0.5s'
                        """
                    );
                },
                sessions =>
                    sessions
                    == $"{Users.Admin} /CN={name}, {Users.Admin} plain, {Users.Trust} /CN={name}, {Users.Trust} plain"
            );
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_reload_or_restart_replaces_only_the_servers_whose_settings_have_changed(bool restarts)
    {
        using SharedTempDirectory sockets = new();
        var config = CreateConfig();
        config.Settings["unix_socket_dir"] = sockets.Path;
        config.Settings["pool_mode"] = "session";
        config.Settings["default_pool_size"] = "1";
        config.Settings["max_db_connections"] = "1";
        config.Databases["kept"] = config.Databases["renamed"] = $"{Host} {Presenting("first")}";
        config.Databases["secured"] = config.Databases["held"] = $"{Host} server_tls_sslmode=disable";
        await using var pooler = await DcpProcess.StartAsync(config);
        var keptPid = await QueryAsync(pooler, "kept", "select pid from pg_stat_ssl where pid = pg_backend_pid()");
        Assert.Equal(
            ("/CN=first", "plain"),
            (await QueryAsync(pooler, "renamed"), await QueryAsync(pooler, "secured"))
        );
        await using var held = await pooler.ConnectAsync("held");
        await held.ExecuteAsync("set app.own = 7");

        config.Databases["renamed"] =
            config.Databases["secured"] =
            config.Databases["held"] =
                $"{Host} {Presenting("second")}";
        await using var successor = restarts ? await DcpProcess.TakeOverAsync(config, pooler) : null;
        await (restarts ? pooler.WaitForExitAsync() : pooler.ReloadAsync(config));

        var current = successor ?? pooler;
        Assert.Equal("7", await held.ScalarAsync("show app.own"));
        await held.CloseAsync();
        foreach (var name in (string[])["renamed", "secured", "held"])
            Assert.Equal("/CN=second", await QueryAsync(current, name));
        Assert.Equal(
            keptPid,
            await QueryAsync(current, "kept", "select pid from pg_stat_ssl where pid = pg_backend_pid()")
        );
    }

    private static async Task<string?> QueryAsync(PoolerProcess pooler, string entry, string sql = EncryptionSql)
    {
        await using var client = await pooler.ConnectAsync(entry);
        return await client.ScalarAsync(sql);
    }

    /// <summary>Any connection that uses the global settings fails.</summary>
    private PoolerConfig CreateConfig() =>
        new()
        {
            Settings = { ["server_tls_sslmode"] = "verify-full", ["server_tls_ca_file"] = _wrongCa.AuthorityPath },
        };

    private string Presenting(string name)
    {
        var (certificate, key) = database.Certificates.Issue(name);
        return $"{Verified} server_tls_cert_file={certificate} server_tls_key_file={key}";
    }
}
