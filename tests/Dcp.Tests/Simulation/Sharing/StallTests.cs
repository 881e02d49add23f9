using Dcp.Server.Pools;
using Dcp.Server.Telemetry;
using Dcp.Tests.Simulation.Overload;

namespace Dcp.Tests.Simulation.Sharing;

/// <summary>Clients that cannot continue with fewer connections, and their neighbours.</summary>
public sealed class StallTests
{
    [Fact]
    public async Task The_last_session_gets_the_slot_of_auth_user()
    {
        await using var world = World.Start(
            Options("max_db_connections = 5\npool_mode = session\nauth_user = bob\nauth_query = secret $1")
        );
        world.Database.Secrets["erin"] = World.Password;
        var sessions = new Workers(world) { User = "erin", ConnectionCount = 5 }.Start(1, jobsPerWorker: 1);
        world.AdvanceSeconds(1.6);

        Assert.Equal(1, sessions.FinishedCount);
        Finish(world, sessions);
    }

    [Fact]
    public async Task Idle_sessions_get_the_slot_of_auth_user_too()
    {
        await using var world = World.Start(
            Options("max_db_connections = 5\npool_mode = session\nauth_user = bob\nauth_query = secret $1")
        );
        world.Database.Secrets["erin"] = World.Password;
        var sessions = new Workers(world) { User = "erin", PauseSeconds = 20 }.Start(5, jobsPerWorker: 1);
        world.AdvanceSeconds(4);

        Assert.Equal(5, sessions.FinishedCount);
        Finish(world, sessions);
    }

    [Fact]
    public async Task A_poller_keeps_its_server_beside_idle_sessions()
    {
        var options = Options("max_db_connections = 6") with { UserEntries = "alice = pool_mode=session" };
        await using var world = World.Start(options);
        var poller = StartPoller(world);
        var sessions = new Workers(world) { PauseSeconds = 20 }.Start(7, jobsPerWorker: 1);
        world.AdvanceSeconds(10);

        Assert.Equal(5, sessions.FinishedCount);
        Assert.InRange(poller.FinishedCount, 19, 21);
        Finish(world, poller, sessions);
    }

    [Theory]
    [InlineData("alice = pool_mode=session", "echo in", false)]
    [InlineData("alice = pool_mode=session", "echo in", true)]
    [InlineData("", "create temp table t", false)]
    [InlineData("", "create temp table t", true)]
    public async Task One_transaction_among_idle_sessions_takes_no_server(string entry, string sql, bool reconnects)
    {
        await using var world = World.Start(Options("max_db_connections = 6") with { UserEntries = entry });
        var poller = StartPoller(world, reconnects);
        SimClient[] sessions = [.. Enumerable.Range(0, 7).Select(_ => world.Login())];
        Array.ForEach(sessions, session => session.SendQuery(sql));
        world.AdvanceSeconds(3);
        sessions[0].SendQuery("begin");
        world.AdvanceSeconds(3);
        sessions[0].SendQuery("commit");
        world.AdvanceSeconds(4);

        Assert.Equal(20, poller.FinishedCount);
        Finish(world, poller);
    }

    [Theory]
    [InlineData("transaction", 6, "")]
    [InlineData("transaction", 5, "carol = quality_of_service=background")]
    [InlineData("session", 6, "")]
    [InlineData("session", 5, "carol = quality_of_service=background")]
    public async Task Both_remedies_for_a_job_beside_a_connected_poller_work(string mode, int limit, string entry)
    {
        var jobEntry = $"alice = pool_mode={mode}\n";
        await using var world = World.Start(Options("max_db_connections = 5") with { UserEntries = jobEntry });
        var (poller, job) = (StartPoller(world), new Workers(world) { ConnectionCount = 5 }.Start(1, jobsPerWorker: 1));
        world.AdvanceSeconds(10);

        Assert.Equal((20, 0), (poller.FinishedCount, job.FinishedCount));
        Assert.Matches(
            "Raise that limit .* app/carol can wait, set quality_of_service=background for carol in .users.",
            world.Pooler.Log.Problems.Current.Single(problem => problem.Subject == "app/alice").Remedy
        );
        Assert.Null(world.Reload(Options($"max_db_connections = {limit}") with { UserEntries = jobEntry + entry }));
        world.AdvanceSeconds(2);
        Assert.Equal(1, job.FinishedCount);
        Finish(world, poller, job);
    }

