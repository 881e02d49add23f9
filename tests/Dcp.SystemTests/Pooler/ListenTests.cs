using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;
using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.Pooler;

/// <summary>LISTEN in transaction pooling: one connection listens for all clients of a database.</summary>
[Trait("Category", "Smoke")]
public sealed class ListenTests(PostgresFixture postgres)
{
    private const int ListenerCount = 200;
    private const int NotifierCount = 4;
    private const int NotificationsPerNotifier = 50;

    [Fact]
    public async Task Two_hundred_clients_get_each_notification_once_and_in_order_over_one_connection()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var pooler = await StartAsync();
        await using var direct = await postgres.ConnectAsync(database);
        var directNotifications = RecordNotifications(direct);
        await direct.ExecuteAsync("listen news");
        List<(NpgsqlConnection Connection, ConcurrentQueue<string> Received)> listeners = [];
        for (var i = 0; i < ListenerCount; i++)
        {
            var connection = await pooler.ConnectAsync(database);
            listeners.Add((connection, RecordNotifications(connection)));
        }

        await Task.WhenAll(listeners.Select(listener => listener.Connection.ExecuteAsync("listen news")));

        // LISTEN returns before the handover to the shared connection. The next query waits for the handover.
        await Task.WhenAll(listeners.Select(listener => listener.Connection.ExecuteAsync("select 1")));
        Assert.Equal(
            "1",
            await direct.ScalarAsync(
                $"select count(*) from pg_stat_activity where datname = '{database}' and application_name = 'dcp listens'"
            )
        );
        Assert.Equal(
            "true",
            await direct.ScalarAsync(
                $"select (count(*) <= 3)::text from pg_stat_activity where datname = '{database}' and pid <> pg_backend_pid() and backend_type = 'client backend'"
            )
        );
        await pooler.WaitForConsoleAsync("SHOW CLIENTS", clients =>
            clients
                .Split('\n')
                .Count(line => line.Contains($"|{database}|", StringComparison.Ordinal) && line.EndsWith('|'))
            == ListenerCount
        );
        Assert.Contains(
            $"|{database}|none|listening|",
            (await pooler.ConsoleAsync("SHOW SERVERS")).Output,
            StringComparison.Ordinal
        );

        await Task.WhenAll(Enumerable.Range(0, NotifierCount).Select(NotifyAsync));
        await WaitForNotificationsAsync(direct, directNotifications, NotifierCount * NotificationsPerNotifier);
        await Task.WhenAll(
            listeners.Select(listener =>
                WaitForNotificationsAsync(
                    listener.Connection,
                    listener.Received,
                    NotifierCount * NotificationsPerNotifier
                )
            )
        );

        Assert.Equal(NotifierCount * NotificationsPerNotifier, directNotifications.Distinct().Count());
        Assert.All(listeners, listener => Assert.Equal(directNotifications, listener.Received));
        foreach (var (connection, _) in listeners)
            await connection.DisposeAsync();

