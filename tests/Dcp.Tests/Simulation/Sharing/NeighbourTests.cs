using Dcp.Server.Cluster.SharedLimits;
using Dcp.Simulation;
using Dcp.Tests.Simulation.Overload;
using Dcp.Wire.Authentication;

namespace Dcp.Tests.Simulation.Sharing;

/// <summary>Services next to their neighbours, mostly under a limit of eight connections.</summary>
public sealed class NeighbourTests
{
    private const string DatabaseLimit = "max_db_connections = 8";
    private const string UserLimit = "max_user_connections = 8";
    private const string HostLimit = "max_host_connections = 8\nhost_guaranteed = 0";

    /// <summary>A limit, and the database and user of a neighbour of app/alice under it.</summary>
    public static TheoryData<string, string, string> Neighbours =>
        new()
        {
            { DatabaseLimit, "app", "bob" },
            { UserLimit, "other", "alice" },
            { HostLimit, "app", "bob" },
            { HostLimit, "other", "bob" },
        };

    [Theory]
    [MemberData(nameof(Neighbours))]
    public async Task Equal_services_get_equal_shares_and_keep_them(string limit, string database, string user)
    {
        await using var world = Start(limit);
        var first = Create(world, "sleep 50").StartWorkers(24, 8);
        world.AdvanceSeconds(1);
        var second = Create(world, "sleep 50", database, user).StartWorkers(24, 7);
        world.AdvanceSeconds(1);
        var loginsBefore = world.Database.LoginCount;
        world.AdvanceSeconds(5);

        Assert.Equal((4, 4), (Count(world), Count(world, database, user)));
        Assert.Equal(loginsBefore, world.Database.LoginCount);
        Finish(world, first, second);
    }

    [Theory]
    [MemberData(nameof(Neighbours))]
    public async Task A_service_below_its_share_hardly_waits(string limit, string database, string user)
    {
        await using var world = Start(limit);
        var busy = Create(world, "sleep 50").StartWorkers(24, 9);
        world.AdvanceSeconds(1);
        var web = Create(world, "sleep 20", database, user).StartArrivals(100, 8);
        var (measuredFrom, loginsBefore) = (web.Now + 1, world.Database.LoginCount);
        world.AdvanceSeconds(8);

        Assert.InRange(web.GetLatency(0.5, measuredFrom), 0.02, 0.025);
        Assert.InRange(world.Database.LoginCount - loginsBefore, 2, 30);
        Finish(world, busy, web);
    }

    [Theory]
    [MemberData(nameof(Neighbours))]
    public async Task A_quiet_service_is_answered_during_a_neighbour_s_pile_up(
        string limit,
        string database,
        string user
    )
    {
        await using var world = Start(limit);
        var quiet = Create(world, "sleep 1", database, user).StartArrivals(4, 10);
        world.AdvanceSeconds(2);
        var blocked = Create(world, "sleep 9000").StartWorkers(12, 1);
        world.AdvanceSeconds(8.1);

        Assert.Equal(quiet.StartedCount, quiet.SuccessesSince());
        Assert.InRange(quiet.MaxLatency, 0, 0.02);
        Finish(world, quiet, blocked);
    }

    [Theory]
    [MemberData(nameof(Neighbours))]
    public async Task A_pin_does_not_stop_the_other_clients_of_its_login(string limit, string database, string user)
    {
        await using var world = Start(limit);
        var busy = Create(world, "sleep 50").StartWorkers(24, 4);
        world.AdvanceSeconds(1);
        var pinned = Create(world, "", database, user, ["create temp table t", "sleep 5000"]).StartWorkers(1, 0.1);
        world.AdvanceSeconds(1);
        var other = Create(world, "sleep 1", database, user).StartWorkers(1, 1);
        world.AdvanceSeconds(1.1);

        Assert.InRange(other.SuccessesSince(), 100, 1000);
        Finish(world, busy, pinned, other);
    }

