using Dcp.Tests.Simulation.Scripted;

namespace Dcp.Tests.Simulation;

/// <summary>A function that has changed behind dcp's back leaves its state to no other client.</summary>
public sealed class CodeCheckTests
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
    [InlineData("", "", "echo f(1)", 1)]
    [InlineData("", "", "begin|echo f(1)|echo f(2)|commit", 1)]
    [InlineData("", "", "echo 1", 0)]
    [InlineData("", "harmless_functions=f", "echo f(1)", 0)]
    [InlineData("defaults = pgbouncer", "", "echo f(1)", 0)]
    [InlineData("pool_mode = session", "", "echo f(1)", 0)]
    public async Task A_transaction_is_checked_once_if_it_calls_a_function(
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

        Assert.Equal(
            count,
            world.Database.ExecutedStatements.Count(sql => sql.Contains("p.xmin", StringComparison.Ordinal))
        );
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
