using System.Net;
using System.Net.Sockets;
using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.Pooler;

/// <summary>Dead and slow peers, with the real kernel and database.</summary>
public sealed class DeadHostTests(PostgresFixture postgres)
{
    private const string KeepaliveSettingsSql =
        "select concat_ws(' ', current_setting('tcp_keepalives_idle'), current_setting('tcp_keepalives_interval'), "
        + "current_setting('tcp_keepalives_count'), current_setting('tcp_user_timeout'))";

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Both_ends_give_up_on_a_dead_host_whether_or_not_data_is_in_flight()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using BlackholeRelay relay = new(postgres.Port);
        await using var pooler = await DcpProcess.StartAsync(CreateConfig($"host=127.0.0.1 port={relay.Port}"));
        await using var direct = await Connections.OpenAsync(postgres.Port, database, Users.Admin);
        await using var idleClient = await pooler.ConnectAsync(database, Users.Trust);
        await using var runningClient = await pooler.ConnectAsync(database, Users.Trust);
        await direct.ExecuteAsync("select pg_advisory_lock(3)");
        await idleClient.ExecuteAsync("begin; select pg_advisory_xact_lock(1)");
        await runningClient.ExecuteAsync("begin; select pg_advisory_xact_lock(2)");
        var blockedQuery = runningClient.ExecuteAsync("select pg_advisory_xact_lock(3)");
        await direct.WaitUntilWaitingForLockAsync(database);

        relay.DropAllPackets();
        await direct.ExecuteAsync("select pg_advisory_unlock(3)");
        var unacknowledgedQuery = idleClient.ExecuteAsync("select 1");

