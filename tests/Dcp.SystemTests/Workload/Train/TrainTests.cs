using Dcp.SystemTests.Support;
using Dcp.Terminal;
using Dcp.Workload;
using Dcp.Workload.Results;
using Dcp.Workload.Running;
using Dcp.Workload.Workloads;
using Dcp.Workload.Workloads.Train;

namespace Dcp.SystemTests.Workload.Train;

public sealed class TrainTests(PostgresFixture postgres)
{
    private static readonly Dictionary<string, string> FastArguments = new()
    {
        ["delay"] = "0",
        ["min_batch_size"] = "3",
        ["max_batch_size"] = "20",
    };

    public static TheoryData<string> Variants => [.. TrainVariant.All.Select(v => v.Name)];

    [Theory]
    [MemberData(nameof(Variants))]
    public async Task Events_are_consistent_after_many_clients_moved_them(string workload)
    {
        // With this many events, clients conflict, but not so often that one runs out of retries.
        var (database, uri) = await WorkloadDatabase.CreateAsync(postgres, workload, ("events", "2000"));
        var result = await RunAsync(workload, uri, connections: 6, iterations: 120);
        var variant = TrainVariant.All.Single(v => v.Name == workload);

        Assert.Null(result.Partial);
        Assert.Empty(result.Errors);
        Assert.Equal(["__cycle__", "add", "process", "archive"], result.Operations.Select(o => o.Id));
        Assert.All(result.Operations, o => Assert.Equal(120, o.Count));
        AssertConsistent(await VerifyAsync(workload, uri));

        await using var connection = await postgres.ConnectAsync(database, Users.Admin);
        Assert.Equal(
            "120",
            await connection.ScalarAsync(
                $"select count(*) from {variant.LedgerTable} where added_at > (select min(added_at) from {variant.LedgerTable})"
            )
        );
        Assert.NotEqual("0", await connection.ScalarAsync($"select count(*) from {variant.ArchiveTable}"));
        Assert.NotEqual(
            "0",
            await connection.ScalarAsync(
                $"select count(*) from {variant.LedgerTable}, unnest(event_ids) as id where id not in (select id from {variant.EventsTable})"
            )
        );

        // All events with a new state may have reached the archive.
        Assert.NotEqual(
            "0",
            await connection.ScalarAsync(
                $"""
                select count(*)
                from (select payload from {variant.EventsTable} union all select payload from {variant.ArchiveTable}) as event
                where payload::jsonb->>'state' <> 'NEW'
                """
            )
        );

        // The other columns must have the same values as the payload, also after changes and in the archive.
        foreach (var table in (string[])[variant.EventsTable, variant.ArchiveTable])
        {
            Assert.Equal(
                "0",
                await connection.ScalarAsync(
                    $"""
                    select count(*) from {table}
                    where (payload::jsonb->>'eventType', payload::jsonb->>'authorityId', payload::jsonb->'train'->>'trainId', (payload::jsonb->>'createdAt')::timestamptz)
                        is distinct from (event_type::text, authority_id::text, train_id, created_at)
                    """
                )
            );
        }
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    public async Task Events_are_consistent_without_prepare_or_autocommit(bool prepare, bool autocommit)
    {
        var (_, uri) = await WorkloadDatabase.CreateAsync(postgres, "train-jsonb", ("events", "100"));
        var result = await RunAsync("train-jsonb", uri, connections: 4, iterations: 20, prepare, autocommit);

        Assert.Empty(result.Errors);
        AssertConsistent(await VerifyAsync("train-jsonb", uri));
    }

    [Theory]
    [InlineData("false")]
    [InlineData("true")]
    public async Task Row_conflicts_cause_retries_unless_skip_locked_is_set(string skipLocked)
    {
        var (database, uri) = await WorkloadDatabase.CreateAsync(postgres, "train-text", ("events", "400"));
        var result = await RunAsync(
            "train-text",
            uri,
            connections: 12,
            iterations: 200,
            arguments: new Dictionary<string, string>(FastArguments) { ["skip_locked"] = skipLocked }
        );
        await using var connection = await postgres.ConnectAsync(database, Users.Admin);

        AssertConsistent(await VerifyAsync("train-text", uri));
        Assert.Equal(skipLocked == "false", result.Retries > 20);

        // Events are archived as fast as they are added; otherwise there would be 200 x 11.5 more.
        var remainingEvents = await connection.ScalarAsync("select count(*) from events_text");
        Assert.InRange(int.Parse(remainingEvents!, System.Globalization.CultureInfo.InvariantCulture), 200, 1200);
    }

    [Fact]
    public async Task Events_are_consistent_after_connections_were_lost_in_the_midst_of_transactions()
    {
        var (database, uri) = await WorkloadDatabase.CreateAsync(postgres, "train-text", ("events", "200"));
        await using var connection = await postgres.ConnectAsync(database, Users.Admin);
        using CancellationTokenSource stop = new();
        var run = new WorkloadRunner(TimeProvider.System).RunAsync(
            CreateEndlessOptions("train-text", uri + "&application_name=torn", connections: 8),
            null,
            stop.Token
        );
        for (var killedCount = 0; killedCount < 4 && !run.IsCompleted; )
        {
            // Terminates one backend at a time, at any point of its transaction.
            killedCount += int.Parse(
                (
                    await connection.ScalarAsync(
                        "select count(pg_terminate_backend(pid)) from (select pid from pg_stat_activity where application_name = 'torn' and xact_start is not null and query like '%$1%' order by random() limit 1) as one"
                    )
                )!,
                System.Globalization.CultureInfo.InvariantCulture
            );
        }

        await stop.CancelAsync();
        var result = await run;
        Assert.True(result.Reconnects > 0);
        AssertConsistent(await VerifyAsync("train-text", uri));
    }

    [Theory]
    [InlineData("pgbouncer")]
    [InlineData("dcp")]
    public async Task Events_are_consistent_through_a_pooler_with_few_servers(string poolerName)
    {
        var (database, uri) = await WorkloadDatabase.CreateAsync(postgres, "train-jsonb-manual", ("events", "300"));
        var config = PoolerConfig.For(postgres.Server, ("default_pool_size", 3), ("pool_mode", "transaction"));
        await using var pooler = await (
            poolerName == "dcp" ? DcpProcess.StartAsync(config) : PgBouncerProcess.StartAsync(config)
        );
        var result = await RunAsync(
            "train-jsonb-manual",
            FlightsFixture.GetUri(pooler.Port, database),
            connections: 16,
            iterations: 80,
            prepare: false
        );

        Assert.Null(result.Partial);
        Assert.Empty(result.Errors);
        Assert.All(result.Operations, o => Assert.Equal(80, o.Count));
        AssertConsistent(await VerifyAsync("train-jsonb-manual", uri));
    }

    [Fact]
    public async Task Events_are_consistent_after_the_database_died_and_came_back()
    {
        await using var server = await PostgresServer.StartAsync(new PostgresOptions { MaxConnections = 30 });
        var uri = FlightsFixture.GetUri(server.Port, "app");
        await WorkloadDatabase.InitAsync("train-text", uri, ("events", "200"));
        using CancellationTokenSource stop = new();
        RestartOnce crash = new(server, connections: 8, stop) { KillsServer = true };
        var result = await new WorkloadRunner(TimeProvider.System).RunAsync(
            CreateEndlessOptions("train-text", uri, connections: 8),
            crash,
            stop.Token
        );
        await crash.RestartTask!;

        Assert.True(result.Reconnects > 0);
        AssertConsistent(await VerifyAsync("train-text", uri));
    }

    [Fact]
    public async Task A_second_init_recreates_the_tables_only_for_another_size_or_on_request()
    {
        var (database, uri) = await WorkloadDatabase.CreateAsync(postgres, "train-jsonb", ("events", "50"));
        await using var connection = await postgres.ConnectAsync(database, Users.Admin);
        await connection.ExecuteAsync("delete from events_jsonb");

        Assert.Equal(
            ["50 events are already loaded: nothing to do"],
            await WorkloadDatabase.InitAsync("train-jsonb", uri, ("events", "50"))
        );
        Assert.Equal("0", await connection.ScalarAsync("select count(*) from events_jsonb"));

        await WorkloadDatabase.InitAsync("train-jsonb", uri, ("events", "50"), ("fresh", "true"));
        Assert.Equal(
            "50 50",
            await connection.ScalarAsync(
                "select (select count(*) from events_jsonb) || ' ' || (select 2 * count(*) from events_jsonb_status where status = 'PENDING')"
            )
        );

        Assert.Equal(
            "dropping the existing tables (dcp workload train-jsonb: 50 events)",
            (await WorkloadDatabase.InitAsync("train-jsonb", uri, ("events", "1200")))[0]
        );
        Assert.Equal(
            "1200 2",
            await connection.ScalarAsync(
                "select (select count(*) from events_jsonb) || ' ' || (select count(*) from events_jsonb_ledger)"
            )
        );
    }

    [Fact]
    public async Task The_payload_index_has_no_pending_list()
    {
        var (database, _) = await WorkloadDatabase.CreateAsync(postgres, "train-jsonb", ("events", "5"));
        await using var connection = await postgres.ConnectAsync(database, Users.Admin);

        Assert.Equal(
            "{fastupdate=off}",
            await connection.ScalarAsync("select reloptions::text from pg_class where relname = 'events_jsonb_payload'")
        );
    }

    [Fact]
    public async Task All_variants_live_in_one_database_and_a_type_of_another_owner_is_not_touched()
    {
        var (database, uri) = await WorkloadDatabase.CreateAsync(postgres, "train-jsonb", ("events", "5"));
        await WorkloadDatabase.InitAsync("train-jsonb-manual", uri, ("events", "5"));
        await WorkloadDatabase.InitAsync("train-text", uri, ("events", "5"));
        await using var connection = await postgres.ConnectAsync(database, Users.Admin);
        await connection.ExecuteAsync("alter type event_type add value 'LANDSLIDE'");

        var error = await Assert.ThrowsAsync<BadInputException>(() =>
            WorkloadDatabase.InitAsync("train-text", uri, ("events", "6"))
        );
        Assert.Contains(
            "type event_type already exists with different values",
            error.Message,
            StringComparison.Ordinal
        );
        Assert.Equal("5", await connection.ScalarAsync("select count(*) from events_text"));
    }

    [Fact]
    public async Task Batch_sizes_that_contradict_each_other_are_rejected()
    {
        var (_, uri) = await WorkloadDatabase.CreateAsync(postgres, "train-text", ("events", "0"));
        var error = await Assert.ThrowsAsync<BadInputException>(() =>
            new WorkloadRunner(TimeProvider.System).RunAsync(
                new RunOptions
                {
                    Workload = "train-text",
                    Uri = uri,
                    Arguments = new Dictionary<string, string> { ["min_batch_size"] = "200" },
                    Launcher = new InProcessLauncher(),
                },
                null,
                TestContext.Current.CancellationToken
            )
        );

        Assert.Equal("argument min_batch_size: 200 exceeds max_batch_size (100)", error.Message);
    }

    private static Task<RunResult> RunAsync(
        string workload,
        string uri,
        int connections,
        long iterations,
        bool prepare = true,
        bool autocommit = true,
        Dictionary<string, string>? arguments = null
    ) =>
        new WorkloadRunner(TimeProvider.System).RunAsync(
            new RunOptions
            {
                Workload = workload,
                Uri = uri,
                Arguments = arguments ?? FastArguments,
                Connections = connections,
                Iterations = iterations,
                Workers = 2,
                Seed = 1,
                PreparesStatements = prepare,
                Autocommit = autocommit,
                Launcher = new InProcessLauncher(),
            },
            null,
            TestContext.Current.CancellationToken
        );

    /// <summary>Options for a run that the test ends; its open transactions may take any time to finish.</summary>
    private static RunOptions CreateEndlessOptions(string workload, string uri, int connections) =>
        new()
        {
            Workload = workload,
            Uri = uri,
            Arguments = FastArguments,
            Connections = connections,
            Duration = RestartOnce.MaxDuration,
            InterruptGracePeriod = TimeSpan.FromMinutes(1),
            Workers = 2,
            Launcher = new InProcessLauncher(),
        };

    private static Task<IReadOnlyList<WorkloadCheck>> VerifyAsync(string workload, string uri) =>
        WorkloadVerification.RunAsync(workload, uri, TestContext.Current.CancellationToken);

    private static void AssertConsistent(IReadOnlyList<WorkloadCheck> checks)
    {
        Assert.Equal(7, checks.Count);
        Assert.All(checks, c => Assert.True(c.ViolatingRows == 0, $"{c.Invariant}: {string.Join("; ", c.Examples)}"));
    }
}