    [Theory]
    [InlineData("")]
    [InlineData("server_lifetime = 1")]
    [InlineData("server_lifetime = 0")]
    public async Task A_login_that_pins_everything_takes_half_although_servers_expire(string lifetime)
    {
        await using var world = Start($"{DatabaseLimit}\n{lifetime}");
        var web = Create(world, "sleep 50").StartWorkers(24, 10);
        world.AdvanceSeconds(1);
        var pins = Create(world, "", "app", "bob", ["create temp table t", "sleep 10000"], reconnects: true);
        pins.StartWorkers(12, 0.1);
        world.AdvanceSeconds(8);

        Assert.Equal((4, 4), (Count(world), world.PoolStats(user: "bob").PinnedCount));
        Finish(world, web, pins);
    }

    [Fact]
    public async Task A_bursty_service_lends_the_part_of_its_share_that_it_rarely_needs()
    {
        await using var world = Start(DatabaseLimit);
        var large = Create(world, "sleep 53").StartArrivals(90, 20);
        var small = Create(world, "sleep 53", "app", "bob").StartArrivals(40, 20);
        world.AdvanceSeconds(20);

        Assert.InRange(large.GetLatency(0.5), 0.05, 0.15);
        Assert.InRange(small.GetLatency(0.5), 0.05, 0.08);
        Assert.InRange(world.Database.LoginCount, 8, 8 * 20);
        Finish(world, large, small);
    }

    [Fact]
    public async Task Steady_services_on_a_far_database_rarely_exchange_slots()
    {
        await using var world = World.Start(
            CreateOptions("max_db_connections = 10\ndefault_pool_size = 10") with
            {
                Databases = "app = host=10.0.1.1",
            }
        );
        _ = new DistantLink(world, "10.0.1.1", "10.0.0.1", milliseconds: 80);
        world.Database.AuthMethod = LoginMethod.ScramSha256;
        world.Database.Secrets["alice"] = world.Database.Secrets["bob"] = World.Password;
        var busy = Create(world, "sleep 20").StartWorkers(20, 30);
        var light = Create(world, "sleep 20", "app", "bob").StartArrivals(18, 30);
        world.AdvanceSeconds(10);
        var loginsBefore = world.Database.LoginCount;
        world.AdvanceSeconds(20);

        Assert.InRange(world.Database.LoginCount - loginsBefore, 0, 15);
        Finish(world, busy, light);
    }

    [Fact]
    public async Task A_web_service_lends_nothing_that_it_needs_to_long_reports()
    {
        await using var world = Start(DatabaseLimit);
        var web = Create(world, "sleep 20", "app", "bob").StartArrivals(100, 15);
        world.AdvanceSeconds(1);
        var reports = Create(world, "sleep 4000").StartWorkers(10, 14);
        world.AdvanceSeconds(14);

        Assert.InRange(web.GetLatency(0.99), 0.02, 0.1);
        Finish(world, web, reports);
    }

    [Fact]
    public async Task A_pool_that_two_limits_refuse_gets_a_slot_under_each()
    {
        await using var world = Start("max_db_connections = 4\nmax_user_connections = 4");
        var sameDatabase = Create(world, "sleep 50", "app", "bob").StartWorkers(12, 3);
        var sameUser = Create(world, "sleep 50", "other").StartWorkers(12, 3);
        world.AdvanceSeconds(1);
        var crossing = Create(world, "sleep 1").StartWorkers(1, 0.001);
        world.AdvanceSeconds(0.2);

        Assert.Equal(1, crossing.SuccessesSince());
        Assert.Equal(9, world.Database.LoginCount);
        Finish(world, sameDatabase, sameUser, crossing);
    }

