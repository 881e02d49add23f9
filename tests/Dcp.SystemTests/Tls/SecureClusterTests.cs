using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.Tls;

/// <summary>
/// Certificates on both sides of dcp, with a separate client certificate for each user's server connections.
/// </summary>
public sealed class SecureClusterTests(CertificateFixture fixture) : IClassFixture<CertificateFixture>
{
    private const string WhoAmISql = "select current_user, client_dn from pg_stat_ssl where pid = pg_backend_pid()";

    [Theory]
    [InlineData("alice")]
    [InlineData("bob")]
    public async Task Each_user_reaches_the_database_by_a_certificate_of_its_own(string user)
    {
        await using var pooler = await DcpProcess.StartAsync(fixture.CreateConfig());

        Assert.Equal(
            $"{user}|/O=Cockroach/CN={user}",
            (await fixture.QueryAsync(pooler, user, WhoAmISql)).EnsureSuccess().Output.Trim()
        );
    }

    [Theory]
    [InlineData(
        "nofile",
        "no usable TLS client certificate for user \"nofile\": client.nofile.crt: No such file or directory"
    )]
    [InlineData("expired", "no usable TLS client certificate for user \"expired\": client.expired.crt: expired at ")]
    [InlineData("openkey", "client.openkey.key: the private key has mode 0644, which is too permissive")]
    [InlineData("closedkey", "client.closedkey.key: cannot be read: Permission denied")]
    [InlineData("foreign", "the database rejected the TLS certificate of user \"foreign\": unknown ca")]
    [InlineData("other", "certificate authentication failed for user \"other\"")]
    [InlineData("..alice", "the user name is not valid in a file name: allowed characters are up to 63 ASCII letters")]
    public async Task A_broken_certificate_affects_only_its_user(string user, string expected)
    {
        await using var pooler = await DcpProcess.StartAsync(fixture.CreateConfig());

        var rejectedLogin = await fixture.QueryAsync(pooler, user, "select 1");

        Assert.NotEqual(0, rejectedLogin.ExitCode);
        Assert.Contains(expected, rejectedLogin.Error, StringComparison.Ordinal);
        Assert.DoesNotContain(fixture.GetPath(""), rejectedLogin.Error, StringComparison.Ordinal);
        Assert.Equal("1", (await fixture.QueryAsync(pooler, "alice", "select 1")).EnsureSuccess().Output.Trim());
        if (user == "nofile")
            await pooler.WaitForLogAsync(fixture.GetPath("client.nofile.crt"));
    }

    /// <summary>
    /// The database closes the connection because of the client certificate; in TLS 1.3 the handshake is already
    /// complete for dcp by then. Other clients must not be affected.
    /// </summary>
    [Fact]
    public async Task A_rejected_client_certificate_does_not_count_as_a_host_failure()
    {
        await using var pooler = await DcpProcess.StartAsync(fixture.CreateConfig());
        for (var i = 0; i < 20; i++)
        {
            var rejectedLogin = await fixture.QueryAsync(pooler, "foreign", "select 1");
            Assert.Contains(
                "the database rejected the TLS certificate of user \"foreign\": unknown ca",
                rejectedLogin.Error,
                StringComparison.Ordinal
            );
        }

        Assert.Equal("0", await GetConnectErrorCountAsync(pooler));
        Assert.Equal("1", (await fixture.QueryAsync(pooler, "alice", "select 1")).EnsureSuccess().Output.Trim());
    }

    [Fact]
    public async Task A_silent_close_after_a_certificate_counts_as_its_rejection()
    {
        using ResettingTlsServer tlsServer = new(fixture.NodeCertificate, int.MaxValue);
        await using var pooler = await StartInFrontOfAsync(tlsServer);

        Assert.Contains(
            "the database rejected the TLS certificate of user \"bob\": connection closed without a response",
            (await fixture.QueryAsync(pooler, "bob", "select 1")).Error,
            StringComparison.Ordinal
        );
        Assert.Equal(2, tlsServer.AcceptedCount);
        Assert.Equal("0", await GetConnectErrorCountAsync(pooler));
    }

    [Fact]
    public async Task A_database_that_dies_after_the_handshake_is_down_and_has_rejected_no_certificate()
    {
        using ResettingTlsServer tlsServer = new(fixture.NodeCertificate, 1);
        await using var pooler = await StartInFrontOfAsync(tlsServer);

        Assert.Contains(
            "is not reachable",
            (await fixture.QueryAsync(pooler, "bob", "select 1")).Error,
            StringComparison.Ordinal
        );
        await Eventually.MatchAsync(
            () => GetConnectErrorCountAsync(pooler),
            errorCount => errorCount != "0",
            seconds: 30
        );
    }