        async Task NotifyAsync(int number)
        {
            await using var connection = await pooler.ConnectAsync(database);
            for (var i = 0; i < NotificationsPerNotifier; i++)
                await connection.ExecuteAsync($"select pg_notify('news', '{number}-{i}')");
        }
    }

    [Fact]
    public async Task Listeners_that_come_and_go_while_others_notify_miss_nothing()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var pooler = await StartAsync();
        using CancellationTokenSource stop = new();
        var notifyTask = NotifyAsync();
        for (var round = 0; round < 20; round++)
        {
            await using var connection = await pooler.ConnectAsync(database);
            var notifications = RecordNotifications(connection);
            await connection.ExecuteAsync("listen b");
            await connection.ExecuteAsync("listen a");

            // b may get many notifications before the LISTEN for a takes effect, depending on the machine's speed.
            var startedAt = Stopwatch.GetTimestamp();
            while (
                !notifications.Any(text => int.Parse(text, CultureInfo.InvariantCulture) % 2 == 0)
                && Stopwatch.GetElapsedTime(startedAt) < TimeSpan.FromMinutes(1)
            )
                await WaitForNotificationsAsync(connection, notifications, notifications.Count + 50);
            await WaitForNotificationsAsync(connection, notifications, notifications.Count + 40);
            List<int> received = [.. notifications.Select(text => int.Parse(text, CultureInfo.InvariantCulture))];
            await connection.ExecuteAsync("unlisten b");
            // Channels a and b alternate, so after the second LISTEN no number is missing.
            var firstEvenIndex = received.FindIndex(number => number % 2 == 0);
            Assert.Equal(
                Enumerable.Range(received[firstEvenIndex], received.Count - firstEvenIndex),
                received[firstEvenIndex..]
            );
            Assert.True(
                received[..firstEvenIndex]
                    .Zip(received[..firstEvenIndex].Skip(1))
                    .All(pair => pair.Second == pair.First + 2),
                string.Join(' ', received)
            );
        }

        await stop.CancelAsync();
        await notifyTask;

        async Task NotifyAsync()
        {
            await using var connection = await postgres.ConnectAsync(database);
            for (var i = 0; !stop.IsCancellationRequested; i++)
                await connection.ExecuteAsync($"notify {(i % 2 == 0 ? 'a' : 'b')}, '{i}'");
        }
    }

    [Fact]
    public async Task Each_client_sees_only_its_own_committed_channels()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var pooler = await StartAsync();
        await using var firstClient = await pooler.ConnectAsync(database);
        await using var secondClient = await pooler.ConnectAsync(database);

        await firstClient.ExecuteAsync("listen a; listen \"B \"\"q\"");
        Assert.Equal("", await secondClient.ScalarAsync(ChannelsSql));
        Assert.Equal("B \"q,a", await firstClient.ScalarAsync(ChannelsSql));
        await firstClient.ExecuteAsync("begin; unlisten a; listen c; rollback");
        Assert.Equal("", await secondClient.ScalarAsync(ChannelsSql));
        Assert.Equal("B \"q,a", await firstClient.ScalarAsync(ChannelsSql));
        await firstClient.ExecuteAsync("begin; listen c; savepoint s; unlisten *; rollback to s; commit");
        Assert.Equal("", await secondClient.ScalarAsync(ChannelsSql));
        Assert.Equal("B \"q,a,c", await firstClient.ScalarAsync(ChannelsSql));
        await firstClient.ExecuteAsync("discard all");
        Assert.Equal("", await firstClient.ScalarAsync(ChannelsSql));
    }

    [Fact]
    public async Task A_listening_client_is_disconnected_when_the_database_restarts()
    {
        await using var server = await PostgresServer.StartAsync();
        await using var pooler = await DcpProcess.StartAsync(PoolerConfig.For(server, ("default_pool_size", 2)));
        await using var firstClient = await pooler.ConnectAsync();
        await firstClient.ExecuteAsync("listen a");
        // LISTEN returns before the handover to the shared connection. The next query waits for the handover.
        await firstClient.ExecuteAsync("select 1");

        await server.StopAsync();
        await server.RestartAsync();

        var error = await Assert.ThrowsAnyAsync<Exception>(async () =>
        {
            for (var i = 0; i < 100; i++)
                await firstClient.WaitAsync(TimeSpan.FromSeconds(1), TestContext.Current.CancellationToken);
        });
        Assert.Contains("57P01", error.ToString(), StringComparison.Ordinal);
        await using var secondClient = await pooler.ConnectAsync();
        Assert.Equal("1", await secondClient.ScalarAsync("select 1"));
    }

    [Fact]
    public async Task Psql_shows_its_own_notifications_as_it_does_without_a_pooler()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var pooler = await StartAsync();
        const string Script =
            "listen a;\nnotify a, 'first';\nselect 'between';\nselect pg_notify('a', 'second');\nunlisten a;\nnotify a, 'third';\n";

        var direct = await Tool.PsqlAsync(
            $"host=127.0.0.1 port={postgres.Port} dbname={database} user={Users.Trust}",
            Script
        );
        var pooled = await PsqlAsync();

        // dcp waits for the listening connection for a second at the most: the script is repeated if the machine stalls
        // for longer.
        for (var i = 0; i < 5 && WithoutPids(direct.Output) != WithoutPids(pooled.Output); i++)
            pooled = await PsqlAsync();

        Assert.Contains("first", pooled.Output, StringComparison.Ordinal);
        Assert.Equal(WithoutPids(direct.Output), WithoutPids(pooled.Output));

        Task<ToolResult> PsqlAsync() =>
            Tool.PsqlAsync($"host=127.0.0.1 port={pooler.Port} dbname={database} user={Users.Trust}", Script);

        static string WithoutPids(string output) => Regex.Replace(output, "PID [0-9]+", "PID");
    }

    [Fact]
    public async Task Psycopg_receives_notifications_in_its_own_loop()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var pooler = await StartAsync();
        var uri = $"postgresql://{Users.Trust}@127.0.0.1:{pooler.Port}/{database}";

        var result = await Tool.RunAsync("/usr/bin/python3", ["-", uri], input: PythonScript);

        Assert.True(result.ExitCode == 0, $"{result.Error}\n{pooler.Log}");
        Assert.Equal("done", result.Output.Trim());
    }

    [Fact]
    public async Task Listeners_that_hold_every_slot_share_one_and_a_leader_keeps_its_own()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var direct = await postgres.ConnectAsync(database);
        await direct.ExecuteAsync("create sequence ids; grant all on ids to public");
        await using var pooler = await DcpProcess.StartAsync(
            PoolerConfig.For(postgres.Server, ("max_db_connections", 3), ("reactors", 2), ("track_sequences", "always"))
        );
        await using var leader = await pooler.ConnectAsync(database);
        await using var first = await pooler.ConnectAsync(database);
        await using var second = await pooler.ConnectAsync(database);
        await using var other = await pooler.ConnectAsync(database);
        NpgsqlConnection[] clients = [leader, first, second];
        var received = Array.ConvertAll(clients, RecordNotifications);
        await leader.ExecuteAsync("select pg_advisory_lock(1)");
        foreach (var client in clients)
            await client.ExecuteAsync("begin; set application_name = worker; select nextval('ids'); listen jobs");
        foreach (var client in clients)
            await client.ExecuteAsync("commit");

        List<string> sent = [];
        var served = other.ScalarAsync("select 1");
        await Eventually.TrueAsync(async () =>
        {
            var wasServed = served.IsCompleted;
            sent.Add($"{sent.Count}");
            await direct.ExecuteAsync($"notify jobs, '{sent[^1]}'");
            return wasServed;
        });

        Assert.Equal("1", await served);
        foreach (var (i, client) in clients.Index())
        {
            await WaitForNotificationsAsync(client, received[i], sent.Count);
            Assert.Equal(
                $"{i + 1} worker",
                await client.ScalarAsync("select lastval() || ' ' || current_setting('application_name')")
            );
            Assert.Equal(sent, received[i]);
        }

        Assert.Equal(
            "1",
            await direct.ScalarAsync(
                $"select count(*) from pg_stat_activity where datname = '{database}' and application_name = 'dcp listens'"
            )
        );
        Assert.Equal("true", await leader.ScalarAsync("select pg_advisory_unlock(1)::text"));
    }

    private const string ChannelsSql =
        "select coalesce(string_agg(c, ',' order by c collate \"C\"), '') from pg_listening_channels() c";

    private const string PythonScript = """
        import sys, threading, psycopg
        listening = psycopg.connect(sys.argv[1], autocommit=True)
        listening.execute("listen a")
        def say():
            with psycopg.connect(sys.argv[1], autocommit=True) as other:
                for i in range(100): other.execute("select pg_notify('a', %s)", (str(i),))
        thread = threading.Thread(target=say)
        thread.start()
        heard = []
        for note in listening.notifies():
            heard.append(note.payload)
            if len(heard) == 100: break
        thread.join()
        assert heard == [str(i) for i in range(100)], heard
        print("done")
        """;

    private async Task<PoolerProcess> StartAsync() =>
        await DcpProcess.StartAsync(
            PoolerConfig.For(postgres.Server, ("default_pool_size", 2), ("max_client_conn", 1000))
        );

    private static ConcurrentQueue<string> RecordNotifications(NpgsqlConnection connection)
    {
        ConcurrentQueue<string> notifications = [];
        connection.Notification += (_, notification) => notifications.Enqueue(notification.Payload);
        return notifications;
    }

    /// <summary>
    /// Waits until the client has this many notifications; each wait ends with a notification, or after a second
    /// without one.
    /// </summary>
    private static async Task WaitForNotificationsAsync(
        NpgsqlConnection connection,
        ConcurrentQueue<string> notifications,
        int count
    )
    {
        for (var i = 0; notifications.Count < count && i < count + 60; i++)
            await connection.WaitAsync(TimeSpan.FromSeconds(1), TestContext.Current.CancellationToken);
        Assert.True(notifications.Count >= count, $"{notifications.Count} of {count} came");
    }
}
