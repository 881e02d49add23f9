using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.Secure;

/// <summary>Certificates on both sides of dcp, and each user's own towards the database.</summary>
public sealed class SecureClusterTests(SecureSite site) : IClassFixture<SecureSite>
{
    private const string WhoAmI = "select current_user, client_dn from pg_stat_ssl where pid = pg_backend_pid()";

    [Theory]
    [InlineData("alice")]
    [InlineData("bob")]
    public async Task Each_user_reaches_the_database_by_a_certificate_of_its_own(string user)
    {
        await using var pooler = await DcpProcess.StartAsync(site.Configure());

        Assert.Equal(
            $"{user}|/O=Cockroach/CN={user}",
            (await site.AskAsync(pooler, user, WhoAmI)).EnsureSuccess().Output.Trim()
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
        await using var pooler = await DcpProcess.StartAsync(site.Configure());

        var refused = await site.AskAsync(pooler, user, "select 1");

        Assert.NotEqual(0, refused.ExitCode);
        Assert.Contains(expected, refused.Error, StringComparison.Ordinal);
        Assert.DoesNotContain(site.PathOf(""), refused.Error, StringComparison.Ordinal);
        Assert.Equal("1", (await site.AskAsync(pooler, "alice", "select 1")).EnsureSuccess().Output.Trim());
        if (user == "nofile")
            await pooler.WaitForLogAsync(site.PathOf("client.nofile.crt"));
    }

    /// <summary>
    /// The database closes the connection because of the client certificate; in TLS 1.3 the handshake is already
    /// complete for dcp by then. Other clients must not be affected.
    /// </summary>
    [Fact]
    public async Task A_certificate_that_the_database_does_not_take_is_no_failure_of_the_host()
    {
        await using var pooler = await DcpProcess.StartAsync(site.Configure());
        for (var i = 0; i < 20; i++)
        {
            var refused = await site.AskAsync(pooler, "foreign", "select 1");
            Assert.Contains(
                "the database rejected the TLS certificate of user \"foreign\": unknown ca",
                refused.Error,
                StringComparison.Ordinal
            );
        }

        Assert.Equal("0", await ConnectErrorsAsync(pooler));
        Assert.Equal("1", (await site.AskAsync(pooler, "alice", "select 1")).EnsureSuccess().Output.Trim());
    }

    [Fact]
    public async Task A_database_that_closes_upon_a_certificate_without_a_word_has_refused_it()
    {
        using WordlessDatabase database = new(site.NodeCertificate, int.MaxValue);
        await using var pooler = await StartBeforeAsync(database);

        Assert.Contains(
            "the database rejected the TLS certificate of user \"bob\": connection closed without a response",
            (await site.AskAsync(pooler, "bob", "select 1")).Error,
            StringComparison.Ordinal
        );
        Assert.Equal(2, database.Connections);
        Assert.Equal("0", await ConnectErrorsAsync(pooler));
    }

    [Fact]
    public async Task A_database_that_dies_in_that_moment_is_away_and_has_refused_nobody()
    {
        using WordlessDatabase database = new(site.NodeCertificate, 1);
        await using var pooler = await StartBeforeAsync(database);

        Assert.Contains(
            "is not reachable",
            (await site.AskAsync(pooler, "bob", "select 1")).Error,
            StringComparison.Ordinal
        );
        for (var i = 0; i < 600 && await ConnectErrorsAsync(pooler) == "0"; i++)
            await Task.Delay(50, TestContext.Current.CancellationToken);
        Assert.NotEqual("0", await ConnectErrorsAsync(pooler));
    }

    private Task<PoolerProcess> StartBeforeAsync(WordlessDatabase database)
    {
        var config = site.Configure(("query_wait_timeout", 120));
        config.Databases["app"] = $"host={SecureSite.Database} port={database.Port}";
        return DcpProcess.StartAsync(config);
    }

    [Fact]
    public async Task A_certificate_that_comes_later_is_taken_at_the_next_reload()
    {
        await using var pooler = await DcpProcess.StartAsync(site.Configure());
        Assert.NotEqual(0, (await site.AskAsync(pooler, "late", "select 1")).ExitCode);
        site.Issue("late");
        await site.GiveAsync();
        await ReloadAsync(pooler);

        Assert.Equal(
            "late|/O=Cockroach/CN=late",
            (await site.AskAsync(pooler, "late", WhoAmI)).EnsureSuccess().Output.Trim()
        );
    }

    [Fact]
    public async Task A_renewed_certificate_is_shown_by_the_servers_after_a_reload()
    {
        const string serial = "select client_serial from pg_stat_ssl where pid = pg_backend_pid()";
        await using var pooler = await DcpProcess.StartAsync(site.Configure(("default_pool_size", 1)));
        var before = (await site.AskAsync(pooler, "renewed", serial)).EnsureSuccess().Output;
        site.Issue("renewed");
        await site.GiveAsync();
        await ReloadAsync(pooler);
        Assert.Equal(before, (await site.AskAsync(pooler, "renewed", serial)).EnsureSuccess().Output);
        await ConsoleAsync(pooler, "RECONNECT");

        Assert.NotEqual(before, (await site.AskAsync(pooler, "renewed", serial)).EnsureSuccess().Output);
    }

    [Fact]
    public async Task A_user_without_LOGIN_gets_the_error_of_the_database()
    {
        await using var pooler = await DcpProcess.StartAsync(site.Configure());
        (await site.AskAsync(pooler, "leaver", "select 1")).EnsureSuccess();
        await using (var connection = await site.Server.ConnectAsync("postgres", Users.Admin))
            await connection.ExecuteAsync("alter role leaver nologin");
        await ConsoleAsync(pooler, "RECONNECT");

        Assert.Contains(
            "role \"leaver\" is not permitted to log in",
            (await site.AskAsync(pooler, "leaver", "select 1")).Error,
            StringComparison.Ordinal
        );
        (await site.AskAsync(pooler, "bob", "select 1")).EnsureSuccess();
    }

    [Fact]
    public async Task A_forced_user_has_its_own_certificate_and_not_the_clients()
    {
        var config = site.Configure();
        config.Databases["app"] += " user=bob";
        await using var pooler = await DcpProcess.StartAsync(config);

        Assert.Equal(
            "bob|/O=Cockroach/CN=bob",
            (await site.AskAsync(pooler, "alice", WhoAmI)).EnsureSuccess().Output.Trim()
        );
    }

    [Theory]
    [InlineData("host", "does not match host name 127.0.0.3")]
    [InlineData("authority", "is not trusted")]
    public async Task A_database_with_a_wrong_certificate_is_refused_and_the_log_says_why(string wrong, string expected)
    {
        var config = site.Configure();
        if (wrong == "host")
            config.Databases["app"] = config
                .Databases["app"]
                .Replace(SecureSite.Database, SecureSite.WrongDatabase, StringComparison.Ordinal);
        else
            config.Settings["server_tls_ca_file"] = site.PathOf("elsewhere.crt");
        await using var pooler = await DcpProcess.StartAsync(config);

        Assert.Contains(
            "could not verify the certificate of the database host",
            (await site.AskAsync(pooler, "alice", "select 1")).Error,
            StringComparison.Ordinal
        );
        await pooler.WaitForLogAsync("certificate verify failed: the certificate (CN=node, O=Cockroach) " + expected);
    }

    [Fact]
    public async Task A_client_is_checked_by_what_it_shows_and_checks_what_it_is_shown()
    {
        await using var pooler = await DcpProcess.StartAsync(site.Configure());

        Assert.Contains(
            "certificate authentication failed",
            (await site.AskAsync(pooler, "alice", "select 1", "sslcert=none")).Error,
            StringComparison.Ordinal
        );
        var bobs = $"sslcert={site.PathOf("client.bob.crt")} sslkey={site.PathOf("client.bob.key")}";
        Assert.Contains(
            "certificate authentication failed",
            (await site.AskAsync(pooler, "alice", "select 1", bobs)).Error,
            StringComparison.Ordinal
        );
        await pooler.WaitForLogAsync("TLS client certificate required");
        await pooler.WaitForLogAsync("TLS certificate name mismatch");

        var foreign = $"sslcert={site.PathOf("client.foreign.crt")} sslkey={site.PathOf("client.foreign.key")}";
        Assert.NotEqual(0, (await site.AskAsync(pooler, "bob", "select 1", foreign)).ExitCode);
        await pooler.WaitForLogAsync("the certificate (CN=foreign, O=Cockroach) is not trusted");
        var stale = $"sslcert={site.PathOf("client.expired.crt")} sslkey={site.PathOf("client.expired.key")}";
        Assert.NotEqual(0, (await site.AskAsync(pooler, "bob", "select 1", stale)).ExitCode);
        await pooler.WaitForLogAsync("the certificate (CN=expired, O=Cockroach) is not trusted");

        Assert.Contains(
            "certificate verify failed",
            (await site.AskAsync(pooler, "bob", "select 1", $"sslrootcert={site.PathOf("elsewhere.crt")}")).Error,
            StringComparison.Ordinal
        );
        Assert.Contains(
            "does not match host name",
            (await site.AskAsync(pooler, "bob", "select 1", "host=127.0.0.1")).Error,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_query_is_canceled_over_a_connection_with_the_users_certificate()
    {
        await using var pooler = await DcpProcess.StartAsync(site.Configure());
        await using NpgsqlConnection client = new(
            $"Host={SecureSite.Vip};Port={pooler.Port};Database=app;Username=bob;Password={Users.Password};SSL Mode=VerifyFull;Root Certificate={site.Authority};Pooling=false;Timeout=60;Command Timeout=90;Cancellation Timeout=30000"
        );
        await client.OpenAsync(TestContext.Current.CancellationToken);
        await using NpgsqlCommand sleep = new("select pg_sleep(60)", client);
        Task running = sleep.ExecuteNonQueryAsync(TestContext.Current.CancellationToken);
        await using var admin = await site.Server.ConnectAsync("postgres", Users.Admin);
        while (
            await admin.ScalarAsync(
                "select count(*) from pg_stat_activity where usename = 'bob' and wait_event = 'PgSleep'"
            ) != "1"
        )
            await Task.Delay(20, TestContext.Current.CancellationToken);
        sleep.Cancel();

        var canceled = await Assert.ThrowsAsync<OperationCanceledException>(() => running);
        Assert.Equal(
            PostgresErrorCodes.QueryCanceled,
            Assert.IsType<PostgresException>(canceled.InnerException).SqlState
        );
    }

    private static async Task ReloadAsync(PoolerProcess pooler)
    {
        pooler.Signal(Signals.Hup);
        await pooler.WaitForLogAsync("configuration reloaded");
    }

    /// <summary>Over the Unix socket, as nothing comes in over TCP without TLS.</summary>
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
    private static async Task<string> ConnectErrorsAsync(PoolerProcess pooler) =>
        (await ConsoleAsync(pooler, "SHOW TARGETS")).Split('|')[14];
}
