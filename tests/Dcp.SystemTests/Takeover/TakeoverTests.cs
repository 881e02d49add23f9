using System.Net;
using Dcp.SystemTests.Support;
using Npgsql;
using Npgsql.Replication;

namespace Dcp.SystemTests.Takeover;

/// <summary>
/// The state that the new process of <c>-R</c> takes over, and the state that the old one keeps until its end.
/// </summary>
public sealed class TakeoverTests(PostgresFixture postgres) : IDisposable
{
    private readonly SharedTempDirectory _socketDirectory = new();
    private readonly CertificateFiles _certificates = new();

    public void Dispose()
    {
        _certificates.Dispose();
        _socketDirectory.Dispose();
    }

    [Fact]
    public async Task Encrypted_clients_are_transferred_with_their_TLS_state()
    {
        var database = await postgres.CreateDatabaseAsync();
        var (certificate, key) = _certificates.Issue("localhost");
        var config = CreateSharedConfig(
            ("client_tls_sslmode", "allow"),
            ("client_tls_cert_file", certificate),
            ("client_tls_key_file", key),
            ("pool_mode", "session")
        );
        await using var oldPooler = await DcpProcess.StartAsync(config);
        var connectionString =
            $"{Connections.GetConnectionString(oldPooler.Port, database, Users.Trust)};SSL Mode=Require";
        await using NpgsqlConnection idleClient = new(connectionString);
        await idleClient.OpenAsync(TestContext.Current.CancellationToken);
        await using NpgsqlConnection busyClient = new(connectionString);
        await busyClient.OpenAsync(TestContext.Current.CancellationToken);
        await busyClient.ExecuteAsync("create temp table mine as select 1 as one");
        var serverPid = await busyClient.ScalarAsync("select pg_backend_pid()");

        await using var successor = await DcpProcess.TakeOverAsync(config, oldPooler);
        Assert.Equal(0, await oldPooler.WaitForExitAsync());
        await successor.WaitForLogAsync("takeover is complete: 2 clients");
        Assert.Equal("1", await idleClient.ScalarAsync("select 1"));
        Assert.Equal("1", await busyClient.ScalarAsync("select one from mine"));
        Assert.Equal(serverPid, await busyClient.ScalarAsync("select pg_backend_pid()"));
        Assert.Equal("100000", await busyClient.ScalarAsync("select length(repeat('x', 100000))"));
        Assert.Contains(
            "TLSv1.3/TLS_AES_256_GCM_SHA384",
            (await successor.ConsoleAsync("SHOW CLIENTS")).Output,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Clients_behind_a_load_balancer_keep_their_own_address()
    {
        var config = CreateSharedConfig(("accept_proxy_from", "127.0.0.1"), ("application_name_add_host", 1));
        await using var oldPooler = await DcpProcess.StartAsync(config);
        var port = Ports.Reserve();
        var balancerConfig = PoolerConfig.For(postgres.Server);
        balancerConfig.ExtraSections =
            $"[frontend in]\nbind = 127.0.0.1:{port}\nserver dcp = 127.0.0.1:{oldPooler.Port} send_proxy_v2\n";
        await using var balancer = await DcpProcess.StartAsync(balancerConfig);
        await using var client = await Connections.OpenAsync(port, "app", Users.Trust);
        var applicationName = (await client.ScalarAsync("show application_name"))!;
        var address = applicationName[(applicationName.LastIndexOf(' ') + 1)..].Replace(':', '|');

        await using var successor = await DcpProcess.TakeOverAsync(config, oldPooler);
        Assert.Equal(0, await oldPooler.WaitForExitAsync());
        Assert.Equal("1", await client.ScalarAsync("select 1"));
        var consoleConninfo = $"host={_socketDirectory.Path} port={oldPooler.Port} dbname=pgbouncer user={Users.Admin}";
        Assert.Contains(
            $"|{address}|",
            (await Tool.PsqlAsync(consoleConninfo, "SHOW CLIENTS", password: Users.Password)).EnsureSuccess().Output,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Clients_with_an_older_TLS_stay_with_the_old_process_until_they_leave()
    {
        var database = await postgres.CreateDatabaseAsync();
        var (certificate, key) = _certificates.Issue("localhost");
        var config = CreateSharedConfig(
            ("client_tls_sslmode", "allow"),
            ("client_tls_cert_file", certificate),
            ("client_tls_key_file", key),
            ("client_tls_protocols", "tlsv1.2")
        );
        await using var oldPooler = await DcpProcess.StartAsync(config);
        var connectionString =
            $"{Connections.GetConnectionString(oldPooler.Port, database, Users.Trust)};SSL Mode=Require";
        NpgsqlConnection tlsClient = new(connectionString);
        await tlsClient.OpenAsync(TestContext.Current.CancellationToken);
        await using var plainClient = await oldPooler.ConnectAsync(database);

        await using var successor = await DcpProcess.TakeOverAsync(config, oldPooler);
        await oldPooler.WaitForLogAsync("closing because: taken over by another process");
        Assert.Equal("1", await tlsClient.ScalarAsync("select 1"));
        Assert.Equal("2", await plainClient.ScalarAsync("select 2"));
        Assert.False(oldPooler.HasExited);
        await using (NpgsqlConnection newClient = new(connectionString))
        {
            await newClient.OpenAsync(TestContext.Current.CancellationToken);
            Assert.Equal("3", await newClient.ScalarAsync("select 3"));
        }

        await tlsClient.DisposeAsync();
        Assert.Equal(0, await oldPooler.WaitForExitAsync());
        await successor.WaitForLogAsync("takeover is complete: 1 client,");
        Assert.Equal("4", await plainClient.ScalarAsync("select 4"));
        Assert.Equal(0, await successor.StopAsync(Signals.Int));
    }

    [Fact]
    public async Task Replication_stays_with_the_old_process_until_it_ends()
    {
        var config = CreateSharedConfig();
        await using var oldPooler = await DcpProcess.StartAsync(config);
        LogicalReplicationConnection replication = new(
            Connections.GetConnectionString(oldPooler.Port, "app", Users.Admin)
        );
        await replication.Open(TestContext.Current.CancellationToken);
        var systemId = (await replication.IdentifySystem(TestContext.Current.CancellationToken)).SystemId;

        await using var successor = await DcpProcess.TakeOverAsync(config, oldPooler);
        Assert.Equal(systemId, (await replication.IdentifySystem(TestContext.Current.CancellationToken)).SystemId);
        Assert.False(oldPooler.HasExited);

        await replication.DisposeAsync();
        Assert.Equal(0, await oldPooler.WaitForExitAsync());
    }

    [Fact]
    public async Task A_listening_client_stays_with_the_old_process_and_misses_no_notification()
    {
        var database = await postgres.CreateDatabaseAsync();
        var config = CreateSharedConfig();
        await using var oldPooler = await DcpProcess.StartAsync(config);
        var listener = await oldPooler.ConnectAsync(database);
        await using var otherClient = await oldPooler.ConnectAsync(database);
        List<string> notifications = [];
        listener.Notification += (_, notification) => notifications.Add(notification.Payload);
        await listener.ExecuteAsync("listen a");
        await listener.ExecuteAsync("select 1");

        await using var successor = await DcpProcess.TakeOverAsync(config, oldPooler);
        await oldPooler.WaitForLogAsync("closing because: taken over by another process");
        await using var lateClient = await successor.ConnectAsync(database);
        for (var i = 0; i < 20; i++)
            await (i % 2 == 0 ? otherClient : lateClient).ExecuteAsync($"select pg_notify('a', '{i}')");
        for (var i = 0; i < 60 && notifications.Count < 20; i++)
            await listener.WaitAsync(TimeSpan.FromSeconds(1), TestContext.Current.CancellationToken);
        Assert.Equal(Enumerable.Range(0, 20).Select(i => $"{i}"), notifications);

        // A client that has stopped listening is transferred too.
        Assert.False(oldPooler.HasExited);
        await listener.ExecuteAsync("unlisten *");
        Assert.Equal("1", await listener.ScalarAsync("select 1"));
        Assert.Equal(0, await oldPooler.WaitForExitAsync());
        Assert.Equal("2", await listener.ScalarAsync("select 2"));
        await listener.DisposeAsync();
        Assert.Equal(0, await successor.StopAsync(Signals.Int));
    }

    [Fact]
    public async Task The_unix_socket_is_transferred_with_its_file_and_its_clients()
    {
        var database = await postgres.CreateDatabaseAsync();
        var config = CreateSharedConfig();
        await using var oldPooler = await DcpProcess.StartAsync(config);

        // The Unix socket comes after TCP, for which the start waits.
        await oldPooler.WaitForLogAsync("process up");
        var connectionString =
            $"{Connections.GetConnectionString(oldPooler.Port, database, Users.Trust)};Host={_socketDirectory.Path}";
        await using NpgsqlConnection client = new(connectionString);
        await client.OpenAsync(TestContext.Current.CancellationToken);

        await using var successor = await DcpProcess.TakeOverAsync(config, oldPooler);
        Assert.Equal(0, await oldPooler.WaitForExitAsync());
        Assert.Equal("1", await client.ScalarAsync("select 1"));
        await using NpgsqlConnection newClient = new(connectionString);
        await newClient.OpenAsync(TestContext.Current.CancellationToken);
        Assert.Equal("2", await newClient.ScalarAsync("select 2"));
        Assert.Contains("|unix|", (await successor.ConsoleAsync("SHOW CLIENTS")).Output, StringComparison.Ordinal);

        await newClient.DisposeAsync();
        await client.DisposeAsync();
        Assert.Equal(0, await successor.StopAsync(Signals.Int));
        Assert.False(File.Exists(_socketDirectory[$".s.PGSQL.{oldPooler.Port}"]));
    }

    [Fact]
    public async Task An_open_transaction_ends_in_the_old_process_before_its_client_is_transferred()
    {
        var database = await postgres.CreateDatabaseAsync();
        var config = CreateSharedConfig();
        await using var oldPooler = await DcpProcess.StartAsync(config);
        await using var client = await oldPooler.ConnectAsync(database);
        await client.ExecuteAsync("begin");
        var serverPid = await client.ScalarAsync("select pg_backend_pid()");

        await using var successor = await DcpProcess.TakeOverAsync(config, oldPooler);
        Assert.Equal(serverPid, await client.ScalarAsync("select pg_backend_pid()"));
        Assert.False(oldPooler.HasExited);
        await client.ExecuteAsync("commit");
        Assert.Equal(0, await oldPooler.WaitForExitAsync());
        Assert.Equal("1", await client.ScalarAsync("select 1"));
        Assert.Equal(0, await successor.StopAsync(Signals.Int));
    }

    [Fact]
    public async Task The_web_page_is_transferred_and_clients_of_a_frontend_stay()
    {
        var database = await postgres.CreateDatabaseAsync();
        var (webPort, frontendPort) = (Ports.Reserve(), Ports.Reserve());
        var config = CreateSharedConfig();
        config.ExtraSections = $"""
            [frontend in]
            bind = 127.0.0.1:{frontendPort}
            server here = 127.0.0.1:{postgres.Port}
            [web]
            listen = 127.0.0.1:{webPort}
            """;
        await using var oldPooler = await DcpProcess.StartAsync(config);
        await oldPooler.WaitForLogAsync("(web)");
        var frontendClient = await Connections.OpenAsync(frontendPort, database, Users.Trust);
        await using var pooledClient = await oldPooler.ConnectAsync(database);

        await using var successor = await DcpProcess.TakeOverAsync(config, oldPooler);
        // The old process hands this client over after it has stopped accepting new ones.
        await oldPooler.WaitForLogAsync("closing because: taken over by another process");
        await WaitForPageAsync(webPort);
        Assert.Equal("1", await frontendClient.ScalarAsync("select 1"));
        await using var newClient = await Connections.OpenAsync(frontendPort, database, Users.Trust);
        Assert.Equal("2", await newClient.ScalarAsync("select 2"));
        Assert.Contains("in|", (await successor.ConsoleAsync("SHOW FRONTENDS")).Output, StringComparison.Ordinal);
        Assert.False(oldPooler.HasExited);

        await frontendClient.DisposeAsync();
        Assert.Equal(0, await oldPooler.WaitForExitAsync());
    }

    [Theory]
    [InlineData("io_uring")]
    [InlineData("sockets")]
    public async Task A_successor_that_cannot_start_changes_nothing(string transport)
    {
        var database = await postgres.CreateDatabaseAsync();
        var (webPort, takenPort) = (Ports.Reserve(), postgres.Port);
        var config = CreateSharedConfig(("transport", transport));
        config.ExtraSections = $"[web]\nlisten = 127.0.0.1:{webPort}\n";
        await using var oldPooler = await DcpProcess.StartAsync(config);
        await using var client = await oldPooler.ConnectAsync(database);
        var badConfig = CreateSharedConfig(("transport", transport));
        badConfig.ExtraSections =
            $"[frontend in]\nbind = 127.0.0.1:{takenPort}\nserver here = 127.0.0.1:{postgres.Port}\n{config.ExtraSections}";

        await using (
            var failingSuccessor = await DcpProcess.StartWithCommandAsync(
                badConfig,
                command => [.. command, "-R"],
                oldPooler.Port
            )
        )
        {
            Assert.NotEqual(0, await failingSuccessor.WaitForExitAsync());
            Assert.Contains("cannot listen on", failingSuccessor.Log, StringComparison.Ordinal);
        }

        await oldPooler.WaitForLogAsync(
            "the process that requested the takeover has disconnected; nothing has changed"
        );
        Assert.Equal("1", await client.ScalarAsync("select 1"));
        await using var newClient = await oldPooler.ConnectAsync(database);
        await WaitForPageAsync(webPort);

        // A successor with a valid configuration can still take over.
        await using var successor = await DcpProcess.TakeOverAsync(config, oldPooler);
        Assert.Equal(0, await oldPooler.WaitForExitAsync());
        Assert.Equal("2", await client.ScalarAsync("select 2"));
        Assert.Equal("3", await newClient.ScalarAsync("select 3"));
        Assert.Equal(0, await successor.StopAsync(Signals.Int));
    }

    [Fact]
    public async Task Without_an_old_process_a_takeover_starts_as_usual()
    {
        var config = CreateSharedConfig();
        await using var pooler = await DcpProcess.StartWithCommandAsync(config, command => [.. command, "-R"]);
        await pooler.WaitForLogAsync("no running process to take over from, starting normally");
        await using var client = await pooler.ConnectAsync();
        Assert.Equal("1", await client.ScalarAsync("select 1"));
    }

    [Fact]
    public async Task The_successor_owns_the_pidfile_until_it_exits()
    {
        var pidFile = _socketDirectory["pooler.pid"];
        var config = CreateSharedConfig(("pidfile", pidFile));
        await using var oldPooler = await DcpProcess.StartAsync(config);
        Assert.Equal($"{oldPooler.Pid}\n", await File.ReadAllTextAsync(pidFile, TestContext.Current.CancellationToken));

        await using var successor = await DcpProcess.TakeOverAsync(config, oldPooler);
        Assert.Equal(0, await oldPooler.WaitForExitAsync());
        Assert.Equal($"{successor.Pid}\n", await File.ReadAllTextAsync(pidFile, TestContext.Current.CancellationToken));
        Assert.Equal(0, await successor.StopAsync(Signals.Int));
        Assert.False(File.Exists(pidFile));
    }

    [Fact]
    public async Task Tracked_session_state_survives_a_takeover()
    {
        var database = await postgres.CreateDatabaseAsync();
        var config = CreateSharedConfig(("transaction_state", "follow"), ("default_pool_size", 1));
        await using var oldPooler = await DcpProcess.StartAsync(config);
        await using var client = await oldPooler.ConnectAsync(database);
        await using var otherClient = await oldPooler.ConnectAsync(database);
        await client.ExecuteAsync("set work_mem to '7MB'");
        await client.ExecuteAsync("prepare seven as select 7");

        await using var successor = await DcpProcess.TakeOverAsync(config, oldPooler);
        Assert.Equal(0, await oldPooler.WaitForExitAsync());
        Assert.NotEqual("7MB", await otherClient.ScalarAsync("show work_mem"));
        Assert.Equal("7MB", await client.ScalarAsync("show work_mem"));
        Assert.Equal("7", await client.ScalarAsync("execute seven"));

        // The same holds for settings changed after the takeover.
        await client.ExecuteAsync("set work_mem to '8MB'");
        Assert.NotEqual("8MB", await otherClient.ScalarAsync("show work_mem"));
        Assert.Equal("8MB", await client.ScalarAsync("show work_mem"));
        Assert.Equal(0, await successor.StopAsync(Signals.Int));
    }

    [Theory]
    [InlineData("session")]
    [InlineData("transaction")]
    public async Task RESET_still_restores_the_startup_parameters_after_a_takeover(string poolMode)
    {
        var database = await postgres.CreateDatabaseAsync();
        var config = CreateSharedConfig(("pool_mode", poolMode), ("ignore_startup_parameters", ""));
        await using var oldPooler = await DcpProcess.StartAsync(config);
        await using NpgsqlConnection client = new(
            $"{Connections.GetConnectionString(oldPooler.Port, database, Users.Trust)};Options='-c datestyle=German -c work_mem=5MB'"
        );
        await client.OpenAsync(TestContext.Current.CancellationToken);
        await client.ExecuteAsync("set datestyle to 'ISO, MDY'");
        await client.ExecuteAsync("set work_mem to '7MB'");

        await using var successor = await DcpProcess.TakeOverAsync(config, oldPooler);
        Assert.Equal(0, await oldPooler.WaitForExitAsync());
        Assert.Equal("ISO, MDY", await client.ScalarAsync("show datestyle"));
        await client.ExecuteAsync("reset datestyle");
        Assert.Equal("German, DMY", client.PostgresParameters["DateStyle"]);
        Assert.Equal("German, DMY", await client.ScalarAsync("show datestyle"));
        Assert.Equal("7MB", await client.ScalarAsync("show work_mem"));
        await client.ExecuteAsync("set work_mem to default");
        Assert.Equal("5MB", await client.ScalarAsync("show work_mem"));
        await client.CloseAsync();
        Assert.Equal(0, await successor.StopAsync(Signals.Int));
    }

    [Fact]
    public async Task A_client_keeps_its_session_on_a_host_that_the_next_process_does_not_know()
    {
        var database = await postgres.CreateDatabaseAsync();
        var config = CreateSharedConfig(("pool_mode", "session"));
        await using var oldPooler = await DcpProcess.StartAsync(config);
        await using var client = await oldPooler.ConnectAsync(database);
        await client.ExecuteAsync("create temp table mine as select 1 as one");

        config.Databases["*"] = $"host=localhost port={postgres.Port}";
        await using var successor = await DcpProcess.TakeOverAsync(config, oldPooler);
        Assert.Equal(0, await oldPooler.WaitForExitAsync());
        Assert.Equal("1", await client.ScalarAsync("select one from mine"));
        await client.CloseAsync();
        await successor.WaitForLogAsync("host removed from the configuration");
        Assert.Equal(0, await successor.StopAsync(Signals.Int));
    }

    [Fact]
    public async Task Session_state_that_is_rejected_is_also_rejected_by_the_next_process()
    {
        var database = await postgres.CreateDatabaseAsync();
        var config = CreateSharedConfig(("transaction_state", "refuse"));
        await using var oldPooler = await DcpProcess.StartAsync(config);
        await using var client = await oldPooler.ConnectAsync(database);
        await Assert.ThrowsAsync<PostgresException>(() => client.ExecuteAsync("listen news"));

        await using var successor = await DcpProcess.TakeOverAsync(config, oldPooler);
        Assert.Equal(0, await oldPooler.WaitForExitAsync());
        await Assert.ThrowsAsync<PostgresException>(() => client.ExecuteAsync("listen news"));
        Assert.Equal(0, await successor.StopAsync(Signals.Int));
    }

    private static async Task WaitForPageAsync(int port)
    {
        using HttpClient httpClient = new();
        await Eventually.TrueAsync(
            async () =>
            {
                try
                {
                    using var page = await httpClient.GetAsync(
                        new Uri($"http://127.0.0.1:{port}/metrics"),
                        TestContext.Current.CancellationToken
                    );
                    Assert.Equal(HttpStatusCode.OK, page.StatusCode);
                    return true;
                }
                catch (HttpRequestException)
                {
                    return false;
                }
            },
            source: "the web server accepts connections"
        );
    }

    private PoolerConfig CreateSharedConfig(params (string, object)[] extraSettings) =>
        PoolerConfig.For(postgres.Server, [("unix_socket_dir", _socketDirectory.Path), .. extraSettings]);
}