    [Fact]
    public async Task Pools_that_wait_at_their_user_s_limit_keep_at_most_one_slot_of_the_database_empty()
    {
        string[] users = ["u0", "u1", "u2", "u3"];
        await using var world = Start(
            "max_db_connections = 4",
            string.Concat(users.Select(user => $"{user} = max_user_connections=1\n"))
        );
        var busy = Create(world, "sleep 50").StartWorkers(12, 13);
        Jobs[] blocked = [.. users.Select(user => Create(world, "sleep 14000", "other", user).StartWorkers(1, 0.001))];
        world.AdvanceSeconds(1);
        Jobs[] waiting = [.. users.Select(user => Create(world, "sleep 1", "app", user).StartWorkers(1, 0.001))];
        for (var i = 0; i < 100; i++)
        {
            world.AdvanceSeconds(0.1);
            Assert.InRange(Count(world), 3, 4);
        }

        Finish(world, [busy, .. blocked, .. waiting]);
        Assert.All(waiting, jobs => Assert.Equal(1, jobs.SuccessesSince()));
    }

    [Fact]
    public async Task Shares_follow_the_part_of_a_limit_that_the_cluster_gives_this_node()
    {
        await using var world = Start(DatabaseLimit);
        Jobs[] jobs =
        [
            Create(world, "sleep 50").StartWorkers(24, 8),
            Create(world, "sleep 50", "app", "bob").StartWorkers(24, 8),
        ];
        world.AdvanceSeconds(1);
        var database = world.PoolStats().Pool.Database;
        BudgetGate gate = new(database.ServerLimit, () => database.Pools.All);
        foreach (var share in new[] { 2, 12, 4, 8, 6, 2 })
        {
            MemoryTransport.RunInContext(world.Network.Reactors[0], () => gate.SetLimit(share));
            world.AdvanceSeconds(1);
            Assert.Equal((share / 2, share / 2), (Count(world), Count(world, "app", "bob")));
        }

        Finish(world, jobs);
    }

    [Fact]
    public async Task A_session_pool_gives_up_slots_as_its_sessions_end()
    {
        await using var world = Start(DatabaseLimit, "alice = pool_mode=session");
        var sessions = Create(world, "sleep 300", reconnects: true).StartWorkers(24, 6);
        world.AdvanceSeconds(1);
        var web = Create(world, "sleep 50", "app", "bob").StartWorkers(24, 5);
        world.AdvanceSeconds(4);

        Assert.Equal((4, 4), (Count(world), Count(world, "app", "bob")));
        Finish(world, sessions, web);
    }

    [Fact]
    public async Task Under_a_host_limit_a_database_s_share_does_not_depend_on_its_number_of_logins()
    {
        await using var world = Start("max_host_connections = 12\nhost_guaranteed = 0");
        Jobs[] jobs =
        [
            .. new[] { "alice", "bob", "carol" }.Select(user =>
                Create(world, "sleep 50", "app", user).StartWorkers(12, 5)
            ),
        ];
        world.AdvanceSeconds(1);
        var single = Create(world, "sleep 50", "other", "dave").StartWorkers(12, 4);
        world.AdvanceSeconds(3);

        Assert.Equal([2, 2, 2, 6], world.Pools.All.Select(pool => pool.Snapshot().Servers.Count));
        Finish(world, [.. jobs, single]);
    }

    [Fact]
    public async Task Nearly_idle_logins_leave_half_of_the_limit_to_a_busy_one()
    {
        await using var world = Start(HostLimit);
        Jobs[] quiet =
        [
            .. Enumerable.Range(0, 7).Select(i => Create(world, "sleep 1", "app", $"u{i}").StartArrivals(3, 8)),
        ];
        world.AdvanceSeconds(2);
        var busy = Create(world, "sleep 50").StartWorkers(24, 6);
        world.AdvanceSeconds(6);

        Assert.InRange(busy.SuccessesSince(), 6 * 60, 6 * 160);
        Assert.All(quiet, jobs => Assert.InRange(jobs.MaxLatency, 0, 0.35));
        Finish(world, [.. quiet, busy]);
    }

    [Fact]
    public async Task A_shedding_neighbour_keeps_to_its_share()
    {
        await using var world = Start(DatabaseLimit);
        var flood = new Jobs(world, 1).StartArrivals(300, 8);
        world.AdvanceSeconds(3);
        var web = Create(world, "sleep 20", "app", "bob").StartArrivals(100, 5);
        var measuredFrom = web.Now + 1;
        world.AdvanceSeconds(4.9);

        Assert.True(world.PoolStats().IsShedding);
        Assert.InRange(web.GetLatency(0.5, measuredFrom), 0.02, 0.025);
        Assert.InRange(flood.SuccessesSince(measuredFrom), 3.9 * 70, 3.9 * 120);
        Finish(world, flood, web);
    }

