using Dcp.Server.Pools;
using Dcp.Server.Telemetry;
using Dcp.Tests.Simulation.Scripted;

namespace Dcp.Tests.Simulation;

/// <summary>A catalog that is too large, too slow or refused costs speed, but no client.</summary>
public sealed class UnreadableCatalogTests
{
    /// <summary>Only the queries for the functions' sources have this text.</summary>
    private const string SourceText = "octet_length(prosrc)";

    [Fact]
    public async Task A_catalog_that_does_not_fit_is_unreadable_until_there_is_room()
    {
        await using var world = World.Start("default_pool_size = 3");
        var memory = world.Pools.Memory;
        memory.Limit = 3 << 20;
        world.Database.Schema.Functions = CreateLargeFunctions();
        var (reader, caller) = (world.Login(), world.Login());
        Assert.Equal("x", reader.Execute("echo x").Row);
        Assert.Null(caller.Execute("echo f1(2)").Error);

        Assert.Equal(0, world.PoolStats().ActiveCount);
        Assert.Equal(0, memory.CatalogBytes);
        Assert.Contains("do not fit into dcp's memory limit", GetProblem(world)?.Summary, StringComparison.Ordinal);
        Assert.Equal(0, world.Pools.Log.Problems.GetTotalCount(ProblemKind.Memory));

        memory.Limit = 100 << 20;
        world.AdvanceSeconds(10);
        reader.Execute("echo x");
        Assert.Null(GetProblem(world));
        Assert.InRange(memory.CatalogBytes, 1 << 20, 10 << 20);
        caller.Terminate();
        world.AssertClean();
    }

    [Fact]
    public async Task A_migration_that_outgrows_the_limit_frees_the_catalog_and_keeps_the_client()
    {
        await using var world = World.Start("default_pool_size = 1");
        world.Pools.Memory.Limit = 3 << 20;
        world.Database.Schema.Functions = [new("small")];
        var client = world.Login();
        Assert.NotEqual(0, world.Pools.Memory.CatalogBytes);

        world.Database.Schema.Functions = CreateLargeFunctions();
        world.AdvanceSeconds(10);
        client.Execute("echo due");
        Assert.Equal("x", client.Execute("echo x").Row);
        Assert.NotNull(GetProblem(world));
        Assert.Equal((0, 1), (world.Pools.Memory.CatalogBytes, world.Database.LoginCount));
        world.AssertClean();
    }

    [Fact]
    public async Task A_small_catalog_is_read_although_clients_have_filled_the_memory()
    {
        await using var world = World.Start("default_pool_size = 1");
        var client = world.Login();
        world.Pools.Memory.Limit = 1;
        world.Database.Schema.Functions = [new("small")];
        world.AdvanceSeconds(10);
        client.Execute("echo due");

        Assert.True(world.PoolStats().Pool.Database.Schema.Effects.HasCatalog);
        Assert.NotEqual(0, world.Pools.Memory.CatalogBytes);
        world.AssertClean();
    }

    [Fact]
    public async Task Clients_do_not_each_repeat_a_scan_that_fails()
    {
        await using var world = World.Start("default_pool_size = 1");
        world.Database.Schema.FailingTexts = ["txid_snapshot_xmin", SourceText];
        for (var i = 0; i < 10; i++)
            Assert.Equal("x", world.Login().Execute("echo x").Row);
        Assert.Equal(2, CountSourceQueries(world));

        world.AdvanceSeconds(1.1);
        world.Login().Execute("echo x");
        Assert.Equal(3, CountSourceQueries(world));
        Assert.Equal(1, world.Log.Count("could not read the system catalogs"));
        world.AssertClean();
    }

    [Theory]
    [InlineData("create table t (id int, note text default lower('A'))", 0)]
    [InlineData("create index i on t (id)", 0)]
    [InlineData("create function f() returns int language sql as 'select 1'", 1)]
    [InlineData("create extension dblink", 1)]
    public async Task Without_a_catalog_only_a_change_of_functions_repeats_the_scan(string sql, int scanCount)
    {
        await using var world = World.Start("default_pool_size = 1");
        world.Pools.Memory.Limit = 3 << 20;
        world.Database.Schema.Functions = CreateLargeFunctions();
        var client = world.Login();
        client.Execute("echo x");
        client.Execute("echo x");
        var countBefore = CountSourceQueries(world);

        client.Execute(sql);
        client.Execute("echo x");

        Assert.Equal(scanCount, CountSourceQueries(world) - countBefore);
        world.AssertClean();
    }

    [Fact]
    public async Task Without_a_catalog_a_function_that_is_newer_than_the_scan_keeps_its_setting()
    {
        await using var world = World.Start("default_pool_size = 1");
        world.Pools.Memory.Limit = 3 << 20;
        world.Database.Schema.Functions = CreateLargeFunctions();
        var client = world.Login();
        client.Execute("echo x");
        client.Execute("echo x");
        ScriptedFunction late = new("late", "perform set_config('app.late', $1, false)") { Sets = "app.late" };
        world.Database.Schema.Functions = [.. world.Database.Schema.Functions, late];

        client.Execute("echo late(1)");

        Assert.Equal("", world.Login().Execute("settings").Row);
        Assert.Equal("app.late=1", client.Execute("settings").Row);
        world.AssertClean();
    }

