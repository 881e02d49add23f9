using Dcp.Server.Pools;
using Dcp.Server.Targets;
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

        Assert.Equal(1, world.PoolStats().ActiveCount);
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
    [InlineData("")]
    [InlineData("target_session_attrs=read-write")]
    public async Task Logins_wait_for_a_scan_only_until_server_connect_timeout_and_then_succeed(string keys)
    {
        await using var world = StartSessionPooling(keys);
        var first = world.BeginLogin();
        world.AdvanceSeconds(4.9);
        Assert.False(first.IsLoggedIn);
        world.AdvanceSeconds(0.2);

        Assert.Equal("x", first.Execute("echo x").Row);
        Assert.Equal("x", world.Login().Execute("echo x").Row);
        Assert.Equal((1, 3), (CountSourceQueries(world), world.Database.LoginCount));
        var problem = Assert.Single(world.Pools.Log.Problems.All);
        Assert.Equal((ProblemKind.Catalog, "Raise server_connect_timeout."), (problem.Kind, problem.Remedy));

        world.Database.HangOnText = null;
        world.Database.Schema.Functions = [];
        world.AdvanceSeconds(101);
        world.Login().Execute("echo x");
        Assert.Null(GetProblem(world));
        world.AssertClean();
    }

    [Fact]
    public async Task A_login_stops_waiting_for_the_scan_of_a_client_and_keeps_its_connection()
    {
        await using var world = World.Start(
            new WorldOptions
            {
                Databases = "app = host=10.0.0.1 connect_query='echo init()' target_session_attrs=read-write",
                Settings = "server_connect_timeout = 5\ndefault_pool_size = 2",
            }
        );
        world.Database.Defaults[TargetRole.HotStandbyParameter] = "off";
        world.Database.Defaults[TargetRole.DefaultReadOnlyParameter] = "off";
        world.Database.Schema.FailingTexts = ["txid_snapshot_xmin"];
        var (scanning, waiting) = (world.Login(), world.Login());
        world.Database.HangOnText = SourceText;
        scanning.Execute("echo x");
        waiting.SendQuery("begin");
        world.AdvanceSeconds(4.9);
        Assert.Equal(0, waiting.ResponseCount);
        world.AdvanceSeconds(0.2);

        Assert.Null(waiting.ReadResponse().Error);
        Assert.Equal(2, world.Database.LoginCount);
        world.Database.HangOnText = null;
        world.Database.Backends[0].Kill(null);
        waiting.Execute("commit");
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

    private static World StartSessionPooling(string keys)
    {
        var world = World.Start(
            new WorldOptions
            {
                Databases = $"app = host=10.0.0.1 pool_mode=session connect_query='echo init()' {keys}",
                Settings = "server_connect_timeout = 5\ndefault_pool_size = 3",
            }
        );
        world.Database.Defaults[TargetRole.HotStandbyParameter] = "off";
        world.Database.Defaults[TargetRole.DefaultReadOnlyParameter] = "off";
        world.Database.Schema.Functions = [.. Enumerable.Range(0, 3001).Select(i => new ScriptedFunction($"f{i}"))];
        world.Database.HangOnText = SourceText;
        return world;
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
