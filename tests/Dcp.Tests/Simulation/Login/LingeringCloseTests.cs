using System.Buffers.Binary;

namespace Dcp.Tests.Simulation;

/// <summary>A refused client learns the reason, whatever it is doing.</summary>
public sealed class LingeringCloseTests
{
    [Fact]
    public async Task A_client_that_is_still_sending_can_finish_before_the_connection_ends()
    {
        await using var world = World.Start();
        var client = world.BeginLogin();
        client.SendBytes(CreateOversizedParseStart());
        world.Run();
        Assert.Equal("prepared statement is longer than 16 MB", client.FatalError?.Message);
        for (var i = 0; i < 5; i++)
        {
            client.SendBytes(new byte[100_000]);
            world.AdvanceSeconds(0.2);
            Assert.False(client.IsClosed);
        }

        world.AdvanceSeconds(0.5);
        Assert.True(client.IsClosed);
    }

    [Fact]
    public async Task A_rejected_client_that_never_stops_sending_is_closed_eventually()
    {
        await using var world = World.Start();
        var client = world.BeginLogin();
        client.SendBytes(CreateOversizedParseStart());
        for (var i = 0; i < 60 && !client.IsClosed; i++)
        {
            client.SendBytes(new byte[100]);
            world.AdvanceSeconds(0.1);
        }

        Assert.True(client.IsClosed);
    }

    /// <summary>The first bytes of a Parse that exceeds dcp's size limit for prepared statements.</summary>
    private static byte[] CreateOversizedParseStart()
    {
        var head = new byte[64];
        head[0] = (byte)'P';
        BinaryPrimitives.WriteInt32BigEndian(head.AsSpan(1), 20 << 20);
        head[5] = (byte)'s';
        return head;
    }
}