    [Fact]
    public async Task A_read_of_the_catalog_takes_no_room_from_clients()
    {
        await using var world = World.Start();
        var budget = world.Pools.Memory;
        budget.Limit = 10 << 20;
        CatalogMemory first = new(budget),
            second = new(budget);

        first.Reserve(6 << 20);
        Assert.True(budget.HasRoom(MemoryUse.LargeRequest, 1 << 20));
        Assert.Throws<InsufficientMemoryException>(() => second.Reserve(2 << 20));

        first.Set(0);
        second.Reserve(2 << 20);
        second.Set(0);
        Assert.Equal((0, 0), (budget.CatalogBytes, budget.CatalogGrowthBytes));
    }

    [Fact]
    public async Task Idle_callers_that_fill_the_pool_are_freed_soon_after_a_long_fault()
    {
        await using var world = World.Start("default_pool_size = 2\npinned_overflow = 0");
        world.Database.Schema.Functions = [new("enter", "perform set_config('app.a', $1, false)") { Sets = "app.a" }];
        world.Database.GetFault = sql =>
            sql.Contains(SourceText, StringComparison.Ordinal) ? new ScriptedFault.Cut() : null;
        var callers = new List<SimClient>();
        for (var i = 0; i < 300; i++)
        {
            if (callers.Count(caller => !caller.IsClosed) < 2 && world.BeginLogin() is { IsLoggedIn: true } next)
            {
                next.SendQuery($"echo enter({callers.Count})");
                callers.Add(next);
            }

            world.AdvanceSeconds(1);
        }

        Assert.Equal(2, world.PoolStats().ActiveCount);
        Assert.InRange(CountCuts(), 5, 20);
        world.Database.GetFault = null;
        world.AdvanceSeconds(90);

        Assert.Equal(0, world.PoolStats().ActiveCount);
        Assert.Null(GetProblem(world));
        foreach (var (i, caller) in callers.Index().Where(entry => !entry.Item.IsClosed))
        {
            Assert.Null(caller.ReadResponse().Error);
            Assert.Equal($"app.a={i}", caller.Execute("settings").Row);
        }

        world.AssertClean();

        int CountCuts() => world.Database.LoginCount - world.Database.Backends.Count;
    }

    [Fact]
    public async Task The_problem_says_that_a_role_without_pg_proc_can_lose_settings()
    {
        await using var world = World.Start(
            new WorldOptions { Databases = "app = host=10.0.0.1 connect_query='echo init()'" }
        );
        world.Database.GetFault = sql =>
            sql.Contains("pg_proc", StringComparison.Ordinal) ? new ScriptedFault.Failure("42501") : null;

        Assert.Equal("x", world.Login().Execute("echo x").Row);
        Assert.Contains("may not read pg_proc", GetProblem(world)?.Evidence, StringComparison.Ordinal);
        world.AssertClean();
    }

    [Fact]
    public async Task The_time_for_which_a_batch_is_analyzed_does_not_count_for_its_query()
    {
        await using var world = World.Start();
        world.Login().Execute("echo x");
        var server = world.PoolStats().Servers[0];
        world.Database.Schema.Functions = [.. Enumerable.Range(0, 3000).Select(i => new ScriptedFunction($"f{i}"))];
        var rowCount = 0;
        Task<ServerQueryResult>? query = null;

        var sql = $"SET LOCAL search_path=pg_catalog;SELECT {SourceText}";
        server.Reactor.Post(() => query = ServerQuery.QueryAsync(server, sql, TimeSpan.FromSeconds(1), AnalyzeAsync));
        world.AdvanceSeconds(8);
        var result = await query!;

        Assert.Null(result.Error);
        Assert.InRange(result.Rows.Count, 0, 1024);
        Assert.Equal(3000, rowCount + result.Rows.Count);
        world.AssertClean();

        Task<bool> AnalyzeAsync(List<string?[]> batch)
        {
            rowCount += batch.Count;
            TaskCompletionSource<bool> analysis = new();
            server.Reactor.Schedule(TimeSpan.FromSeconds(2), () => analysis.SetResult(true));
            return analysis.Task;
        }
    }

    /// <summary>Their names take some megabytes, but their sources fit into one batch, which needs no thread.</summary>
    private static ScriptedFunction[] CreateLargeFunctions() =>
        [
            .. from i in Enumerable.Range(0, 200)
            let calls = from j in Enumerable.Range(0, 80)
            select $"g{i}_{j}()"
            select new ScriptedFunction($"f{i}", $"begin perform {string.Join(',', calls)}; end"),
        ];

    private static Problem? GetProblem(World world) =>
        world.Pools.Log.Problems.Current.SingleOrDefault(problem => problem.Kind == ProblemKind.Catalog);

    private static int CountSourceQueries(World world) =>
        world.Database.Queries.Count(sql => sql.Contains(SourceText, StringComparison.Ordinal));
}
