using Dcp.Server.Session;
using Dcp.Server.Sql;
using Dcp.Tests.Simulation.Scripted;

namespace Dcp.Tests.Simulation.Pipelining;

/// <summary>Which reads share a packet, and what their clients get.</summary>
[WholeRequests("A client that waits for the rest of its request is not in the queue yet")]
public sealed class PacketTests
{
    private static readonly string[] s_echoes = ["select echo a", "select echo b", "select echo c"];

    public static TheoryData<Protocol> Protocols { get; } = [.. Enum.GetValues<Protocol>()];

    [Theory]
    [MemberData(nameof(Protocols))]
    public async Task Each_follower_runs_before_its_guard_and_gets_its_own_response(Protocol protocol)
    {
        await using var world = World.Start("default_pool_size = 1");
        var pool = new FullPool(world, 1).LineUp(protocol, "select echo a", "select fail 22012", "select rows 3 2");
        world.Database.ExecutedStatements.Clear();

        Assert.Equal(["a", "22012", "aa,bb,cc"], pool.ReleaseAll().TakeOutcomes());
        Assert.Equal(
            ["commit", "select echo a", "select fail 22012", "select rows 3 2", FollowerGuard.Sql],
            ListExecuted(world.Database)
        );
        Assert.Equal((2, 0), FullPool.CountFollowers(world));
        world.AssertClean();
    }

    [Theory]
    [InlineData("pipeline_reads = 0")]
    [InlineData("defaults = pgbouncer")]
    [InlineData("transaction_state = ignore")]
    [InlineData("retry_serialization = 2")]
    [InlineData("server_clean_always = 1")]
    [InlineData("max_prepared_statements = 0")]
    [InlineData("", "retry_drained=0")]
    [InlineData("", "cancel_abandoned=0")]
    public async Task These_settings_send_each_read_alone(string setting, string entryKey = "")
    {
        await using var world = World.Start(
            new WorldOptions { Settings = setting, Databases = $"app = host=10.0.0.1 pool_size=1 {entryKey}" }
        );
        var pool = new FullPool(world, 1).LineUp(Protocol.Simple, s_echoes).ReleaseAll();

        Assert.Equal(["a", "b", "c"], pool.TakeOutcomes());
        Assert.Equal((0, 0), FullPool.CountFollowers(world));
    }

    [Fact]
    public async Task CockroachDB_gets_each_read_alone()
    {
        await using var world = World.Start("default_pool_size = 1");
        world.Database.BecomeCockroach();
        var pool = new FullPool(world, 1).LineUp(Protocol.Simple, s_echoes).ReleaseAll();

        Assert.Equal(["a", "b", "c"], pool.TakeOutcomes());
        Assert.Equal((0, 0), FullPool.CountFollowers(world));
    }

    [Theory]
    [InlineData("echo write")]
    [InlineData("select echo x for update")]
    [InlineData("select echo pg_settings")]
    [InlineData("select echo x; select echo y")]
    public async Task A_packet_ends_before_any_other_request_which_keeps_its_place(string sql)
    {
        await using var world = World.Start("default_pool_size = 1");
        var pool = new FullPool(world, 1).LineUp(
            Protocol.Simple,
            "select echo a",
            "select echo b",
            sql,
            "select echo c"
        );
        world.Database.ExecutedStatements.Clear();
        var outcomes = pool.ReleaseAll().TakeOutcomes();

        Assert.Equal(["a", "b", "c"], [outcomes[0], outcomes[1], outcomes[3]]);
        Assert.Equal(
            "select echo c",
            ListExecuted(world.Database).Last(text => text.Contains("echo", StringComparison.Ordinal))
        );
        Assert.Equal((1, 0), FullPool.CountFollowers(world));
    }

    [Fact]
    public async Task Only_clients_with_the_leaders_settings_follow_it()
    {
        await using var world = World.Start("default_pool_size = 1");
        string[] tenants = ["1", "1", "2", "2", "2", "1"];
        var readers = Array.ConvertAll(tenants, _ => new Reader(world.Login(), Protocol.Unnamed));
        foreach (var (reader, tenant) in readers.Zip(tenants))
            reader.Client.Execute($"set statement_timeout = {tenant}");

        var pool = new FullPool(world, 1).LineUp(readers, [.. tenants.Select(_ => "select settings")]).ReleaseAll();

        Assert.Equal(tenants.Select(tenant => $"statement_timeout={tenant}"), pool.TakeOutcomes());
        Assert.Equal((3, 0), FullPool.CountFollowers(world));
    }