    [Theory]
    [InlineData("transaction")]
    [InlineData("session")]
    public async Task A_job_gets_the_server_of_a_health_check_that_reconnects(string mode)
    {
        await using var world = World.Start(Options($"max_db_connections = 5\npool_mode = {mode}"));
        var check = StartPoller(world, reconnects: true);
        var job = new Workers(world) { ConnectionCount = 5 }.Start(1, jobsPerWorker: 1);
        world.AdvanceSeconds(2);

        Assert.Equal(1, job.FinishedCount);
        Finish(world, check, job);
    }

    /// <summary>The neighbour that has lost its server takes the connected one's, and then loses that too.</summary>
    [Theory]
    [InlineData(10, true)]
    [InlineData(8, false)]
    public async Task Only_a_pool_size_protects_a_poller_beside_a_neighbour_that_reconnects(int size, bool isStopped)
    {
        await using var world = World.Start(
            Options("max_db_connections = 10") with
            {
                UserEntries = $"alice = pool_size={size}",
            }
        );
        var check = new Workers(world)
        {
            User = "bob",
            PauseSeconds = 2,
            Reconnects = true,
        }.Start(1);
        var (poller, callers) = (StartPoller(world), new Workers(world) { IdleSeconds = 20 }.Start(12));
        world.AdvanceSeconds(8);
        var finishedBefore = poller.FinishedCount;
        world.AdvanceSeconds(10);

        Assert.Equal(isStopped ? 0 : 20, poller.FinishedCount - finishedBefore);
        Finish(world, check, poller, callers);
    }

    [Fact]
    public async Task A_poller_keeps_its_server_beside_more_idle_transactions_than_the_limit_could_serve()
    {
        await using var world = World.Start(Options("max_db_connections = 8"));
        var poller = StartPoller(world);
        var callers = new Workers(world) { IdleSeconds = 8 }.Start(20);
        world.AdvanceSeconds(20);

        Assert.Equal((40, 8), (poller.FinishedCount, world.Database.LoginCount));
        Finish(world, poller, callers);
    }

    [Theory]
    [InlineData(9)]
    [InlineData(20)]
    public async Task Idle_transactions_take_nothing_from_a_busy_neighbour_even_through_a_poller(int callerCount)
    {
        await using var world = World.Start(Options("max_db_connections = 13"));
        var (poller, web) = (StartPoller(world), new Workers(world) { User = "bob" }.Start(16));
        world.AdvanceSeconds(1);
        var callers = new Workers(world) { IdleSeconds = 8 }.Start(callerCount);
        for (var second = 0; second < 12; second++)
        {
            world.AdvanceSeconds(1);
            Assert.Equal(6, world.PoolStats(user: "bob").Servers.Count);
        }

        Finish(world, poller, web, callers);
    }

    [Theory]
    [InlineData("max_db_connections", "app", "bob", "bob in [users]")]
    [InlineData("max_host_connections", "other", "bob", "bob in [users]")]
    [InlineData("max_user_connections", "other", "alice", "other in [databases]")]
    public async Task The_remedy_for_a_deadlock_beside_a_busy_neighbour_works(
        string limit,
        string database,
        string user,
        string entry
    )
    {
        var options = Options($"{limit} = 10");
        await using var world = World.Start(options);
        var workers = new Workers(world) { ConnectionCount = 2 }.Start(7);
        var neighbour = new Workers(world) { User = user, Database = database }.Start(8);
        world.AdvanceSeconds(10);
        var finishedBefore = workers.FinishedCount;

        Assert.Contains(
            $"{limit} = 10 has been reached, and {database}/{user} holds 5. Lower the pool_size of {entry}",
            world.Pooler.Log.Problems.Current.Single(problem => problem.Subject == "app/alice").Remedy,
            StringComparison.Ordinal
        );
        Assert.Null(
            world.Reload(
                user == "bob"
                    ? options with
                    {
                        UserEntries = "bob = pool_size=2",
                    }
                    : options with
                    {
                        Databases = $"{options.Databases} pool_size=2",
                    }
            )
        );
        world.AdvanceSeconds(5);
        Assert.InRange(workers.FinishedCount - finishedBefore, 250, 350);
        Finish(world, workers, neighbour);
    }

