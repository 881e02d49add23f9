using Dcp.Server.Pools;

namespace Dcp.Tests.Simulation;

/// <summary>
/// A client keeps its server between a write and lastval, but only after applications have been seen to call lastval.
/// </summary>
public sealed class LastValueTests
{
    private const string WriteSql = "update orders 0",
        LastvalSql = "values lastval() 0 1 1";

    [Fact]
    public async Task No_server_is_retained_or_reset_until_a_client_has_used_lastval()
    {
        await using var world = World.Start("default_pool_size = 1");
        var (one, two) = (world.Login(), world.Login());

        Assert.False(IsServerRetained(world, one, WriteSql, two));
        Assert.Empty(world.Database.GetExecuted("DISCARD"));
        world.AssertClean();
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task No_other_client_gets_the_server_between_a_write_and_its_lastval_calls(int lastvalCalls)
    {
        await using var world = World.Start("default_pool_size = 1");
        var (one, two) = (LoginAndUseLastval(world, lastvalCalls), world.Login());
        for (var round = 0; round < 100; round++)
        {
            one.Execute(WriteSql);
            two.SendQuery("show TimeZone");
            one.Execute("show DateStyle");
            for (var callIndex = 0; callIndex < lastvalCalls; callIndex++)
            {
                Assert.Equal(0, two.ResponseCount);
                one.Execute(LastvalSql);
            }

            Assert.Equal("UTC", two.ReadResponse().Row);
        }

        world.AssertClean();
    }

    [Fact]
    public async Task A_write_that_no_lastval_follows_retains_its_server_only_once()
    {
        await using var world = World.Start("default_pool_size = 1");
        var (one, two) = (LoginAndUseLastval(world), world.Login());

        Assert.True(IsServerRetained(world, one, "update visits 0", two));
        Assert.False(IsServerRetained(world, one, "update visits 0", two));
        Assert.True(IsServerRetained(world, one, WriteSql, two));
        world.AssertClean();
    }

    [Fact]
    public async Task A_client_that_writes_without_a_pause_does_not_keep_its_server_forever()
    {
        await using var world = World.Start("default_pool_size = 1");
        var (one, two) = (LoginAndUseLastval(world), world.Login());
        one.Execute(WriteSql);
        two.SendQuery("show TimeZone");
        for (var i = 0; i < 100 && two.ResponseCount == 0; i++)
        {
            one.Execute(WriteSql);
            world.AdvanceSeconds(0.01);
        }

        Assert.Equal("UTC", two.ReadResponse().Row);
        world.AssertClean();
    }

    [Fact]
    public async Task A_client_does_not_notice_the_loss_of_a_server_retained_for_lastval()
    {
        await using var world = World.Start("default_pool_size = 1");
        var one = LoginAndUseLastval(world);
        one.Execute(WriteSql);
        world.Database.Backends[0].Kill(null);
        world.Run();

        Assert.Equal("UTC", one.Execute("show TimeZone").Row);
        world.AssertClean();
    }

    private static SimClient LoginAndUseLastval(World world, int lastvalCalls = 1)
    {
        var client = world.Login();
        for (var round = 0; round < 2; round++)
        {
            client.Execute(WriteSql);
            for (var callIndex = 0; callIndex < lastvalCalls; callIndex++)
                client.Execute(LastvalSql);
        }

        return client;
    }

    /// <summary>
    /// Returns whether the other client has to wait after the write, and asserts that it is served when the hold ends.
    /// </summary>
    private static bool IsServerRetained(World world, SimClient writer, string writeSql, SimClient other)
    {
        writer.Execute(writeSql);
        other.SendQuery("show TimeZone");
        world.Run();
        var isRetained = other.ResponseCount == 0;
        world.Advance(SequenceReadPredictor.MaxHoldTime);
        Assert.Equal("UTC", other.ReadResponse().Row);
        return isRetained;
    }
}
