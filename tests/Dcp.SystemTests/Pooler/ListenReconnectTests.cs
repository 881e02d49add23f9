using System.Collections.Concurrent;
using System.Globalization;
using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.Pooler;

/// <summary>Listening clients whose server connection has to be replaced, or that are disconnected.</summary>
public sealed class ListenReconnectTests(PostgresFixture postgres) : IDisposable
{
    private readonly CancellationTokenSource _stop = new();

    public void Dispose() => _stop.Dispose();

    [Fact]
    public async Task Reconnects_and_reloads_under_load_lose_no_notification_and_no_client()
    {
        var database = await postgres.CreateDatabaseAsync();
        var config = PoolerConfig.For(postgres.Server, ("default_pool_size", 2));
        var entry = config.Databases[database] = config.Databases["*"];
        await using var pooler = await DcpProcess.StartAsync(config);
        await using var direct = await postgres.ConnectAsync(database);
        await using var one = await pooler.ConnectAsync(database);
        await using var two = await pooler.ConnectAsync(database);
        ConcurrentQueue<string> reference = RecordNotifications(direct),
            notifications = RecordNotifications(one),
            secondNotifications = RecordNotifications(two);
        foreach (var connection in (NpgsqlConnection[])[direct, one, two])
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
            foreach (var connection in (NpgsqlConnection[])[one, two])
                Assert.Equal("1", await connection.ScalarAsync("select 1"));
            (await pooler.ConsoleAsync("WAIT_CLOSE")).EnsureSuccess();
            var currentPids = await GetListenerPidsAsync(direct, database);
            Assert.NotEqual(listenerPids, currentPids);
            listenerPids = currentPids;
        }

        await _stop.CancelAsync();
        await notifyTask;
        await direct.ExecuteAsync("select pg_notify('a', 'last')");
        await WaitForLastNotificationAsync(direct, reference);
        await WaitForLastNotificationAsync(one, notifications);
        await WaitForLastNotificationAsync(two, secondNotifications);
        Assert.Equal(reference, notifications);
        Assert.Equal(reference, secondNotifications);
    }

    [Fact]
    public async Task An_entry_that_leads_to_another_database_ends_listening_to_the_first()
    {
        var (database, other) = (await postgres.CreateDatabaseAsync(), await postgres.CreateDatabaseAsync());
        var config = PoolerConfig.For(postgres.Server, ("default_pool_size", 2));
        var entry = config.Databases["*"];
        config.Databases["named"] = $"{entry} dbname={database}";
        await using var pooler = await DcpProcess.StartAsync(config);
        await using var one = await pooler.ConnectAsync("named");
        await one.ExecuteAsync("listen a");
        await one.ExecuteAsync("select 1");
        config.Databases["named"] = $"{entry} dbname={other}";
        await pooler.ReloadAsync(config);

        Assert.Contains("57P01", await WaitForDisconnectAsync(one), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_killed_client_gets_an_error_and_can_listen_again_after_RESUME()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var pooler = await DcpProcess.StartAsync(
            PoolerConfig.For(postgres.Server, ("default_pool_size", 2))
        );
        await using var direct = await postgres.ConnectAsync(database);
        await using var one = await pooler.ConnectAsync(database);
        await one.ExecuteAsync("listen a");
        await one.ExecuteAsync("select 1");
        (await pooler.ConsoleAsync($"KILL \"{database}\"")).EnsureSuccess();
        Assert.NotEqual("", await WaitForDisconnectAsync(one));
        await WaitUntilNoListenersAsync(direct, database);
        (await pooler.ConsoleAsync($"RESUME \"{database}\"")).EnsureSuccess();

        await using var reconnected = await pooler.ConnectAsync(database);
        var notifications = RecordNotifications(reconnected);
        await reconnected.ExecuteAsync("listen a");
        await reconnected.ExecuteAsync("select 1");
        await direct.ExecuteAsync("select pg_notify('a', 'last')");
        await WaitForLastNotificationAsync(reconnected, notifications);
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
        await using NpgsqlConnection latin = new(
            $"{Connections.GetConnectionString(pooler.Port, database, Users.Trust)};Client Encoding=LATIN1;Encoding=iso-8859-1"
        );
        await latin.OpenAsync(TestContext.Current.CancellationToken);
        await using var other = await pooler.ConnectAsync(database);
        ConcurrentQueue<string> notifications = RecordNotifications(latin),
            otherNotifications = RecordNotifications(other);
        foreach (var connection in (NpgsqlConnection[])[latin, other])
        {
            await connection.ExecuteAsync("listen a");
            await connection.ExecuteAsync("select 1");
        }

        await direct.ExecuteAsync("select pg_notify('a', 'grün'), pg_notify('a', 'last')");
        await WaitForLastNotificationAsync(latin, notifications);
        await WaitForLastNotificationAsync(other, otherNotifications);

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
        await other.ExecuteAsync("unlisten *");
        await latin.ExecuteAsync("listen \"grün\"");
        await direct.ExecuteAsync("select pg_notify('grün', 'last')");
        notifications.Clear();
        await WaitForLastNotificationAsync(latin, notifications);
        Assert.Contains("|", (await pooler.ConsoleAsync("SHOW CLIENTS")).Output, StringComparison.Ordinal);
    }

    private async Task NotifyAsync(string database)
    {
        await using var connection = await postgres.ConnectAsync(database);
        for (var i = 0; !_stop.IsCancellationRequested; i++)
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
        var isLast = notifications.Contains("last");
        connection.Notification += (_, notification) => isLast |= notification.Payload == "last";
        while (!isLast)
        {
            if (!await connection.WaitAsync(TimeSpan.FromSeconds(60), TestContext.Current.CancellationToken))
                Assert.Fail($"only {notifications.Count} came");
        }
    }

    /// <summary>The error at the end of a client's connection.</summary>
    private static async Task<string> WaitForDisconnectAsync(NpgsqlConnection connection)
    {
        var lost = await Assert.ThrowsAnyAsync<Exception>(async () =>
        {
            for (var i = 0; i < 100; i++)
                await connection.WaitAsync(TimeSpan.FromSeconds(1), TestContext.Current.CancellationToken);
        });
        return lost.ToString();
    }
}