    [Theory]
    [MemberData(nameof(Protocols))]
    public async Task A_long_response_is_passed_on_without_the_guards_result(Protocol protocol)
    {
        await using var world = World.Start("default_pool_size = 1");
        var pool = new FullPool(world, 1).LineUp(protocol, "select echo a", "select rows 100 10000", "select echo c");
        var response = pool.ReleaseAll().Readers[1].Client.ReadResponse();

        Assert.Equal((100, null), (response.Rows.Count, response.SqlState));
        Assert.Equal(["SELECT 100"], response.Tags);
        Assert.Equal(["a", "-", "c"], pool.TakeOutcomes());
        Assert.Equal((2, 0), FullPool.CountFollowers(world));
        world.AssertClean();
    }

    [Theory]
    [MemberData(nameof(Protocols))]
    public async Task A_write_behind_a_long_response_is_rolled_back_and_its_client_is_told(Protocol protocol)
    {
        await using var world = World.Start("default_pool_size = 1");
        var pool = new FullPool(world, 1).LineUp(protocol, "select echo a", "select rows 100 10000 b", "select echo c");

        Assert.Equal(["a", "40001", "c"], pool.ReleaseAll().TakeOutcomes());
        Assert.Empty(world.Database.Writes);
        Assert.Equal(1, world.Database.LoginCount);
        world.AssertClean();
    }

    [Theory]
    [MemberData(nameof(Protocols))]
    public async Task A_follower_that_turns_out_to_write_does_so_once(Protocol protocol)
    {
        await using var world = World.Start("default_pool_size = 1");
        var pool = new FullPool(world, 1).LineUp(protocol, "select write a", "select write b", "select echo c");

        Assert.Equal(["a", "b", "c"], pool.ReleaseAll().TakeOutcomes());
        Assert.Equal(["a", "b"], world.Database.Writes);
        Assert.Equal((1, 1), FullPool.CountFollowers(world));
        Assert.Equal(1, world.Database.LoginCount);
    }

    [Theory]
    [MemberData(nameof(Protocols))]
    public async Task A_follower_whose_write_is_refused_after_the_deadline_writes_once(Protocol protocol)
    {
        await using var world = World.Start("default_pool_size = 1");
        var pool = new FullPool(world, 1).LineUp(protocol, "select echo a", "select write b", "select echo c");
        world.Database.HangOnText = "select write";
        pool.ReleaseAll();
        world.AdvanceSeconds(0.05);
        Assert.Equal(["a", "-", "-"], pool.TakeOutcomes());

        world.Database.HangOnText = null;
        world.Database.Backends[0].Wake();
        world.Run();

        Assert.Equal(["-", "b", "c"], pool.TakeOutcomes());
        Assert.Equal(["b"], world.Database.Writes);
        Assert.Equal(1, world.Database.LoginCount);
        world.AssertClean();
    }

    [Theory]
    [InlineData(Protocol.Simple, "42601", 1)]
    [InlineData(Protocol.Simple, "22021", 1)]
    [InlineData(Protocol.Simple, "22P05", 1)]
    [InlineData(Protocol.Simple, "42703", 0)]
    [InlineData(Protocol.Unnamed, "42601", 0)]
    public async Task Only_an_error_that_may_quote_the_guard_comes_from_a_run_alone(
        Protocol protocol,
        string sqlState,
        int wastedCount
    )
    {
        await using var world = World.Start("default_pool_size = 1");
        var pool = new FullPool(world, 1).LineUp(protocol, "select echo a", $"select fail {sqlState}");

        Assert.Equal(["a", sqlState], pool.ReleaseAll().TakeOutcomes());
        Assert.Equal((1 - wastedCount, wastedCount), FullPool.CountFollowers(world));
    }

