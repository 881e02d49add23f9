using Dcp.Server.Config;
using Dcp.Server.Pools;
using Dcp.Server.Session;
using Dcp.Server.Sql;
using Dcp.Server.Web.Exporters;

namespace Dcp.Tests.Simulation.Aging;

/// <summary>A pooler that has run for months works as well as on its first day.</summary>
[WholeMessages("The tests need many requests, and do not depend on their framing.")]
public sealed class AgingTests
{
    [Fact]
    [Trait("Category", "Long")]
    public async Task Ten_times_the_bound_of_each_table_leaves_no_trace()
    {
        await using AgingPooler pooler = new();
        List<long> sizes = [];
        for (var month = 0; month < 10; month++)
        {
            pooler.PassTenants(1000);
            pooler.PassUsers(200);
            pooler.PassClients(200);
            pooler.PassGuesses(writeCount: 50_000, readCount: 10_000);
            pooler.PassFunctions(CustomSettingNames.MaxCount / 2, onlyRead: true);
            pooler.PassFunctions(CustomSettingNames.MaxCount, onlyRead: false);
            sizes.Add(RetainedMemory.Measure(pooler.World.Pooler, ignored: typeof(StateProbeCache)));
        }

        TestContext.Current.TestOutputHelper!.WriteLine($"bytes: {string.Join(' ', sizes)}");
        pooler.PassTransactions(2_200_000_000);
        pooler.AssertFirstCallerKeepsNewSetting();
        pooler.AssertDynamicSqlKeepsNewSetting();
        pooler.AssertNewTenantLogsInWhilePoolIsBusy();
        pooler.AssertNewUserIsServedAndForgotten();

        // A table that is cleared when it is full has no steady size, so this compares peaks.
        Assert.True(sizes[^3..].Max() <= 1.02 * sizes[..3].Max(), string.Join(' ', sizes));
        pooler.World.AssertClean();
    }

    /// <summary>The size of this cache swings by more than that of all others, so it is measured alone.</summary>
    [Theory]
    [InlineData(0, 10_000, 4)]
    [InlineData(CustomSettingNames.MaxCount, 3000, 40)]
    public void State_probes_take_bounded_memory(int nameCount, int probeCount, int maxMegabytes)
    {
        StateProbeCache probes = new();
        string[] names = [.. Enumerable.Range(0, nameCount).Select(i => $"app.setting{i}")];
        for (var i = 0; i < probeCount; i++)
            probes.GetOrAdd(StateEffects.Settings, [.. names, $"app.new{i}"], Dialect.PostgreSql);
        Assert.InRange(RetainedMemory.Measure(probes), 0, maxMegabytes << 20);
    }

    [Theory]
    [InlineData(1000)]
    [InlineData(2_200_000_000)]
    [InlineData(4_294_967_000)]
    [InlineData(-1000)]
    public async Task A_new_function_is_found_at_any_distance_from_the_last_schema_change(long transactionCount)
    {
        await using AgingPooler pooler = new();
        pooler.PassTransactions(5000);
        pooler.PassFunctions(1, onlyRead: false);
        pooler.PassTransactions(transactionCount);
        pooler.AssertFirstCallerKeepsNewSetting();
    }

    [Theory]
    [InlineData(210, false)]
    [InlineData(120, true)]
    public async Task The_settings_of_dropped_functions_make_room(int count, bool onlyRead)
    {
        await using AgingPooler pooler = new();
        pooler.PassFunctions(count, onlyRead);
        pooler.AssertDynamicSqlKeepsNewSetting();
        pooler.AssertFirstCallerKeepsNewSetting();
    }

    [Fact]
    public async Task A_full_startup_cache_admits_a_new_tenant()
    {
        await using AgingPooler pooler = new();
        pooler.PassTenants(1100);
        pooler.AssertNewTenantLogsInWhilePoolIsBusy();
    }

    [Fact]
    public async Task The_uptime_does_not_depend_on_the_wall_clock()
    {
        await using var world = World.Start();
        world.AdvanceSeconds(7);
        var uptime = MetricsCollector
            .Collect(world.Pooler, TimeProvider.System)
            .Single(one => one.Name == "process.uptime");
        Assert.Equal(7, Assert.Single(uptime.Points).Value);
    }

    [Fact]
    public void Only_the_settings_of_modules_stay_in_every_probe()
    {
        SettingsProbeCache cache = new();
        string[] listed = ["work_mem", "hnsw.ef_search", "plpgsql.check_asserts"];
        string[] queried = ["app.tenant", "hnsw.ef_search"];
        cache.AddModuleSettings(listed.Concat(queried).Select(name => new[] { "s", name, "1" }), queried);
        Assert.Equal(["plpgsql.check_asserts", "hnsw.ef_search"], cache.ModuleSettings);
    }

    [Fact]
    public async Task A_user_is_forgotten_with_its_last_pool()
    {
        await using AgingPooler pooler = new();
        pooler.AssertNewUserIsServedAndForgotten();
    }
}
