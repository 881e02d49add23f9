namespace Dcp.Tests.Simulation;

/// <summary>Queries that refer to another client by its process id, as in pg_cancel_backend.</summary>
public sealed class BackendPidTests
{
    [Fact]
    public async Task A_client_is_not_terminated_when_its_substitute_server_responds_too_late()
    {
        await using var world = World.Start("default_pool_size = 2");
        var (requester, victim) = (world.Login(), world.Login());
        requester.SendQuery($"sleep 100 pg_terminate_backend({victim.ProcessId})");
        world.Run();
        Assert.Equal(2, world.Database.Backends.Count);
        world.Database.Backends[^1].HasStoppedReading = true;
        world.AdvanceSeconds(20);

        Assert.Equal("slept", requester.ReadResponse().Row);
        Assert.Equal("in", victim.Execute("echo in").Row);
        world.AssertClean();
    }

    [Theory]
    [InlineData("pg_cancel_backend", "default_pool_size = 1", 1)]
    [InlineData("pg_cancel_backend", "default_pool_size = 4", 4)]
    [InlineData("pg_cancel_backend", "default_pool_size = 4\ndefaults = pgbouncer", 4)]
    [InlineData("pg_cancel_backend", "default_pool_size = 20", 20)]
    [InlineData("pg_terminate_backend", "default_pool_size = 1", 1)]
    [InlineData("pg_terminate_backend", "default_pool_size = 2", 2)]
    [InlineData("pg_terminate_backend", "default_pool_size = 20", 20)]
    [InlineData("pg_terminate_backend", "default_pool_size = 20\nmax_db_connections = 3", 3)]
    public async Task Calls_for_clients_without_a_server_cannot_fill_a_pool(string function, string settings, int size)
    {
        await using var world = World.Start(settings);
        var (targets, callers) = (LogIn(world, 2), LogIn(world, 3 * size));
        var bystander = world.Login();
        foreach (var blocked in LogIn(world, size))
            blocked.SendQuery("sleep 500");
        world.Run();
        foreach (var caller in callers)
            caller.SendQuery($"sleep 1 {function}({targets[0].ProcessId}) {targets[1].ProcessId}");
        world.Run();
        bystander.SendQuery("echo served");
        world.AdvanceSeconds(0.7);

        Assert.Equal("served", bystander.ReadResponse().Row);
        Assert.All(callers, caller => Assert.Equal("slept", caller.ReadResponse().Row));
        world.AssertClean();
    }

    [Fact]
    public async Task Two_terminations_at_once_get_their_servers_in_a_busy_pool()
    {
        await using var world = World.Start("default_pool_size = 4");
        var (targets, callers) = (LogIn(world, 2), LogIn(world, 2));
        var jobs = new Overload.Jobs(world, 1).StartWorkers(10, seconds: 2);
        world.AdvanceSeconds(1);
        foreach (var (caller, target) in callers.Zip(targets))
            caller.SendQuery($"sleep 1 pg_terminate_backend({target.ProcessId})");
        world.AdvanceSeconds(2);

        Assert.Equal(2, world.Database.GetExecuted("sleep 1 pg_terminate_backend(      100").Count());
        Overload.OrderTests.AssertDone(world, jobs);
    }

    [Fact]
    public async Task A_pool_of_one_connection_can_terminate_a_client_of_a_busy_pool()
    {
        await using var world = World.Start(
            new WorldOptions { Databases = "app = host=10.0.0.1 pool_size=4\nother = host=10.0.0.1 pool_size=1" }
        );
        var (target, caller) = (world.Login(), world.Login(database: "other"));
        var jobs = new Overload.Jobs(world, 1).StartWorkers(10, seconds: 2);
        world.AdvanceSeconds(1);
        caller.SendQuery($"sleep 1 pg_terminate_backend({target.ProcessId})");
        world.AdvanceSeconds(2);

        Assert.Single(world.Database.GetExecuted("sleep 1 pg_terminate_backend(      100"));
        Overload.OrderTests.AssertDone(world, jobs);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task A_lone_cancel_reaches_running_and_waiting_clients_of_a_full_pool(int reactorCount)
    {
        await using var world = World.Start(new WorldOptions { ReactorCount = reactorCount });
        var (caller, targets) = (world.Login(), LogIn(world, 4));
        foreach (var target in targets)
        {
            target.SendQuery("sleep 9000");
            world.Run();
        }

        Assert.Equal("t", caller.Execute($"select pg_cancel_backend({targets[3].ProcessId})").Row);
        Assert.Equal("t", caller.ExecuteExtended("SELECT pg_cancel_backend($1);", $"{targets[0].ProcessId}").Row);
        world.AdvanceSeconds(10);

        Assert.Equal(["57014", null, null, "57014"], targets.Select(target => target.ReadResponse().SqlState));
        world.AssertClean();
    }

    [Theory]
    [InlineData("alice", "select pg_cancel_backend({0}) /* unfinished")]
    [InlineData("alice", "select pg_cancel_backend({0}) where false")]
    [InlineData("alice", "select pg_cancel_backend({0}); select 1")]
    [InlineData("alice", "select pg_cancel_backend({0}.0)")]
    [InlineData("alice", "select pg_cancel_backend(-{0})")]
    [InlineData("alice", "select public.pg_cancel_backend({0})")]
    [InlineData("alice", "select pg_cancel_backend($1)")]
    [InlineData("bob", "select pg_cancel_backend({0})")]
    public async Task Any_other_call_waits_for_a_server(string user, string sql)
    {
        await using var world = World.Start(
            new WorldOptions { Databases = "app = host=10.0.0.1 user=carol pool_size=1" }
        );
        var (caller, target) = (world.Login(user), world.Login());
        target.SendQuery("sleep 1000");
        world.Run();
        caller.SendQuery(sql.Replace("{0}", $"{target.ProcessId}", StringComparison.Ordinal));
        world.Run();

        Assert.Equal((1, 0), (world.PoolStats(user: "carol").WaitingCount, world.Database.CancelCount));
        world.AssertClean();
    }

    private static SimClient[] LogIn(World world, int count) =>
        [.. Enumerable.Range(0, count).Select(_ => world.Login())];
}
