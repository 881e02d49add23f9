using Dcp.Server.Pools;

namespace Dcp.Tests.Simulation;

/// <summary>
/// A client keeps its server between a write and lastval, but only where applications have asked for it.
/// </summary>
public sealed class LastValueTests
{
    private const string Write = "update orders 0",
        Read = "values lastval() 0 1 1";

    [Fact]
    public async Task No_server_is_retained_or_reset_until_a_client_has_used_lastval()
    {
        await using var world = World.Start("default_pool_size = 1");
        var (one, two) = (world.Login(), world.Login());

        Assert.False(IsServerRetained(world, one, Write, two));
        Assert.Empty(world.Database.GetExecuted("DISCARD"));
        world.AssertClean();
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Waiting_clients_do_not_come_between_a_write_and_its_reads(int reads)
    {
        await using var world = World.Start("default_pool_size = 1");
        var (one, two) = (TeachLastvalUse(world, reads), world.Login());
        for (var round = 0; round < 100; round++)
        {
            one.Execute(Write);
            two.SendQuery("show TimeZone");
            one.Execute("show DateStyle");
            for (var read = 0; read < reads; read++)
            {
                Assert.Equal(0, two.ResponseCount);
                one.Execute(Read);
            }

            Assert.Equal("UTC", two.ReadResponse().Row);
        }

        world.AssertClean();
    }

    [Fact]
    public async Task Another_write_keeps_its_server_only_once()
    {
        await using var world = World.Start("default_pool_size = 1");
        var (one, two) = (TeachLastvalUse(world), world.Login());

        Assert.True(IsServerRetained(world, one, "update visits 0", two));
        Assert.False(IsServerRetained(world, one, "update visits 0", two));
        Assert.True(IsServerRetained(world, one, Write, two));
        world.AssertClean();
    }

    [Fact]
    public async Task A_client_that_writes_without_a_pause_does_not_keep_its_server_forever()
    {
        await using var world = World.Start("default_pool_size = 1");
        var (one, two) = (TeachLastvalUse(world), world.Login());
        one.Execute(Write);
        two.SendQuery("show TimeZone");
        for (var i = 0; i < 100 && two.ResponseCount == 0; i++)
        {
            one.Execute(Write);
            world.AdvanceSeconds(0.01);
        }

        Assert.Equal("UTC", two.ReadResponse().Row);
        world.AssertClean();
    }

    [Fact]
    public async Task A_client_does_not_notice_the_end_of_a_server_that_it_keeps_for_a_read()
    {
        await using var world = World.Start("default_pool_size = 1");
        var one = TeachLastvalUse(world);
        one.Execute(Write);
        world.Database.Backends[0].Kill(null);
        world.Run();

        Assert.Equal("UTC", one.Execute("show TimeZone").Row);
        world.AssertClean();
    }

    private static SimClient TeachLastvalUse(World world, int reads = 1)
    {
        var client = world.Login();
        for (var round = 0; round < 2; round++)
        {
            client.Execute(Write);
            for (var read = 0; read < reads; read++)
                client.Execute(Read);
        }

        return client;
    }

    /// <summary>The other client has to wait after the write, and is answered when the hold is over.</summary>
    private static bool IsServerRetained(World world, SimClient writer, string write, SimClient other)
    {
        writer.Execute(write);
        other.SendQuery("show TimeZone");
        world.Run();
        var isRetained = other.ResponseCount == 0;
        world.Advance(SequenceReadPredictor.MaxHold);
        Assert.Equal("UTC", other.ReadResponse().Row);
        return isRetained;
    }
}