    [Fact]
    public async Task A_busy_login_s_second_replication_connection_starts()
    {
        await using var world = World.Start(Options("max_db_connections = 10\ndefault_pool_size = 10"));
        var (poller, web) = (StartPoller(world), new Workers(world).Start(30));
        world.AdvanceSeconds(2);
        var copy = new Workers(world) { ConnectionCount = 2, StreamCount = 2 }.Start(1, jobsPerWorker: 1);
        world.AdvanceSeconds(1);

        Assert.Equal(1, copy.FinishedCount);
        Finish(world, poller, web, copy);
    }

    [Fact]
    public async Task Round_robin_lends_the_servers_that_a_burst_has_left()
    {
        await using var world = World.Start(Options("max_db_connections = 20\nserver_round_robin = 1"));
        world.OccupyServers(10);
        var web = new Workers(world) { WorkMilliseconds = 3 }.Start(1);
        world.AdvanceSeconds(1);
        var reports = new Workers(world) { User = "bob", WorkMilliseconds = 2000 }.Start(30);
        world.AdvanceSeconds(3);

        Assert.Equal(19, world.PoolStats(user: "bob").Servers.Count);
        Finish(world, web, reports);
    }

    [Theory]
    [InlineData(3000, 0)]
    [InlineData(1, 8)]
    public async Task Slow_clients_of_an_old_process_leave_another_login_its_share(int milliseconds, int idleSeconds)
    {
        var options = Options(
            "max_db_connections = 12\ndefault_pool_size = 8\nreserve_pool_size = 8\nreserve_pool_timeout = 0.1"
        );
        await using var world = World.Start(options);
        var web = new Workers(world) { User = "bob", WorkMilliseconds = 500 }.Start(12);
        var slow = new Workers(world) { WorkMilliseconds = milliseconds, IdleSeconds = idleSeconds }.Start(20);
        world.AdvanceSeconds(2);
        web.EndPoint = new NewProcess(world, options).EndPoint;
        world.AdvanceSeconds(12);
        for (var second = 0; second < 10; second++)
        {
            world.AdvanceSeconds(1);
            Assert.Equal(6, world.Database.Backends.Count(backend => backend.UserName == "bob"));
        }

        Workers.Stop(world, web, slow);
    }

    [Fact]
    public async Task Regular_queries_on_an_old_process_stay_within_a_limit_that_the_new_one_fills()
    {
        var options = Options("max_host_connections = 8");
        await using var world = World.Start(options);
        Workers[] pollers =
        [
            .. from user in (string[])["bob", "carol", "dave"]
            select new Workers(world)
            {
                User = user,
                WorkMilliseconds = 1,
                PauseSeconds = 2,
            }.Start(1),
        ];
        var web = new Workers(world) { EndPoint = new NewProcess(world, options).EndPoint }.Start(12);
        world.AdvanceSeconds(15);
        Assert.Equal(8, world.Database.PeakSessions);

        Workers.Stop(world, pollers);
        world.AdvanceSeconds(8);
        Assert.Equal(8, world.Database.Backends.Count(backend => backend.UserName == "alice"));
        Workers.Stop(world, web);
    }

