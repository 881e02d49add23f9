using System.Collections.Concurrent;
using System.Globalization;
using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.Pooler;

/// <summary>Listening clients whose server connection has to be replaced, or that are disconnected.</summary>
public sealed class ListenReconnectTests(PostgresFixture postgres) : IDisposable
{
    private readonly CancellationTokenSource _stopSource = new();

    public void Dispose() => _stopSource.Dispose();

    [Fact]
    public async Task Reconnects_and_reloads_under_load_lose_no_notification_and_no_client()
    {
        var database = await postgres.CreateDatabaseAsync();
        var config = PoolerConfig.For(postgres.Server, ("default_pool_size", 2));
        var entry = config.Databases[database] = config.Databases["*"];
        await using var pooler = await DcpProcess.StartAsync(config);
        await using var direct = await postgres.ConnectAsync(database);
        await using var firstClient = await pooler.ConnectAsync(database);
        await using var secondClient = await pooler.ConnectAsync(database);
        ConcurrentQueue<string> directNotifications = RecordNotifications(direct),
            notifications = RecordNotifications(firstClient),
            secondNotifications = RecordNotifications(secondClient);
        foreach (var connection in (NpgsqlConnection[])[direct, firstClient, secondClient])
        {
            await connection.ExecuteAsync("listen a; listen \"B b\"");
            // The next query waits for the handover that follows a LISTEN.
            await connection.ExecuteAsync("select 1");
        }

        var listenerPids = await GetListenerPidsAsync(direct, database);
        var notifyTask = NotifyAsync(database);

        // The database's entry does not change, so the connection stays open.
        config.Settings["server_idle_timeout"] = "300";
        config.Settings["default_pool_size"] = "3";
        await pooler.ReloadAsync(config);
        Assert.Equal(listenerPids, await GetListenerPidsAsync(direct, database));

        for (var round = 0; round < 10; round++)
        {
            if (round % 2 == 0)
            {
                (await pooler.ConsoleAsync("RECONNECT")).EnsureSuccess();
            }
            else
            {
                config.Databases[database] = $"{entry} connect_query='select {round}'";
                await pooler.ReloadAsync(config);
            }

            // Both clients read their pending notifications, because dcp limits a client's backlog.
            foreach (var connection in (NpgsqlConnection[])[firstClient, secondClient])
                Assert.Equal("1", await connection.ScalarAsync("select 1"));
            (await pooler.ConsoleAsync("WAIT_CLOSE")).EnsureSuccess();
            var currentPids = await GetListenerPidsAsync(direct, database);
            Assert.NotEqual(listenerPids, currentPids);
            listenerPids = currentPids;
        }

        await _stopSource.CancelAsync();
        await notifyTask;
        await direct.ExecuteAsync("select pg_notify('a', 'last')");
        await WaitForLastNotificationAsync(direct, directNotifications);
        await WaitForLastNotificationAsync(firstClient, notifications);
        await WaitForLastNotificationAsync(secondClient, secondNotifications);
        Assert.Equal(directNotifications, notifications);
        Assert.Equal(directNotifications, secondNotifications);
    }