    [Fact]
    public async Task A_newcomer_need_not_wait_for_a_whole_round_of_turns()
    {
        await using var world = Start("max_db_connections = 2");
        Jobs[] busy =
        [
            .. Enumerable.Range(0, 14).Select(i => Create(world, "sleep 100", "app", $"u{i}").StartWorkers(2, 12)),
        ];
        world.AdvanceSeconds(9);
        var newcomer = Create(world, "sleep 1").StartWorkers(1, 0.001);
        world.AdvanceSeconds(1.3);

        Assert.Equal(1, newcomer.SuccessesSince());
        Finish(world, [.. busy, newcomer]);
    }

    [Theory]
    [InlineData(DatabaseLimit)]
    [InlineData(HostLimit)]
    public async Task A_stream_of_newcomers_leaves_a_busy_service_half_of_the_limit(string limit)
    {
        await using var world = Start(limit, userCount: 200);
        var busy = Create(world, "sleep 50").StartWorkers(24, 6);
        world.AdvanceSeconds(1);
        var measuredFrom = busy.Now;
        List<Jobs> newcomers = [];
        for (var i = 0; i < 200; i++)
        {
            newcomers.Add(Create(world, "sleep 1", "app", $"u{i}").StartWorkers(1, 0.001));
            world.AdvanceSeconds(0.025);
        }

        Assert.InRange(busy.SuccessesSince(measuredFrom), 5 * 55, 5 * 160);
        Finish(world, [.. newcomers, busy]);
        Assert.All(newcomers, jobs => Assert.InRange(jobs.MaxLatency, 0, 0.35));
    }

    [Theory]
    [InlineData(DatabaseLimit, 50)]
    [InlineData(DatabaseLimit, 500)]
    [InlineData(HostLimit, 500)]
    public async Task The_work_for_a_user_does_not_grow_with_the_number_that_wait(string limit, int userCount)
    {
        await using var world = Start(limit, userCount: userCount);
        Jobs[] users =
        [
            .. Enumerable
                .Range(0, userCount)
                .Select(i => Create(world, "sleep 1", "app", $"u{i}").StartWorkers(1, 0.001)),
        ];
        world.AdvanceSeconds(0.5 + (0.005 * userCount));

        Assert.All(users, jobs => Assert.Equal(1, jobs.SuccessesSince()));
        Assert.InRange(world.Database.LoginCount, userCount, 1.2 * userCount);
        Assert.InRange(world.Pools.SlotDispatcher.StepCount, userCount, 30 * userCount);
        Finish(world, users);
    }

    [Theory]
    [InlineData("max_db_connections")]
    [InlineData("max_user_connections")]
    [InlineData("max_host_connections")]
    public async Task A_lowered_limit_takes_effect_under_load(string setting)
    {
        await using var world = Start($"{setting} = 6\nhost_guaranteed = 0");
        var busy = Create(world, "sleep 50").StartWorkers(8, 3);
        world.AdvanceSeconds(1);
        Assert.Null(world.Reload(CreateOptions($"{setting} = 2\nhost_guaranteed = 0")));
        world.AdvanceSeconds(0.2);

        Assert.Equal(2, world.Database.Backends.Count);
        Assert.Equal(6, world.Database.LoginCount);
        Finish(world, busy);
    }

    [Fact]
    public async Task A_lowered_limit_closes_idle_servers()
    {
        await using var world = Start(DatabaseLimit);
        var burst = Create(world, "sleep 50").StartWorkers(8, 0.5);
        world.AdvanceSeconds(1);
        Assert.Null(world.Reload(CreateOptions("max_db_connections = 3")));
        world.AdvanceSeconds(0.4);

        Assert.Equal(3, world.Database.Backends.Count);
        Finish(world, burst);
    }

