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
    public async Task No_server_is_kept_or_reset_until_a_client_has_asked()
    {
        await using var world = World.Start("default_pool_size = 1");
        var (one, two) = (world.Login(), world.Login());

        Assert.False(IsKept(world, one, Write, two));
        Assert.Empty(world.Database.ExecutedOf("DISCARD"));
        world.AssertClean();
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Waiting_clients_do_not_come_between_a_write_and_its_reads(int reads)
    {
        await using var world = World.Start("default_pool_size = 1");
        var (one, two) = (Learn(world, reads), world.Login());
        for (var round = 0; round < 100; round++)
        {
            one.Ask(Write);
            two.Query("show TimeZone");
            one.Ask("show DateStyle");
            for (var read = 0; read < reads; read++)
            {
                Assert.Equal(0, two.Answers);
                one.Ask(Read);
            }

            Assert.Equal("UTC", two.Take().Row);
        }

        world.AssertClean();
    }

    [Fact]
    public async Task Another_write_keeps_its_server_only_once()
    {
        await using var world = World.Start("default_pool_size = 1");
        var (one, two) = (Learn(world), world.Login());

        Assert.True(IsKept(world, one, "update visits 0", two));
        Assert.False(IsKept(world, one, "update visits 0", two));
        Assert.True(IsKept(world, one, Write, two));
        world.AssertClean();
    }

    [Fact]
    public async Task A_client_that_writes_without_a_pause_does_not_keep_its_server_forever()
    {
        await using var world = World.Start("default_pool_size = 1");
        var (one, two) = (Learn(world), world.Login());
        one.Ask(Write);
        two.Query("show TimeZone");
        for (var i = 0; i < 100 && two.Answers == 0; i++)
        {
            one.Ask(Write);
            world.AdvanceSeconds(0.01);
        }

        Assert.Equal("UTC", two.Take().Row);
        world.AssertClean();
    }

    [Fact]
    public async Task A_client_does_not_notice_the_end_of_a_server_that_it_keeps_for_a_read()
    {
        await using var world = World.Start("default_pool_size = 1");
        var one = Learn(world);
        one.Ask(Write);
        world.Database.Backends[0].Kill(null);
        world.Run();

        Assert.Equal("UTC", one.Ask("show TimeZone").Row);
        world.AssertClean();
    }

    private static SimClient Learn(World world, int reads = 1)
    {
        var client = world.Login();
        for (var round = 0; round < 2; round++)
        {
            client.Ask(Write);
            for (var read = 0; read < reads; read++)
                client.Ask(Read);
        }

        return client;
    }

    /// <summary>The other client has to wait after the write, and is answered when the hold is over.</summary>
    private static bool IsKept(World world, SimClient writer, string write, SimClient other)
    {
        writer.Ask(write);
        other.Query("show TimeZone");
        world.Run();
        var isKept = other.Answers == 0;
        world.Advance(SequenceReaders.MaxHold);
        Assert.Equal("UTC", other.Take().Row);
        return isKept;
    }
}