    private Task<PoolerProcess> StartInFrontOfAsync(ResettingTlsServer tlsServer)
    {
        var config = fixture.CreateConfig(("query_wait_timeout", 120));
        config.Databases["app"] = $"host={CertificateFixture.DatabaseAddress} port={tlsServer.Port}";
        return DcpProcess.StartAsync(config);
    }

    [Fact]
    public async Task A_certificate_added_later_is_loaded_at_the_next_reload()
    {
        await using var pooler = await DcpProcess.StartAsync(fixture.CreateConfig());
        Assert.NotEqual(0, (await fixture.QueryAsync(pooler, "late", "select 1")).ExitCode);
        fixture.Issue("late");
        await fixture.ChangeOwnerAsync();
        await ReloadAsync(pooler);

        Assert.Equal(
            "late|/O=Cockroach/CN=late",
            (await fixture.QueryAsync(pooler, "late", WhoAmISql)).EnsureSuccess().Output.Trim()
        );
    }

    [Fact]
    public async Task A_renewed_certificate_is_used_by_new_server_connections_after_a_reload()
    {
        const string serialSql = "select client_serial from pg_stat_ssl where pid = pg_backend_pid()";
        await using var pooler = await DcpProcess.StartAsync(fixture.CreateConfig(("default_pool_size", 1)));
        var oldSerial = (await fixture.QueryAsync(pooler, "renewed", serialSql)).EnsureSuccess().Output;
        fixture.Issue("renewed");
        await fixture.ChangeOwnerAsync();
        await ReloadAsync(pooler);
        Assert.Equal(oldSerial, (await fixture.QueryAsync(pooler, "renewed", serialSql)).EnsureSuccess().Output);
        await ConsoleAsync(pooler, "RECONNECT");

        Assert.NotEqual(oldSerial, (await fixture.QueryAsync(pooler, "renewed", serialSql)).EnsureSuccess().Output);
    }

    [Fact]
    public async Task A_user_without_LOGIN_gets_the_error_of_the_database()
    {
        await using var pooler = await DcpProcess.StartAsync(fixture.CreateConfig());
        (await fixture.QueryAsync(pooler, "leaver", "select 1")).EnsureSuccess();
        await using (var connection = await fixture.Server.ConnectAsync("postgres", Users.Admin))
            await connection.ExecuteAsync("alter role leaver nologin");
        await ConsoleAsync(pooler, "RECONNECT");

        Assert.Contains(
            "role \"leaver\" is not permitted to log in",
            (await fixture.QueryAsync(pooler, "leaver", "select 1")).Error,
            StringComparison.Ordinal
        );
        (await fixture.QueryAsync(pooler, "bob", "select 1")).EnsureSuccess();
    }

    [Fact]
    public async Task A_forced_user_has_its_own_certificate_and_not_the_clients()
    {
        var config = fixture.CreateConfig();
        config.Databases["app"] += " user=bob";
        await using var pooler = await DcpProcess.StartAsync(config);

        Assert.Equal(
            "bob|/O=Cockroach/CN=bob",
            (await fixture.QueryAsync(pooler, "alice", WhoAmISql)).EnsureSuccess().Output.Trim()
        );
    }

    [Theory]
    [InlineData("host", "does not match host name 127.0.0.3")]
    [InlineData("authority", "is not trusted")]
    public async Task A_database_with_a_wrong_certificate_is_rejected_and_the_log_reports_why(
        string wrongPart,
        string expected
    )
    {
        var config = fixture.CreateConfig();
        if (wrongPart == "host")
            config.Databases["app"] = config
                .Databases["app"]
                .Replace(
                    CertificateFixture.DatabaseAddress,
                    CertificateFixture.WrongDatabaseAddress,
                    StringComparison.Ordinal
                );
        else
            config.Settings["server_tls_ca_file"] = fixture.GetPath("elsewhere.crt");
        await using var pooler = await DcpProcess.StartAsync(config);

        Assert.Contains(
            "could not verify the certificate of the database host",
            (await fixture.QueryAsync(pooler, "alice", "select 1")).Error,
            StringComparison.Ordinal
        );
        await pooler.WaitForLogAsync("certificate verify failed: the certificate (CN=node, O=Cockroach) " + expected);
    }

