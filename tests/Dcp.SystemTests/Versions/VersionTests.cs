using System.Collections.Concurrent;
using Dcp.SystemTests.Isolation;
using Dcp.SystemTests.Support;
using Dcp.SystemTests.Wire;
using Dcp.SystemTests.Workload;
using Dcp.Wire;
using Dcp.Workload;
using Dcp.Workload.Sampling;
using Npgsql;

namespace Dcp.SystemTests.Versions;

/// <summary>Differences between major versions of PostgreSQL, with a real server of each.</summary>
public sealed class VersionTests(PostgresVersions versions)
{
    public static TheoryData<int> SelectedVersions => PostgresVersions.Selected;

    [Theory]
    [MemberData(nameof(SelectedVersions))]
    public async Task Every_login_method_works_with_TLS_to_the_server(int version)
    {
        var server = await versions.GetAsync(version);
        foreach (var negotiation in version >= 17 ? (string[])["postgres", "direct"] : ["postgres"])
        {
            await using var pooler = await DcpProcess.StartAsync(
                PoolerConfig.For(
                    server,
                    ("auth_type", "md5"),
                    ("server_tls_sslmode", "require"),
                    ("server_tls_sslnegotiation", negotiation)
                )
            );
            foreach (var user in (string[])[Users.Trust, Users.Plain, Users.Md5, Users.Scram])
            {
                await using var client = await pooler.ConnectAsync("app", user);
                Assert.Equal(
                    $"{user} True {version}",
                    await client.ScalarAsync(
                        "select format('%s %s %s', current_user, case when ssl then 'True' end, current_setting('server_version_num')::int / 10000) from pg_stat_ssl where pid = pg_backend_pid()"
                    )
                );
            }
        }
    }

    [Theory]
    [MemberData(nameof(SelectedVersions))]
    public async Task Clients_see_the_parameters_that_the_database_reports_and_their_changes(int version)
    {
        const string ChangeSql =
            "set search_path = pg_catalog, public; set timezone = 'Asia/Tokyo'; set default_transaction_read_only = on; set intervalstyle = iso_8601; set application_name = 'me'";
        var server = await versions.GetAsync(version);
        await using var pooler = await StartAsync(server);
        using var direct = await RawClient.LogInAsync(server.Port, "app", Users.Trust);
        using var pooled = await RawClient.LogInAsync(pooler.Port, "app", Users.Trust);

        Assert.Equal(direct.Parameters, pooled.Parameters);
        Assert.Equal(version >= 18, pooled.Parameters.ContainsKey("search_path"));

        Assert.Equal(await direct.QueryAsync(ChangeSql), await pooled.QueryAsync(ChangeSql));
        Assert.Equal(direct.Parameters, pooled.Parameters);
        using var nextClient = await RawClient.LogInAsync(pooler.Port, "app", Users.Trust);
        Assert.Equal(["on"], await pooled.QueryAsync("show default_transaction_read_only"));
        Assert.Equal(["off"], await nextClient.QueryAsync("show default_transaction_read_only"));
        Assert.Equal(["\"$user\", public"], await nextClient.QueryAsync("show search_path"));
    }