    [Fact]
    public async Task An_old_process_returns_to_its_half_a_minute_after_its_last_stall()
    {
        var options = Options("default_pool_size = 8");
        await using var world = World.Start(options);
        NewProcess process = new(world, options);
        var web = new Workers(world) { EndPoint = process.EndPoint, WorkMilliseconds = 400 }.Start(8);
        var jobs = new Workers(world) { WorkMilliseconds = 400 }.Start(20);
        world.AdvanceSeconds(6);
        Assert.DoesNotContain("SHOW HOLDERS", process.Commands);

        var hang = new Workers(world) { IdleSeconds = 5 }.Start(4, jobsPerWorker: 1);
        world.AdvanceSeconds(20);
        Assert.Equal(6, world.PoolStats().Servers.Count);
        world.AdvanceSeconds(50);
        Assert.Equal(4, world.PoolStats().Servers.Count);
        Workers.Stop(world, web, jobs, hang);
    }

    [Fact]
    public async Task Two_processes_that_both_stall_take_turns_and_the_old_one_begins()
    {
        await using var world = World.Start(Options("default_pool_size = 8"));
        new Workers(world) { ConnectionCount = 9 }.Start(1);
        world.AdvanceSeconds(5);
        var pool = world.Pools.All.Single();
        LimitSplit split = new(world.Network.TestReactor.Clock);
        Dictionary<Pool, OldServers> counts = new()
        {
            [pool] = new(Open: 4, Pooled: 4, Wanted: 1)
            {
                Unpinned = 4,
                Demand = 5,
                IsStalled = true,
            },
        };

        var first = split.Update([pool], counts)[pool];
        world.AdvanceSeconds(2);
        var second = split.Update([pool], counts)[pool];

        Assert.Equal((5, 0), (first.Fair, second.Fair));
    }

    [Fact]
    public async Task An_old_process_keeps_its_floor_while_no_client_of_the_new_one_waits()
    {
        await using var world = World.Start(Options("default_pool_size = 8"));
        world.Login();
        var pool = world.Pools.All.Single();
        LimitSplit split = new(world.Network.TestReactor.Clock);
        OldServers old = new(Open: 4, Pooled: 4, Wanted: 1) { Unpinned = 4, Demand = 5 };
        for (var round = 0; round < 8; round++)
        {
            split.Update([pool], new Dictionary<Pool, OldServers> { [pool] = old with { IsStalled = round == 0 } });
            world.AdvanceSeconds(10);
        }

        var web = new Workers(world).Start(12);
        world.Run();

        Assert.Equal(5, split.Update([pool], new Dictionary<Pool, OldServers> { [pool] = old })[pool].Fair);
        Workers.Stop(world, web);
    }

    [Theory]
    [InlineData("query_wait_timeout = 5", "sleep 30000", true)]
    [InlineData("query_wait_timeout = 0.5", "sleep 30000", true)]
    [InlineData("", "sleep 500; fail 57014", true)]
    [InlineData("", "sleep 500", false)]
    public async Task Short_waits_are_critical_if_requests_keep_failing(string setting, string sql, bool isCritical)
    {
        await using var world = World.Start(setting);
        var jobs = new Jobs(world, 1) { Statements = [sql], Timeouts = [100] }.StartWorkers(10, seconds: 20);
        world.AdvanceSeconds(8);
        Assert.False(IsCritical());
        world.AdvanceSeconds(10);
        Assert.Equal(isCritical, IsCritical());
        world.AdvanceSeconds(20);
        OrderTests.AssertDone(world, jobs);

        bool IsCritical() =>
            world.Pooler.Log.Problems.Current.Single(problem => problem.Kind == ProblemKind.Pool).Severity
            == Severity.Critical;
    }

    private static WorldOptions Options(string limits) =>
        new() { Settings = $"admin_users = alice\ndefault_pool_size = 20\nhost_guaranteed = 0\n{limits}" };

    private static Workers StartPoller(World world, bool reconnects = false)
    {
        var poller = new Workers(world)
        {
            User = "carol",
            WorkMilliseconds = 1,
            PauseSeconds = 0.5,
            Reconnects = reconnects,
        }.Start(1);
        world.Run();
        return poller;
    }

    private static void Finish(World world, params Workers[] services)
    {
        Workers.Stop(world, services);
        world.AssertClean();
    }
}