    [Fact]
    public async Task Client_and_pooler_verify_each_other_s_certificates()
    {
        await using var pooler = await DcpProcess.StartAsync(fixture.CreateConfig());

        Assert.Contains(
            "certificate authentication failed",
            (await fixture.QueryAsync(pooler, "alice", "select 1", "sslcert=none")).Error,
            StringComparison.Ordinal
        );
        var bobOptions = $"sslcert={fixture.GetPath("client.bob.crt")} sslkey={fixture.GetPath("client.bob.key")}";
        Assert.Contains(
            "certificate authentication failed",
            (await fixture.QueryAsync(pooler, "alice", "select 1", bobOptions)).Error,
            StringComparison.Ordinal
        );
        await pooler.WaitForLogAsync("TLS client certificate required");
        await pooler.WaitForLogAsync("TLS certificate name mismatch");

        var foreignOptions =
            $"sslcert={fixture.GetPath("client.foreign.crt")} sslkey={fixture.GetPath("client.foreign.key")}";
        Assert.NotEqual(0, (await fixture.QueryAsync(pooler, "bob", "select 1", foreignOptions)).ExitCode);
        await pooler.WaitForLogAsync("the certificate (CN=foreign, O=Cockroach) is not trusted");
        var expiredOptions =
            $"sslcert={fixture.GetPath("client.expired.crt")} sslkey={fixture.GetPath("client.expired.key")}";
        Assert.NotEqual(0, (await fixture.QueryAsync(pooler, "bob", "select 1", expiredOptions)).ExitCode);
        await pooler.WaitForLogAsync("the certificate (CN=expired, O=Cockroach) is not trusted");

        Assert.Contains(
            "certificate verify failed",
            (
                await fixture.QueryAsync(pooler, "bob", "select 1", $"sslrootcert={fixture.GetPath("elsewhere.crt")}")
            ).Error,
            StringComparison.Ordinal
        );
        Assert.Contains(
            "does not match host name",
            (await fixture.QueryAsync(pooler, "bob", "select 1", "host=127.0.0.1")).Error,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_query_is_canceled_over_a_connection_with_the_users_certificate()
    {
        await using var pooler = await DcpProcess.StartAsync(fixture.CreateConfig());
        await using NpgsqlConnection client = new(
            $"Host={CertificateFixture.Vip};Port={pooler.Port};Database=app;Username=bob;Password={Users.Password};SSL Mode=VerifyFull;Root Certificate={fixture.AuthorityPath};Pooling=false;Timeout=60;Command Timeout=90;Cancellation Timeout=30000"
        );
        await client.OpenAsync(TestContext.Current.CancellationToken);
        await using NpgsqlCommand sleepCommand = new("select pg_sleep(60)", client);
        Task sleepTask = sleepCommand.ExecuteNonQueryAsync(TestContext.Current.CancellationToken);
        await using var admin = await fixture.Server.ConnectAsync("postgres", Users.Admin);
        await Eventually.EqualAsync("1", () =>
            admin.ScalarAsync("select count(*) from pg_stat_activity where usename = 'bob' and wait_event = 'PgSleep'")
        );
        sleepCommand.Cancel();

        var cancelError = await Assert.ThrowsAsync<OperationCanceledException>(() => sleepTask);
        Assert.Equal(
            PostgresErrorCodes.QueryCanceled,
            Assert.IsType<PostgresException>(cancelError.InnerException).SqlState
        );
    }

    private static async Task ReloadAsync(PoolerProcess pooler)
    {
        pooler.Signal(Signals.Hup);
        await pooler.WaitForLogAsync("configuration reloaded");
    }

    /// <summary>Runs a console command over the Unix socket, because TCP requires TLS here.</summary>
    private static async Task<string> ConsoleAsync(PoolerProcess pooler, string command) =>
        (
            await Tool.PsqlAsync(
                $"host={pooler.Directory} port={pooler.Port} dbname=pgbouncer user={Users.Admin}",
                command
            )
        )
            .EnsureSuccess()
            .Output;

    /// <summary>Attempts to reach the one target that failed, as SHOW TARGETS counts them.</summary>
    private static async Task<string> GetConnectErrorCountAsync(PoolerProcess pooler) =>
        (await ConsoleAsync(pooler, "SHOW TARGETS")).Split('|')[14];
}