    [Theory]
    [MemberData(nameof(SelectedVersions))]
    public async Task Settings_and_prepared_statements_follow_their_client_and_reach_no_other(int version)
    {
        var server = await versions.GetAsync(version);
        var functionName = $"leaves{version}";
        await using (var owner = await server.ConnectAsync("app", Users.Admin))
            await owner.ExecuteAsync(
                $"create function {functionName}() returns text language plpgsql as 'begin perform set_config(''shop.tenant'', ''one'', false); return ''''; end'"
            );
        await using var pooler = await StartAsync(server, ("default_pool_size", 1));
        using var firstClient = await RawClient.LogInAsync(pooler.Port, "app", Users.Admin);
        using var secondClient = await RawClient.LogInAsync(pooler.Port, "app", Users.Admin);

        await firstClient.QueryAsync("set search_path = pg_catalog; set work_mem = '5MB'; prepare p as select 41 + 1");
        await firstClient.QueryAsync($"select public.{functionName}()");
        Assert.Equal(["4MB"], await secondClient.QueryAsync("show work_mem"));
        Assert.Equal([""], await secondClient.QueryAsync("select coalesce(current_setting('shop.tenant', true), '')"));
        Assert.StartsWith("error 26000", (await secondClient.QueryAsync("execute p"))[0], StringComparison.Ordinal);
        Assert.Equal(["pg_catalog"], await firstClient.QueryAsync("show search_path"));
        Assert.Equal(["5MB"], await firstClient.QueryAsync("show work_mem"));
        Assert.Equal(["one"], await firstClient.QueryAsync("select current_setting('shop.tenant', true)"));
        Assert.Equal(["42"], await firstClient.QueryAsync("execute p"));

        await firstClient.QueryAsync("create temporary table t(i int); insert into t values (7)");
        Assert.Equal(["7"], await firstClient.QueryAsync("select i from t"));
        await firstClient.TerminateAsync();
        Assert.StartsWith(
            "error 42P01",
            (await secondClient.QueryAsync("select i from t"))[0],
            StringComparison.Ordinal
        );
        Assert.DoesNotContain("catalogs", await pooler.StopAndReadLogAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(SelectedVersions))]
    public async Task A_function_s_setting_follows_its_client_before_the_catalog_is_read(int version)
    {
        var server = await versions.GetAsync(version);
        await using var owner = await server.ConnectAsync("app", Users.Admin);
        await owner.ExecuteAsync(
            $"create function early{version}() returns int language sql as 'select set_config(''early.tenant'', ''one'', false); select 1'"
        );
        await using var pooler = await StartAsync(server, ("default_pool_size", 1));
        // The schema query needs this table, and is given up at the first login.
        await owner.ExecuteAsync("begin; lock table pg_extension in access exclusive mode");
        using var firstClient = await RawClient.LogInAsync(pooler.Port, "app", Users.Admin);
        using var secondClient = await RawClient.LogInAsync(pooler.Port, "app", Users.Admin);

        Assert.Equal(["1"], await firstClient.QueryAsync($"select early{version}()"));
        await owner.ExecuteAsync("rollback");
        Assert.Equal([""], await secondClient.QueryAsync("select coalesce(current_setting('early.tenant', true), '')"));
        Assert.Equal(["one"], await firstClient.QueryAsync("select current_setting('early.tenant', true)"));
    }

    [Theory]
    [MemberData(nameof(SelectedVersions))]
    public async Task A_setting_of_a_new_function_follows_its_client(int version)
    {
        var server = await versions.GetAsync(version);
        await using var owner = await server.ConnectAsync("app", Users.Admin);
        await using var pooler = await StartAsync(server, ("default_pool_size", 2));
        using var firstClient = await RawClient.LogInAsync(pooler.Port, "app", Users.Admin);
        using var secondClient = await RawClient.LogInAsync(pooler.Port, "app", Users.Admin);
        // The schema query needs this table, and now has to wait.
        await owner.ExecuteAsync("begin; lock table pg_extension in access exclusive mode");
        await firstClient.QueryAsync(
            $"create function fresh{version}() returns int language sql as 'select set_config(''fresh.tenant'', ''one'', false); select 1'"
        );

        Assert.Equal(["1"], await firstClient.QueryAsync($"select fresh{version}()"));
        Assert.Equal([""], await secondClient.QueryAsync("select coalesce(current_setting('fresh.tenant', true), '')"));
        Assert.Equal(["one"], await firstClient.QueryAsync("select current_setting('fresh.tenant', true)"));
        await owner.ExecuteAsync("rollback");
    }

    [Theory]
    [MemberData(nameof(SelectedVersions))]
    public async Task Prepared_statements_with_the_same_name_do_not_collide_on_one_server(int version)
    {
        var server = await versions.GetAsync(version);
        await using var pooler = await StartAsync(server, ("default_pool_size", 1));
        await using var firstClient = await pooler.ConnectAsync("app");
        await using var secondClient = await pooler.ConnectAsync("app");
        await using NpgsqlCommand firstCommand = new("select 'one'", firstClient);
        await using NpgsqlCommand secondCommand = new("select 2", secondClient);
        await firstCommand.PrepareAsync(TestContext.Current.CancellationToken);
        await secondCommand.PrepareAsync(TestContext.Current.CancellationToken);
        for (var round = 0; round < 3; round++)
        {
            Assert.Equal("one", await firstCommand.ExecuteScalarAsync(TestContext.Current.CancellationToken));
            Assert.Equal(2, await secondCommand.ExecuteScalarAsync(TestContext.Current.CancellationToken));
        }
    }

    [Theory]
    [MemberData(nameof(SelectedVersions))]
    public async Task Notifications_reach_listening_clients(int version)
    {
        var server = await versions.GetAsync(version);
        await using var pooler = await StartAsync(server);
        await using var listener = await pooler.ConnectAsync("app");
        await using var notifier = await pooler.ConnectAsync("app");
        ConcurrentQueue<string> notifications = new();
        listener.Notification += (_, notification) =>
            notifications.Enqueue($"{notification.Channel} {notification.Payload}");

        await listener.ExecuteAsync("listen news");
        await listener.ExecuteAsync("select 1");
        await notifier.ExecuteAsync("notify other, 'no'; notify news, 'yes'");
        await listener.WaitAsync(TestContext.Current.CancellationToken);

        Assert.Equal(["news yes"], notifications);
    }

