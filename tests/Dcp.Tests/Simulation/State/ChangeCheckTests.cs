using Dcp.Tests.Simulation.Scripted;

namespace Dcp.Tests.Simulation;

/// <summary>A function that has changed behind dcp's back leaves its state to no other client.</summary>
public sealed class ChangeCheckTests
{
    private static readonly ScriptedFunction s_setter = new(
        "f",
        "begin perform set_config('app.tenant', $1, false); end"
    )
    {
        Sets = "app.tenant",
    };

    [Theory]
    [InlineData("echo f(7)")]
    [InlineData("begin|echo f(7)|commit")]
    [InlineData("begin; echo f(7); commit")]
    [InlineData("echo f(7); echo 1")]
    public async Task The_first_call_after_a_change_keeps_its_setting(string requests)
    {
        await using var world = Start("default_pool_size = 1");
        var (caller, other) = (world.Login(), world.Login());
        caller.Execute("echo f(1)");

        world.Database.Schema.Functions = [s_setter];
        foreach (var sql in requests.Split('|'))
            Assert.Null(caller.Execute(sql).Error);

        Assert.Equal(("", "app.tenant=7"), (other.Execute("settings").Row, caller.Execute("settings").Row));
        world.AssertClean();
    }

    [Theory]
    [InlineData("", "", "select f(1)", 1)]
    [InlineData("", "", "begin|select f(1)|select f(2)|commit", 1)]
    [InlineData("", "", "update orders 0", 1)]
    [InlineData("", "", "select 1", 0)]
    [InlineData("", "harmless_functions=f", "select f(1)", 0)]
    [InlineData("defaults = pgbouncer", "", "select f(1)", 0)]
    [InlineData("pool_mode = session", "", "select f(1)", 0)]
    public async Task A_transaction_is_checked_once_if_it_writes_or_calls(
        string settings,
        string keys,
        string requests,
        int count
    )
    {
        await using var world = Start(settings, keys);
        var client = world.Login();

        foreach (var sql in requests.Split('|'))
            client.Execute(sql);

        Assert.Equal(count, world.Database.Schema.ChangeCheckCount);
    }

    [Theory]
    [InlineData("begin return 2; end", true)]
    [InlineData("begin notify bell; end", false)]
    public async Task A_lost_read_is_repeated_only_if_the_catalog_still_shows_a_read(string source, bool isRepeated)
    {
        await using var world = Start("");
        var client = world.Login();
        client.Execute("echo 1");
        world.Database.Schema.Functions = [new("f", source) { IsStable = true }];
        var cutCount = 0;
        world.Database.GetFault = sql =>
            sql.Contains("f(1)", StringComparison.Ordinal) && cutCount++ == 0 ? new ScriptedFault.Cut() : null;

        client.SendQuery("values a 0 1 1 f(1)");
        world.AdvanceSeconds(1);

        Assert.Equal((isRepeated ? 2 : 1, !isRepeated), (cutCount, client.IsClosed));
    }

    [Fact]
    public async Task Reads_of_plain_tables_are_sampled()
    {
        await using var world = Start("");
        var client = world.Login();

        for (var i = 0; i < 100; i++)
        {
            client.Execute("select a from orders");
            world.AdvanceSeconds(0.001);
        }

        Assert.Equal(20, world.Database.Schema.ChangeCheckCount);
    }

    [Fact]
    public async Task Constant_migrations_exhaust_the_budget_but_leak_nothing()
    {
        await using var world = Start("default_pool_size = 1");
        var (caller, other) = (world.Login(), world.Login());
        for (var i = 0; i < 100; i++)
        {
            world.Database.Schema.Functions = [new("f", $"begin return {i}; end") { IsStable = true }];
            caller.Execute("echo f(1)");
        }

        Assert.InRange(
            world.Database.Queries.Count(sql => sql.Contains("txid_snapshot_xmin", StringComparison.Ordinal)),
            2,
            15
        );
        world.Database.Schema.Functions = [s_setter];
        caller.Execute("echo f(7)");

        Assert.Equal(("", "app.tenant=7"), (other.Execute("settings").Row, caller.Execute("settings").Row));
        world.AssertClean();
    }

    [Theory]
    [InlineData(25, false)]
    [InlineData(200, true)]
    public async Task Temporary_tables_cost_a_checksum_each_as_far_as_the_budget_goes(int perSecond, bool isSpent)
    {
        await using var world = Start("default_pool_size = 1");
        var client = world.Login();
        client.Execute("update orders 0");
        world.Database.Queries.Clear();

        for (var i = 0; i < 5 * perSecond; i++)
        {
            world.Database.Schema.TempTableCount++;
            world.Database.Schema.WriteCount++;
            client.Execute("update orders 0");
            world.AdvanceSeconds(1.0 / perSecond);
        }

        Assert.Equal(1, Count("txid_snapshot_xmin"));
        Assert.InRange(Count("EXECUTE \"PGBOUNCER_catalog\""), 120, 350);
        Assert.Equal(isSpent, world.Database.GetExecuted("RESET ALL").Any());
        world.AssertClean();

        int Count(string part) => world.Database.Queries.Count(sql => sql.Contains(part, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Without_counters_a_call_counts_as_unreadable_code()
    {
        await using var world = Start("default_pool_size = 1");
        world.Database.Schema.CountsScans = false;
        var (caller, other) = (world.Login(), world.Login());
        world.Database.Schema.Functions = [s_setter];

        caller.Execute("echo f(7)");

        Assert.Equal(("", "app.tenant=7"), (other.Execute("settings").Row, caller.Execute("settings").Row));
        Assert.Equal(0, world.Database.Schema.ChangeCheckCount);
    }

    [Fact]
    public async Task A_report_that_a_departed_client_has_missed_is_not_lost()
    {
        await using var world = Start("default_pool_size = 1");
        var (leaver, caller, other) = (world.Login(), world.Login(), world.Login());
        caller.Execute("echo f(1)");
        leaver.SendQuery("sleep 50; update orders 0");
        world.Run();
        leaver.Abort();
        world.Database.Schema.Functions = [s_setter];
        world.AdvanceSeconds(0.1);

        caller.Execute("echo f(7)");

        Assert.Equal(("", "app.tenant=7"), (other.Execute("settings").Row, caller.Execute("settings").Row));
    }

    [Fact]
    public async Task A_check_behind_DEALLOCATE_ALL_is_known_to_be_prepared()
    {
        await using var world = Start("");

        world.Login().Execute("deallocate all; echo f(1)");

        Assert.Equal(world.Database.Backends[0].StatementNames.Count(), world.PoolStats().Servers[0].Statements.Count);
    }

    private static World Start(string settings, string keys = "")
    {
        var world = World.Start(new WorldOptions { Settings = settings, Databases = $"app = host=10.0.0.1 {keys}" });
        world.Database.ChecksTransactionOwners = false;
        world.Database.Schema.Functions = [new("f", "begin return 1; end") { IsStable = true }];
        return world;
    }
}