    [Fact]
    public async Task More_busy_pools_than_a_lowered_limit_take_turns()
    {
        await using var world = Start("max_db_connections = 6");
        Jobs[] busy =
        [
            .. Enumerable.Range(0, 6).Select(i => Create(world, "sleep 100", "app", $"u{i}").StartWorkers(2, 8)),
        ];
        world.AdvanceSeconds(2);
        Assert.Null(world.Reload(CreateOptions("max_db_connections = 2")));
        world.AdvanceSeconds(0.3);
        Assert.InRange(world.Database.Backends.Count, 1, 2);

        var measuredFrom = busy[0].Now;
        world.AdvanceSeconds(4);
        Assert.All(busy, jobs => Assert.InRange(jobs.SuccessesSince(measuredFrom), 8, 25));
        Finish(world, busy);
    }

    [Theory]
    [InlineData("create temp table t", "", 4)]
    [InlineData("echo session", "carol = pool_mode=session", 4)]
    public async Task A_lowered_limit_leaves_no_pool_behind_pinned_servers(string statement, string users, int expected)
    {
        await using var world = Start("max_db_connections = 6", users);
        var holders = Create(world, "", "app", "carol", [statement, "sleep 6000"]).StartWorkers(2, 0.001);
        Jobs[] busy =
        [
            .. new[] { "alice", "bob" }.Select(user => Create(world, "sleep 100", "app", user).StartWorkers(4, 5)),
        ];
        world.AdvanceSeconds(2);
        Assert.Null(world.Reload(CreateOptions("max_db_connections = 2", users)));
        var measuredFrom = holders.Now + 0.5;
        world.AdvanceSeconds(2.5);

        Assert.Equal(expected, world.Database.Backends.Count);
        Assert.All(busy, jobs => Assert.InRange(jobs.SuccessesSince(measuredFrom), 19, 21));
        Finish(world, [.. busy, holders]);
    }

    [Fact]
    public async Task A_limit_that_is_lowered_during_a_pile_up_spares_a_quiet_service()
    {
        await using var world = Start(DatabaseLimit);
        var quiet = Create(world, "sleep 1", "app", "bob").StartArrivals(4, 6);
        world.AdvanceSeconds(1);
        var blocked = Create(world, "sleep 6000").StartWorkers(12, 1);
        world.AdvanceSeconds(1);
        Assert.Null(world.Reload(CreateOptions("max_db_connections = 4")));
        world.AdvanceSeconds(4.1);

        Assert.Equal(quiet.StartedCount, quiet.SuccessesSince());
        world.AdvanceSeconds(1.5);
        Assert.InRange(world.Database.Backends.Count, 1, 4);
        Finish(world, quiet, blocked);
    }

    private static Jobs Create(
        World world,
        string statement,
        string database = "app",
        string user = "alice",
        string[]? statements = null,
        bool reconnects = false
    ) =>
        new(world, user.Sum(letter => letter))
        {
            Database = database,
            User = user,
            Statements = statements ?? [statement],
            Reconnects = reconnects,
            Timeouts = [100],
        };

    private static int Count(World world, string database = "app", string user = "alice") =>
        world.PoolStats(database, user).Servers.Count;

    private static void Finish(World world, params Jobs[] jobs)
    {
        world.AdvanceSeconds(40);
        OrderTests.AssertDone(world, jobs);
    }

    private static World Start(string limits, string userEntries = "", int userCount = 14)
    {
        var world = World.Start(CreateOptions(limits, userEntries, userCount));
        world.Database.LoginDelay = TimeSpan.FromMilliseconds(4);
        return world;
    }

    private static WorldOptions CreateOptions(string limits, string userEntries = "", int userCount = 14)
    {
        WorldOptions options = new()
        {
            Settings = $"default_pool_size = 8\nmax_client_conn = 10000\npinned_overflow = 0\n{limits}",
            UserEntries = userEntries,
        };
        for (var i = 0; i < userCount; i++)
            options.Userlist[$"u{i}"] = World.Password;
        return options;
    }
}
