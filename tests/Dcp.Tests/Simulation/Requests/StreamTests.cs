using Dcp.Wire;

namespace Dcp.Tests.Simulation;

/// <summary>Memory stays bounded while data much larger than a buffer is relayed to slow readers.</summary>
public sealed class StreamTests
{
    private const int PayloadBytes = 8 * 1024 * 1024;

    /// <summary>
    /// Blocks that the two connections of a relay may hold: two inputs, and output up to the congestion threshold plus
    /// one more receive.
    /// </summary>
    private const int MaxBlocks = 16;

    [Fact]
    public async Task A_huge_message_to_a_slow_client_is_streamed()
    {
        await using var world = World.Start();
        var client = world.Login();
        var peakBlocks = 0;
        client.OnInput = () => peakBlocks = Math.Max(peakBlocks, CountRentedBlocks(world));
        client.PauseReading();
        client.SendQuery($"rows 1 {PayloadBytes}");
        world.Run();
        Assert.InRange(CountRentedBlocks(world), 1, MaxBlocks);
        Assert.Equal(0, client.ResponseCount);
        for (var i = 0; i < 10_000 && client.ResponseCount == 0; i++)
        {
            client.ResumeReading();
            client.PauseReading();
            world.Run();
        }

        Assert.Equal(PayloadBytes, client.ReadResponse().Row.Length);
        Assert.InRange(peakBlocks, 1, MaxBlocks);
        Assert.Equal(0, CountRentedBlocks(world));
        world.AssertClean();
    }

    [Fact]
    public async Task A_huge_message_to_a_slow_server_is_streamed()
    {
        await using var world = World.Start();
        var client = world.Login();
        world.Database.SetStalled(true);
        client.SendQuery("echo " + new string('x', PayloadBytes));
        world.AdvanceSeconds(1);
        Assert.InRange(CountRentedBlocks(world), 1, MaxBlocks);
        Assert.Equal(0, client.ResponseCount);

        world.Database.SetStalled(false);
        world.Run();

        Assert.Equal(PayloadBytes, client.ReadResponse().Row.Length);
        Assert.Equal(0, CountRentedBlocks(world));
        world.AssertClean();
    }

    [Fact]
    public async Task Many_messages_to_a_slow_client_are_streamed()
    {
        await using var world = World.Start();
        var client = world.Login();
        client.PauseReading();
        client.SendQuery("copy out 8192 1024");
        world.Run();
        Assert.InRange(CountRentedBlocks(world), 1, MaxBlocks);

        client.ResumeReading();
        world.Run();

        Assert.Equal(PayloadBytes, client.ReadResponse().CopyBytes);
        world.AssertClean();
    }

    [Fact]
    public async Task Many_messages_to_a_slow_server_are_streamed()
    {
        await using var world = World.Start();
        var client = world.Login();
        client.SendQuery("copy in");
        world.Run();
        world.Database.SetStalled(true);
        for (var i = 0; i < 8192; i++)
            client.Send(output => FrontendMessages.WriteCopyData(output, new byte[1024]));
        client.Send(FrontendMessages.WriteCopyDone);
        world.Run();
        Assert.InRange(CountRentedBlocks(world), 1, MaxBlocks);

        world.Database.SetStalled(false);
        world.Run();

        Assert.Equal($"COPY {PayloadBytes}", client.ReadResponse().Tag);
        world.AssertClean();
    }

    [Fact]
    public async Task A_client_that_never_reads_blocks_no_other_client()
    {
        await using var world = World.Start("default_pool_size = 2");
        var (nonReader, other) = (world.Login(), world.Login());
        nonReader.PauseReading();
        nonReader.SendQuery($"rows 1 {PayloadBytes}");
        world.Run();
        for (var i = 0; i < 10; i++)
            Assert.Equal($"{i}", other.Execute($"echo {i}").Row);

        nonReader.Abort();
        world.Run();

        Assert.Equal(0, CountRentedBlocks(world));
        Assert.Single(world.Database.Backends);
        world.AssertClean();
    }

    [Fact]
    public async Task Full_buffers_in_both_directions_cause_no_deadlock()
    {
        await using var world = World.Start();
        var client = world.Login();
        client.PauseReading();
        for (var i = 0; i < 200; i++)
        {
            client.SendQuery("rows 10 10000");
            client.SendQuery("echo " + new string('x', 10_000));
        }

        world.Run();
        Assert.InRange(CountRentedBlocks(world), 1, MaxBlocks);
        client.ResumeReading();
        world.Run();

        Assert.Equal(400, client.ResponseCount);
        world.AssertClean();
    }

    [Fact]
    public async Task An_idle_client_and_an_idle_server_hold_no_memory()
    {
        await using var world = World.Start("max_client_conn = 1000");
        for (var i = 0; i < 200; i++)
            world.Login().Execute("echo once");

        Assert.Equal(0, CountRentedBlocks(world));
        world.AssertClean();
    }

    private static int CountRentedBlocks(World world) =>
        world.Network.Reactors.Sum(reactor => reactor.BlockPool.RentedCount);
}