    [Theory]
    [MemberData(nameof(SelectedVersions))]
    public async Task A_protocol_3_2_client_gets_a_long_key_that_cancels_its_query(int version)
    {
        var server = await versions.GetAsync(version);
        await using var pooler = await StartAsync(server);
        using var client = await WireClient.ConnectAsync(pooler.Port);

        Assert.True(
            await client.TryLogInAsync(
                new WireScript
                {
                    CustomStartup = output =>
                        FrontendMessages.WriteStartupMessage(
                            output,
                            StartupCode.Protocol32,
                            [new("user", Users.Trust), new("database", "app")]
                        ),
                },
                "app"
            )
        );
        Assert.Contains(client.Received, line => line.Contains("key of 32 bytes", StringComparison.Ordinal));
        await using var sleepingClient = await pooler.ConnectAsync("app");
        await using var direct = await server.ConnectAsync("app", Users.Admin);
        await using NpgsqlCommand sleepCommand = new("select pg_sleep(100)", sleepingClient);
        await sleepCommand.CancelSleepAsync(direct);
    }

    [Theory]
    [MemberData(nameof(SelectedVersions))]
    public async Task PostgresSource_reads_metrics_from_the_statistics_views(int version)
    {
        var cancellation = TestContext.Current.CancellationToken;
        var server = await versions.GetAsync(version);
        await using var connection = await server.ConnectAsync("app", Users.Admin);
        await connection.ExecuteAsync("create extension pg_stat_statements");
        await using PostgresSource source = new(
            new(PostgresUri.Parse(FlightsFixture.GetUri(server.Port, "app", Users.Admin)), null, false),
            Users.Admin,
            2,
            new(since: 0, Users.Admin, isDirectRun: true),
            TimeProvider.System
        );
        Dictionary<string, double> values = [];
        await source.ReadAsync(values, cancellation);
        var start = TimeProvider.System.GetUtcNow();
        await connection.ExecuteAsync(
            $"create table written{version} (i int, x text); "
                + $"insert into written{version} select i, repeat('x', 500) x from generate_series(1, 20000) i"
        );
        await connection.ExecuteAsync("checkpoint");

        // Each process makes its statistics visible a moment later, and not all at the same time.
        string[] expectedMetrics =
        [
            MetricKeys.BlockWrites,
            MetricKeys.Transactions,
            MetricKeys.Queries,
            MetricKeys.OpenSessions,
        ];
        HashSet<string> seenMetrics = [];
        await Eventually.TrueAsync(
            async () =>
            {
                await connection.ExecuteAsync("select 1");
                values.Clear();
                await source.ReadAsync(values, cancellation);
                seenMetrics.UnionWith(values.Where(pair => pair.Value > 0).Select(pair => pair.Key));
                return seenMetrics.IsSupersetOf(expectedMetrics);
            },
            () => $"Missing: {string.Join(", ", expectedMetrics.Except(seenMetrics))}",
            seconds: 30
        );

        Assert.Contains(MetricKeys.BlockReads, values);
        Assert.Contains(MetricKeys.WalSyncs, values);
        Assert.Contains(MetricKeys.SessionWrites, values);
        Assert.Contains(source.GetStatements(start), statement =>
            statement.Text.Contains($"written{version}", StringComparison.Ordinal) && statement.Calls == 1
        );
    }

    [Theory]
    [MemberData(nameof(SelectedVersions))]
    public async Task A_database_can_be_dropped_though_dcp_keeps_a_server_there(int version)
    {
        var server = await versions.GetAsync(version);
        await using var pooler = await StartAsync(server);
        var database = $"visited{version}";
        using var admin = await RawClient.LogInAsync(pooler.Port, "postgres", Users.Admin);
        Assert.Empty(await admin.QueryAsync($"create database {database}"));
        using (var client = await RawClient.LogInAsync(pooler.Port, database, Users.Admin))
        {
            Assert.Equal(["1"], await client.QueryAsync("select 1"));
            await client.TerminateAsync();
        }

        Assert.Empty(await admin.QueryAsync($"drop database {database}"));
    }

    private static Task<PoolerProcess> StartAsync(PostgresServer server, params (string, object)[] settings) =>
        DcpProcess.StartAsync(PoolerConfig.For(server, settings));
}