        await direct.ExecuteAsync("select pg_advisory_lock(1), pg_advisory_lock(2)");
        await Assert.ThrowsAsync<PostgresException>(() => blockedQuery);
        await Assert.ThrowsAsync<PostgresException>(() => unacknowledgedQuery);
    }

    [Fact]
    public async Task A_host_that_can_send_but_not_receive_is_dead()
    {
        await using BlackholeRelay relay = new(postgres.Port);
        await using var pooler = await DcpProcess.StartAsync(CreateConfig($"host=127.0.0.1 port={relay.Port}"));
        await using var client = await pooler.ConnectAsync("app", Users.Trust);
        await client.ExecuteAsync("begin; select 1");

        relay.DropAllPackets();
        relay.SendNotice();

        await Assert.ThrowsAsync<PostgresException>(() => client.ExecuteAsync("select 1"));
        await pooler.WaitForLogAsync("server_keepalive_timeout");
    }

    [Fact]
    public async Task A_COPY_may_wait_for_a_lock_until_its_host_dies()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using BlackholeRelay relay = new(postgres.Port);
        await using var pooler = await DcpProcess.StartAsync(CreateConfig($"host=127.0.0.1 port={relay.Port}"));
        await using var direct = await Connections.OpenAsync(postgres.Port, database, Users.Admin);
        await using var client = await pooler.ConnectAsync(database, Users.Trust);
        await direct.ExecuteAsync("create table t (x text primary key); grant all on t to public");
        await direct.ExecuteAsync("begin; insert into t values (repeat('x', 1000))");
        var load = LoadAsync();
        await Delay.ElapseAsync(TimeSpan.FromSeconds(6));
        Assert.False(load.IsCompleted);

        relay.DropAllPackets();

        await Eventually.TrueAsync(() => load.IsFaulted);
        await pooler.WaitForLogAsync("server_keepalive_timeout");

        async Task LoadAsync()
        {
            await using var writer = await client.BeginTextImportAsync("copy t from stdin", Cancellation);
            while (true)
                await writer.WriteLineAsync(new string('x', 1000));
        }
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_client_that_dies_with_output_in_flight_frees_its_locks_and_a_paused_one_keeps_them()
    {
        var database = await postgres.CreateDatabaseAsync();
        var config = CreateConfig($"host=127.0.0.1 port={postgres.Port} server_keepalive_timeout=0");
        foreach (var name in (string[])["tcp_keepidle", "tcp_keepintvl", "tcp_keepcnt"])
            config.Settings[name] = "5";
        await using var pooler = await DcpProcess.StartAsync(config);
        await using BlackholeRelay relay = new(pooler.Port);
        await using var direct = await Connections.OpenAsync(postgres.Port, database, Users.Admin);
        await using var paused = await pooler.ConnectAsync(database, Users.Trust);
        await using var dying = await Connections.OpenAsync(relay.Port, database, Users.Trust);
        await using NpgsqlCommand export = new("select repeat('x', 100000) from generate_series(1, 1000)", paused);
        await using var reader = await export.ExecuteReaderAsync(Cancellation);
        await direct.ExecuteAsync("select pg_advisory_lock(2)");
        var unanswered = dying.ExecuteAsync("begin; select pg_advisory_xact_lock(1), pg_advisory_xact_lock(2)");
        await direct.WaitUntilWaitingForLockAsync(database);

        relay.DropAllPackets();
        await direct.ExecuteAsync("select pg_advisory_unlock(2)");
        await Delay.ElapseAsync(TimeSpan.FromSeconds(55));
        Assert.Equal("f", await direct.ScalarAsync("select left(pg_try_advisory_lock(1)::text, 1)"));
        await direct.ExecuteAsync("select pg_advisory_lock(1)");

        await pooler.WaitForLogAsync("client host is not responding");
        await Assert.ThrowsAnyAsync<NpgsqlException>(() => unanswered);
        var rowCount = 0;
        while (await reader.ReadAsync(Cancellation))
            rowCount++;
        Assert.Equal(1000, rowCount);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task The_keepalive_settings_alone_find_a_dead_listener_and_a_dead_database()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using BlackholeRelay databaseRelay = new(postgres.Port);
        var config = CreateConfig($"host=127.0.0.1 port={postgres.Port}");
        config.Databases["far"] = $"host=127.0.0.1 port={databaseRelay.Port} dbname=app server_keepalive_timeout=0";
        foreach (var name in (string[])["tcp_keepidle", "tcp_keepintvl", "tcp_keepcnt"])
            config.Settings[name] = "5";
        await using var pooler = await DcpProcess.StartAsync(config);
        await using BlackholeRelay clientRelay = new(pooler.Port);
        await using var direct = await Connections.OpenAsync(postgres.Port, database, Users.Admin);
        await using var listener = await Connections.OpenAsync(clientRelay.Port, database, Users.Trust);
        await using var client = await pooler.ConnectAsync("far", Users.Trust);
        await listener.ExecuteAsync("listen jobs");
        await client.ExecuteAsync("begin; select 1");

        clientRelay.DropAllPackets();
        databaseRelay.DropAllPackets();
        await direct.ExecuteAsync("notify jobs");
        await using NpgsqlCommand query = new("select 1", client) { CommandTimeout = 120 };

        await Assert.ThrowsAsync<PostgresException>(() => query.ExecuteScalarAsync(Cancellation));
        await pooler.WaitForLogAsync("client host is not responding");
    }

    [Fact]
    public async Task A_client_may_stop_reading_for_longer_than_the_timeout()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var pooler = await DcpProcess.StartAsync(CreateConfig($"host=127.0.0.1 port={postgres.Port}"));
        await using var direct = await Connections.OpenAsync(postgres.Port, database, Users.Admin);
        await using var client = await pooler.ConnectAsync(database, Users.Trust);
        await using NpgsqlCommand command = new("select repeat('x', 100000) from generate_series(1, 1000)", client);
        await using var reader = await command.ExecuteReaderAsync(Cancellation);

        await Eventually.EqualAsync("0", () =>
            direct.ScalarAsync(
                $"select count(*) from pg_stat_activity where datname = '{database}' and query like 'select repeat%' "
                    + "and query_start > now() - interval '7 s'"
            )
        );

        var rowCount = 0;
        while (await reader.ReadAsync(Cancellation))
            rowCount++;
        Assert.Equal(1000, rowCount);
    }

    [Fact]
    public async Task Keepalive_settings_are_session_defaults_that_a_reset_restores()
    {
        var config = CreateConfig($"host=127.0.0.1 port={postgres.Port} pool_size=1");
        config.Settings["server_keepalive_timeout"] = "45";
        config.Databases["local"] = $"host={postgres.Server.SocketDirectory} port={postgres.Port} dbname=app";
        await using var pooler = await DcpProcess.StartAsync(config);
        await using var firstClient = await pooler.ConnectAsync("app", Users.Trust);
        await using var secondClient = await pooler.ConnectAsync("app", Users.Trust);
        await using var unixSocketClient = await pooler.ConnectAsync("local", Users.Trust);
        const string poolerDefaults = "3 3 14 45000";

        // The computed name makes dcp query all settings.
        await firstClient.ExecuteAsync("select set_config('tcp_keepalives_' || lower('IDLE'), '99', false)");
        Assert.Equal(poolerDefaults, await secondClient.ScalarAsync(KeepaliveSettingsSql));
        Assert.Equal("99 3 14 45000", await firstClient.ScalarAsync(KeepaliveSettingsSql));
        Assert.Equal(
            "tcp_keepalives_idle",
            await firstClient.ScalarAsync(
                "select string_agg(name, ',') from pg_settings where name like 'tcp%' and source = 'session'"
            )
        );
        await firstClient.ExecuteAsync("reset all");
        Assert.Equal(poolerDefaults, await firstClient.ScalarAsync(KeepaliveSettingsSql));
        await firstClient.ExecuteAsync("discard all");
        Assert.Equal(poolerDefaults, await firstClient.ScalarAsync(KeepaliveSettingsSql));
        Assert.Equal("0 0 0 0", await unixSocketClient.ScalarAsync(KeepaliveSettingsSql));
    }

    private PoolerConfig CreateConfig(string entry)
    {
        var config = PoolerConfig.For(postgres.Server, ("server_keepalive_timeout", 4));
        config.Databases["*"] = entry;
        return config;
    }

    /// <summary>A relay whose sockets can drop all packets, so that it is a dead host to both ends.</summary>
    private sealed class BlackholeRelay : IAsyncDisposable
    {
        private const int SolIp = 0,
            IpMinTtl = 21;

        private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
        private readonly CancellationTokenSource _stopSource = new();
        private readonly List<Socket> _sockets = [];
        private readonly List<Task> _copyTasks = [];
        private readonly Task _acceptLoop;

        internal BlackholeRelay(int targetPort)
        {
            _listener.Start();
            _acceptLoop = AcceptAsync(targetPort);
        }

        internal int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

        internal void DropAllPackets()
        {
            // The kernel drops packets whose TTL is below this minimum. Unlike a socket filter, this needs no root.
            lock (_sockets)
            {
                foreach (var socket in _sockets)
                    socket.SetRawSocketOption(SolIp, IpMinTtl, BitConverter.GetBytes(255));
            }
        }

        /// <summary>Sends the clients a notice, which the kernel repeats until it is acknowledged.</summary>
        internal void SendNotice()
        {
            lock (_sockets)
            {
                foreach (var socket in _sockets.Where(socket => socket.LocalEndPoint!.Equals(_listener.LocalEndpoint)))
                    socket.Send("N\0\0\0\u0018SNOTICE\0C00000\0Mhi\0\0"u8);
            }
        }

        public async ValueTask DisposeAsync()
        {
            await _stopSource.CancelAsync();
            await _acceptLoop.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await Task.WhenAll(_copyTasks).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _sockets.ForEach(socket => socket.Dispose());
            _listener.Dispose();
            _stopSource.Dispose();
        }

        private async Task AcceptAsync(int targetPort)
        {
            while (true)
            {
                var clientSocket = await _listener.AcceptSocketAsync(_stopSource.Token);
                Socket serverSocket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
                lock (_sockets)
                    _sockets.AddRange([clientSocket, serverSocket]);
                await serverSocket.ConnectAsync(IPAddress.Loopback, targetPort, _stopSource.Token);
                _copyTasks.AddRange([CopyAsync(clientSocket, serverSocket), CopyAsync(serverSocket, clientSocket)]);
            }
        }

        private async Task CopyAsync(Socket from, Socket to)
        {
            await using NetworkStream source = new(from),
                destination = new(to);
            await source.CopyToAsync(destination, _stopSource.Token);
        }
    }
}