    [Fact]
    public async Task A_listener_is_disconnected_when_its_entry_is_changed_to_another_database()
    {
        var (database, otherDatabase) = (await postgres.CreateDatabaseAsync(), await postgres.CreateDatabaseAsync());
        var config = PoolerConfig.For(postgres.Server, ("default_pool_size", 2));
        var entry = config.Databases["*"];
        config.Databases["named"] = $"{entry} dbname={database}";
        await using var pooler = await DcpProcess.StartAsync(config);
        await using var client = await pooler.ConnectAsync("named");
        await client.ExecuteAsync("listen a");
        await client.ExecuteAsync("select 1");
        config.Databases["named"] = $"{entry} dbname={otherDatabase}";
        await pooler.ReloadAsync(config);

        Assert.Contains("57P01", await WaitForDisconnectAsync(client), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_killed_client_gets_an_error_and_can_listen_again_after_RESUME()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var pooler = await DcpProcess.StartAsync(
            PoolerConfig.For(postgres.Server, ("default_pool_size", 2))
        );
        await using var direct = await postgres.ConnectAsync(database);
        await using var client = await pooler.ConnectAsync(database);
        await client.ExecuteAsync("listen a");
        await client.ExecuteAsync("select 1");
        (await pooler.ConsoleAsync($"KILL \"{database}\"")).EnsureSuccess();
        Assert.NotEqual("", await WaitForDisconnectAsync(client));
        await WaitUntilNoListenersAsync(direct, database);
        (await pooler.ConsoleAsync($"RESUME \"{database}\"")).EnsureSuccess();

        await using var newClient = await pooler.ConnectAsync(database);
        var notifications = RecordNotifications(newClient);
        await newClient.ExecuteAsync("listen a");
        await newClient.ExecuteAsync("select 1");
        await direct.ExecuteAsync("select pg_notify('a', 'last')");
        await WaitForLastNotificationAsync(newClient, notifications);
        Assert.Equal("last", Assert.Single(notifications));
    }

    [Fact]
    public async Task A_client_gets_notifications_in_its_own_encoding_and_holds_no_server()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var pooler = await DcpProcess.StartAsync(
            PoolerConfig.For(postgres.Server, ("default_pool_size", 1))
        );
        await using var direct = await postgres.ConnectAsync(database);
        await using NpgsqlConnection latin1Client = new(
            $"{Connections.GetConnectionString(pooler.Port, database, Users.Trust)};Client Encoding=LATIN1;Encoding=iso-8859-1"
        );
        await latin1Client.OpenAsync(TestContext.Current.CancellationToken);
        await using var utf8Client = await pooler.ConnectAsync(database);
        ConcurrentQueue<string> notifications = RecordNotifications(latin1Client),
            otherNotifications = RecordNotifications(utf8Client);
        foreach (var connection in (NpgsqlConnection[])[latin1Client, utf8Client])
        {
            await connection.ExecuteAsync("listen a");
            await connection.ExecuteAsync("select 1");
        }

        await direct.ExecuteAsync("select pg_notify('a', 'grün'), pg_notify('a', 'last')");
        await WaitForLastNotificationAsync(latin1Client, notifications);
        await WaitForLastNotificationAsync(utf8Client, otherNotifications);

        Assert.Equal(["grün", "last"], notifications);
        Assert.Equal(["grün", "last"], otherNotifications);
        Assert.Equal(
            "2",
            await direct.ScalarAsync(
                $"select count(*) from pg_stat_activity where datname = '{database}' and application_name = 'dcp listens'"
            )
        );

        // A channel name that exists in one encoding only keeps its client on its server. There is only one server, so
        // no other client can use it.
        await utf8Client.ExecuteAsync("unlisten *");
        await latin1Client.ExecuteAsync("listen \"grün\"");
        await direct.ExecuteAsync("select pg_notify('grün', 'last')");
        notifications.Clear();
        await WaitForLastNotificationAsync(latin1Client, notifications);
        Assert.Contains("|", (await pooler.ConsoleAsync("SHOW CLIENTS")).Output, StringComparison.Ordinal);
    }

    private async Task NotifyAsync(string database)
    {
        await using var connection = await postgres.ConnectAsync(database);
        for (var i = 0; !_stopSource.IsCancellationRequested; i++)
        {
            await connection.ExecuteAsync(
                i % 2 == 0 ? $"notify a, '{i}'" : string.Create(CultureInfo.InvariantCulture, $"notify \"B b\", '{i}'")
            );
            await Delay.PaceAsync(1);
        }
    }

    private static Task<string> GetListenerPidsAsync(NpgsqlConnection direct, string database) =>
        direct.ScalarAsync(
            $"select string_agg(pid::text, ',') from pg_stat_activity where datname = '{database}' and application_name = 'dcp listens'"
        )!;

    private static Task<string> WaitUntilNoListenersAsync(NpgsqlConnection direct, string database) =>
        Eventually.MatchAsync(() => GetListenerPidsAsync(direct, database), string.IsNullOrEmpty, seconds: 30);

    private static ConcurrentQueue<string> RecordNotifications(NpgsqlConnection connection)
    {
        ConcurrentQueue<string> notifications = [];
        connection.Notification += (_, notification) => notifications.Enqueue(notification.Payload);
        return notifications;
    }

    private static async Task WaitForLastNotificationAsync(
        NpgsqlConnection connection,
        ConcurrentQueue<string> notifications
    )
    {
        var hasReceivedLast = notifications.Contains("last");
        connection.Notification += (_, notification) => hasReceivedLast |= notification.Payload == "last";
        while (!hasReceivedLast)
        {
            if (!await connection.WaitAsync(TimeSpan.FromSeconds(60), TestContext.Current.CancellationToken))
                Assert.Fail($"only {notifications.Count} came");
        }
    }

    /// <summary>The error at the end of a client's connection.</summary>
    private static async Task<string> WaitForDisconnectAsync(NpgsqlConnection connection)
    {
        var error = await Assert.ThrowsAnyAsync<Exception>(async () =>
        {
            for (var i = 0; i < 100; i++)
                await connection.WaitAsync(TimeSpan.FromSeconds(1), TestContext.Current.CancellationToken);
        });
        return error.ToString();
    }
}