    [Fact]
    public async Task A_follower_with_a_notice_runs_again_alone()
    {
        await using var world = World.Start("default_pool_size = 1");
        var pool = new FullPool(world, 1).LineUp(Protocol.Simple, "select echo a", "select notice n").ReleaseAll();

        Assert.Equal(["n"], pool.Readers[1].Client.ReadResponse().Notices);
        Assert.Equal((0, 1), FullPool.CountFollowers(world));
    }

    [Fact]
    public async Task A_lost_guard_statement_is_prepared_again()
    {
        await using var world = World.Start("default_pool_size = 1");
        FullPool pool = new(world, 1);
        pool.LineUp(Protocol.Unnamed, s_echoes).ReleaseAll();
        world.Database.Backends[0].DropStatements();

        Assert.Equal(["a", "b", "c"], pool.LineUp(Protocol.Unnamed, s_echoes).ReleaseAll().TakeOutcomes());
        Assert.Equal((2, 2), FullPool.CountFollowers(world));
        Assert.Equal(["a", "b", "c"], pool.LineUp(Protocol.Unnamed, s_echoes).ReleaseAll().TakeOutcomes());
        Assert.Equal((4, 2), FullPool.CountFollowers(world));
    }

    [Fact]
    public async Task The_sample_runs_behind_the_packet_and_a_change_resets_the_server()
    {
        await using var world = World.Start("default_pool_size = 1");
        var pool = new FullPool(world, 1).LineUp(Protocol.Simple, "select echo a from t", "select echo b from t");
        world.AdvanceSeconds(0.01);
        world.Database.Schema.Functions = [new("fresh", "select 1")];
        var loadCount = world.Database.Schema.LoadCount;
        List<string> executed = [];
        world.Database.GetError = sql =>
        {
            executed.Add(sql);
            return null;
        };

        Assert.Equal(["a from t", "b from t"], pool.ReleaseAll().TakeOutcomes());
        Assert.Equal(executed.IndexOf(FollowerGuard.Sql) + 1, executed.IndexOf(ChangeCounters.Sql));
        Assert.Contains("RESET ALL", executed);
        Assert.Equal(loadCount + 1, world.Database.Schema.LoadCount);
        world.AssertClean();
    }

    [Fact]
    public async Task Followers_count_as_waiting_and_no_queue_timeout_ends_them()
    {
        await using var world = World.Start("default_pool_size = 1\nqueue_timeout = 0.002\nquery_wait_timeout = 0.002");
        var pool = new FullPool(world, 1).LineUp(Protocol.Simple, "select sleep 3", "select echo b", "select echo c");
        pool.ReleaseAll();
        Assert.Equal(2, world.PoolStats().WaitingCount);

        world.AdvanceSeconds(0.01);

        Assert.Equal(["slept", "b", "c"], pool.TakeOutcomes());
        Assert.Equal(0, world.PoolStats().WaitingCount);
    }

    [Fact]
    public async Task Statement_statistics_count_each_follower_once()
    {
        await using var world = World.Start(
            "default_pool_size = 1\ntrack_statements = 1\nobserve_traffic = 1\nadmin_users = alice"
        );
        var pool = new FullPool(world, 1).LineUp(Protocol.Named, [.. Enumerable.Repeat("select rows 2 1", 3)]);

        Assert.Equal(["a,b", "a,b", "a,b"], pool.ReleaseAll().TakeOutcomes());
        Assert.Equal((2, 0), FullPool.CountFollowers(world));
        var list = world.Administer("SHOW STATEMENTS");
        var row = list
            .Rows.Chunk(list.Columns.Count)
            .Single(cells => cells[^1].Contains("rows", StringComparison.Ordinal));
        Assert.Equal(("3", "6"), (row[list.Columns.IndexOf("calls")], row[list.Columns.IndexOf("rows")]));
        world.AssertClean();
    }

    /// <summary>The statements, without the process ID before each.</summary>
    private static IEnumerable<string> ListExecuted(ScriptedDatabase database) =>
        database.ExecutedStatements.Select(line => line[(line.IndexOf(' ', StringComparison.Ordinal) + 1)..]);
}
