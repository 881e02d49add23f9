using Dcp.SystemTests.Support;
using Npgsql;
using static Dcp.SystemTests.Passthrough.PassthroughScene;

namespace Dcp.SystemTests.Passthrough;

/// <summary>The clients that pass-through authentication admits, and its care for their passwords.</summary>
public sealed class PassthroughLoginTests(PostgresFixture postgres) : IDisposable
{
    private readonly CertificateFiles _files = new();

    public void Dispose() => _files.Dispose();

    [Theory]
    [InlineData(Users.Plain)]
    [InlineData(Users.Md5)]
    [InlineData(Users.Scram)]
    public async Task The_database_checks_the_password_of_a_user_that_dcp_does_not_know(string user)
    {
        var scene = await CreateAsync(postgres.Server, ("auth_file", ""));
        await using var pooler = await DcpProcess.StartAsync(scene.Config);

        Assert.Equal("28P01", await scene.TryAsync(pooler, "guess", user: user));
        Assert.Equal(user, await scene.TryAsync(pooler, Users.Password, "select session_user", user: user));
        Assert.Equal("28P01", await scene.TryAsync(pooler, "guess", user: user));
        Assert.Equal("28P01", await scene.TryAsync(pooler, Users.Password + " ", user: user));
        Assert.DoesNotContain("no user can log in", await pooler.StopAndReadLogAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Without_the_setting_a_correct_password_is_not_enough()
    {
        var scene = await CreateAsync(postgres.Server);
        scene.Config.Settings.Remove("auth_type");
        await using var pooler = await DcpProcess.StartAsync(scene.Config);

        Assert.Equal("28P01", await scene.TryAsync(pooler));
    }

    [Fact]
    public async Task By_default_dcp_asks_for_the_password_only_over_TLS_or_a_Unix_socket()
    {
        var (certificate, key) = _files.Issue("localhost");
        var scene = await CreateAsync(
            postgres.Server,
            ("client_tls_sslmode", "allow"),
            ("client_tls_cert_file", certificate),
            ("client_tls_key_file", key)
        );
        scene.Config.Settings.Remove("auth_passthrough_require_tls");
        await using var pooler = await DcpProcess.StartAsync(scene.Config);
        var conninfo = pooler.Conninfo(user: scene.Role);

        foreach (var option in (string[])["sslmode=require", $"host={pooler.Directory}"])
            (await Tool.PsqlAsync($"{conninfo} {option}", "select 1", password: Password)).EnsureSuccess();
        // psql has no password here, and would complain about that if dcp had asked for one.
        var refusal = await Tool.PsqlAsync(conninfo, "select 1");
        Assert.Contains("SSL required", refusal.Error, StringComparison.Ordinal);
        Assert.Contains("auth_passthrough_require_tls", refusal.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_HBA_rule_selects_it_for_some_users()
    {
        var scene = await CreateAsync(postgres.Server, ("auth_type", "hba"));
        scene.Config.Settings["auth_hba_file"] = _files.Write(
            "hba.conf",
            $"host all {scene.Role} all passthrough\nhost all all all scram-sha-256\n"
        );
        await using var pooler = await DcpProcess.StartAsync(scene.Config);

        Assert.Equal("ok", await scene.TryAsync(pooler));
        Assert.Equal("28P01", await scene.TryAsync(pooler, "guess"));
        Assert.Equal("28P01", await scene.TryAsync(pooler, Users.Password, user: Users.Scram));
    }

    [Fact]
    public async Task A_database_that_trusts_dcp_admits_no_client()
    {
        var scene = await CreateAsync(postgres.Server);
        await using var pooler = await DcpProcess.StartAsync(scene.Config);

        Assert.Equal("28P01", await scene.TryAsync(pooler, "anything", user: Users.Admin));
        Assert.Equal("28P01", await scene.TryAsync(pooler, Users.Password, user: Users.Trust));
        await pooler.WaitForConsoleAsync("SHOW PROBLEMS", problems =>
            problems.Contains("does not ask dcp for a password", StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task Only_a_client_with_the_right_password_learns_why_it_cannot_log_in()
    {
        var scene = await CreateAsync(postgres.Server);
        await using var pooler = await DcpProcess.StartAsync(scene.Config);
        var wrongPassword = await GetErrorAsync("app", scene.Role, "guess");

        Assert.Equal(wrongPassword, await GetErrorAsync("app", "no_such_role", "guess"));
        Assert.Equal(wrongPassword, await GetErrorAsync("no_such_database", scene.Role, "guess"));
        Assert.Equal("3D000", await scene.TryAsync(pooler, database: "no_such_database"));
        foreach (var command in (string[])["SHOW POOLS", "SHOW DATABASES", "SHOW USERS"])
            Assert.DoesNotMatch($"no_such|{scene.Role}", (await pooler.ConsoleAsync(command)).EnsureSuccess().Output);

        async Task<string> GetErrorAsync(string database, string user, string password) =>
            (await Assert.ThrowsAsync<PostgresException>(() => pooler.ConnectAsync(database, user, password))).Message;
    }

    [Fact]
    public async Task A_password_for_one_database_does_not_open_another()
    {
        var scene = await CreateAsync(postgres.Server);
        var closed = await postgres.CreateDatabaseAsync();
        await scene.QueryAsync($"revoke connect on database {closed} from public");
        await using var pooler = await DcpProcess.StartAsync(scene.Config);

        Assert.Equal("ok", await scene.TryAsync(pooler));
        Assert.Equal("42501", await scene.TryAsync(pooler, database: closed));
    }

    [Fact]
    public async Task A_forced_user_serves_clients_that_the_database_has_checked_by_their_own_name()
    {
        var scene = await CreateAsync(postgres.Server);
        scene.Config.Databases["app"] =
            $"host=127.0.0.1 port={postgres.Port} user={Users.Scram} password='{Users.Password}'";
        await using var pooler = await DcpProcess.StartAsync(scene.Config);

        Assert.Equal(Users.Scram, await scene.TryAsync(pooler, sql: "select session_user"));
        Assert.Equal("28P01", await scene.TryAsync(pooler, Users.Password));
        Assert.Equal("28P01", await scene.TryAsync(pooler, "guess", user: Users.Scram));
        var check = await CheckRun.RunAsync(scene.Config);
        Assert.Contains($"privileges of user \"{Users.Scram}\"", check.Output + check.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_console_uses_auth_file_and_not_the_database()
    {
        var scene = await CreateAsync(postgres.Server);
        scene.Config.Settings["stats_users"] = scene.Role;
        await using var pooler = await DcpProcess.StartAsync(scene.Config);

        Assert.Equal("ok", await scene.TryAsync(pooler));
        Assert.Equal("28P01", await scene.TryAsync(pooler, database: "pgbouncer"));
        Assert.Equal("28P01", await scene.TryAsync(pooler, "guess", database: "pgbouncer", user: Users.Admin));
        (await pooler.ConsoleAsync("SHOW VERSION")).EnsureSuccess();
    }

    [Fact]
    public async Task Neither_auth_file_nor_auth_query_overrules_the_database()
    {
        var scene = await CreateAsync(postgres.Server, ("auth_user", Users.Admin), ("auth_query", "select 1/0"));
        scene.Config.Userlist[scene.Role] = "stale";
        await using var pooler = await DcpProcess.StartAsync(scene.Config);

        Assert.Equal("28P01", await scene.TryAsync(pooler, "stale"));
        Assert.Equal("ok", await scene.TryAsync(pooler));
        Assert.Equal("ok", await scene.TryAsync(pooler, Users.Password, user: Users.Scram));
    }

    [Fact]
    public async Task A_role_whose_pool_holds_all_its_connections_can_still_log_in()
    {
        var scene = await CreateAsync(postgres.Server, ("auth_passthrough_ttl", 0), ("max_db_connections", 1));
        await using var pooler = await DcpProcess.StartAsync(scene.Config);
        Assert.Equal("ok", await scene.TryAsync(pooler));
        await scene.AlterAsync("connection limit 1");

        Assert.Equal("ok", await scene.TryAsync(pooler));
        Assert.Equal("28P01", await scene.TryAsync(pooler, "guess"));
    }

    [Theory]
    [InlineData("alter role {role} connection limit 0")]
    [InlineData("alter database {database} connection limit 0")]
    [InlineData("alter role {role} connection limit 1; revoke connect on database {database} from public")]
    public async Task A_role_that_is_locked_out_is_refused_although_its_pool_is_open(string lockOut)
    {
        var (scene, database) = (
            await CreateAsync(postgres.Server, ("auth_passthrough_ttl", 0)),
            await postgres.CreateDatabaseAsync()
        );
        await using var pooler = await DcpProcess.StartAsync(scene.Config);
        Assert.Equal("ok", await scene.TryAsync(pooler, database: database));

        await scene.QueryAsync(
            lockOut
                .Replace("{role}", scene.Role, StringComparison.Ordinal)
                .Replace("{database}", database, StringComparison.Ordinal)
        );

        Assert.Equal("53300", await scene.TryAsync(pooler, database: database));
    }

    [Theory]
    [InlineData("revoke connect on database {database} from public", "42501")]
    [InlineData("select 1", "ok")]
    public async Task A_role_at_its_limit_does_not_get_the_forced_user(string setUp, string resultBelowLimit)
    {
        var (scene, database) = (
            await CreateAsync(postgres.Server, ("auth_passthrough_ttl", 0)),
            await postgres.CreateDatabaseAsync()
        );
        scene.Config.Databases["app"] =
            $"host=127.0.0.1 port={postgres.Port} dbname={database} user={Users.Admin} min_pool_size=1";
        await scene.QueryAsync(setUp.Replace("{database}", database, StringComparison.Ordinal));
        await using var pooler = await DcpProcess.StartAsync(scene.Config);
        await pooler.WaitUntilIdleAsync();
        await using var elsewhere = await Connections.OpenAsync(postgres.Port, "app", scene.Role, Password);
        Assert.Equal(resultBelowLimit, await scene.TryAsync(pooler));

        await scene.AlterAsync("connection limit 1");

        Assert.Equal("53300", await scene.TryAsync(pooler));
    }

    [Fact]
    public async Task Passwords_appear_in_no_log_file_or_console_command()
    {
        var scene = await CreateAsync(postgres.Server, ("verbose", 3));
        await using var pooler = await DcpProcess.StartAsync(scene.Config);
        await using var client = await scene.ConnectAsync(pooler);
        Assert.Equal("28P01", await scene.TryAsync(pooler, NewPassword));

        var fds = (await pooler.ConsoleAsync("SHOW FDS")).EnsureSuccess().Output;
        Assert.Contains(scene.Role, fds, StringComparison.Ordinal);
        List<string> texts = [fds];
        foreach (var name in (string[])["USERS", "DATABASES", "CONFIG", "SOCKETS", "CLIENTS", "SERVERS", "PROBLEMS"])
            texts.Add((await pooler.ConsoleAsync($"SHOW {name}")).EnsureSuccess().Output);
        texts.Add((await Tool.RunAsync("grep", ["-rho", "--devices=skip", ".Secret.", pooler.Directory])).Output);
        await client.CloseAsync();
        texts.Add(await pooler.StopAndReadLogAsync());
        Assert.All(texts, text => Assert.DoesNotContain("-Secret-", text, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_wrong_password_leaves_the_pool_as_it_is()
    {
        var scene = await CreateAsync(postgres.Server, ("max_db_connections", 1), ("max_user_connections", 1));
        await using var pooler = await DcpProcess.StartAsync(scene.Config);
        await using var client = await scene.ConnectAsync(pooler);
        var backend = await GetBackendAsync();

        for (var i = 0; i < 3; i++)
            await scene.GuessAsync(pooler, $"guess{i}");
        Assert.Equal(backend, await GetBackendAsync());
        await scene.TerminateAsync();
        await pooler.WaitForConsoleAsync("SHOW SERVERS", servers => servers.Length == 0);
        Assert.NotEqual(backend, await GetBackendAsync());
        Assert.Equal("ok", await scene.TryAsync(pooler));
        await Eventually.TrueAsync(() => scene.RejectionCount == 3);

        Task<string?> GetBackendAsync() =>
            client.ScalarAsync($"select pid from pg_stat_activity where usename = '{scene.Role}' and state = 'active'");
    }

    [Fact]
    public async Task Many_failed_logins_do_not_exhaust_the_connections_of_the_database()
    {
        await using var server = await PostgresServer.StartAsync(new PostgresOptions { MaxConnections = 12 });
        var scene = await CreateAsync(server, ("auth_passthrough_ttl", 0), ("max_client_conn", 500));
        await using var pooler = await DcpProcess.StartAsync(scene.Config);
        Assert.Equal("ok", await scene.TryAsync(pooler));

        var guesses = Task.WhenAll(
            Enumerable
                .Range(0, 120)
                .Select(i => scene.TryAsync(pooler, $"guess{i}", user: i % 6 == 0 ? scene.Role : $"stranger{i}"))
        );
        do
        {
            Assert.Equal("ok", await scene.TryAsync(pooler));
            Assert.Equal("1", await scene.QueryAsync("select 1"));
        } while (!guesses.IsCompleted);
        Assert.All(await guesses, result => Assert.Equal("28P01", result));
        Assert.DoesNotMatch("too many clients|remaining connection slots", server.Log);
    }

    [Fact]
    public async Task Clients_that_wait_with_the_same_password_share_a_login_to_the_database()
    {
        var scene = await CreateAsync(postgres.Server);
        await using var pooler = await DcpProcess.StartAsync(scene.Config);
        await pooler.ConsoleAsync("PAUSE");
        var logins = Task.WhenAll(Enumerable.Range(0, 30).Select(_ => scene.GuessAsync(pooler)));
        await pooler.WaitForConsoleAsync("SHOW LISTS", lists =>
            lists.Contains("login_clients|30", StringComparison.Ordinal)
        );
        Assert.Equal(0, scene.RejectionCount);

        await pooler.ConsoleAsync("RESUME");
        await logins;
        await Eventually.TrueAsync(() => scene.RejectionCount > 0);
        Assert.InRange(scene.RejectionCount, 1, 29);
    }
}
