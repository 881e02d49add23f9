using System.Buffers.Binary;
using Dcp.Wire;

namespace Dcp.Tests.Simulation;

/// <summary>Cancel keys contain their peer's id, and cancel requests for other peers are forwarded.</summary>
public sealed class PeerTests
{
    [Fact]
    public async Task A_cancel_key_contains_the_peer_id_and_matches_with_any_hop_count()
    {
        await using var world = World.Start("peer_id = 515");
        var client = world.Login();
        var processIdBytes = BitConverter.GetBytes(BinaryPrimitives.ReverseEndianness(client.ProcessId));
        Assert.Equal(515, BinaryPrimitives.ReadUInt16LittleEndian(processIdBytes.AsSpan(1)));
        for (var hops = 0; hops <= 3; hops++)
        {
            client.SendQuery("sleep 60000");
            world.Run();
            var secret = client.CancelKey.ToArray();
            Assert.Equal(3, secret[^1] & 3);
            secret[^1] = (byte)((secret[^1] & ~3) | hops);
            world.Connect().Send(output => FrontendMessages.WriteCancelRequest(output, client.ProcessId, secret));
            world.Run();
            Assert.Equal("57014", client.ReadResponse().SqlState);
        }

        world.AssertClean();
    }

    [Theory]
    [InlineData(3, true)]
    [InlineData(1, true)]
    [InlineData(0, false)]
    public async Task A_cancel_request_for_a_peer_s_client_is_forwarded_while_it_has_hops_left(
        byte hops,
        bool isForwarded
    )
    {
        await using var world = World.Start(
            new WorldOptions { Settings = "peer_id = 1", UserEntries = "alice =\n[peers]\n2 = host=10.0.0.1 port=5432" }
        );
        var client = world.Login();
        client.SendQuery("sleep 60000");
        world.Run();
        var canceller = world.Connect();
        canceller.Send(output => FrontendMessages.WriteCancelRequest(output, 0x0102_0077, [1, 2, 3, (byte)(4 | hops)]));
        world.Run();

        Assert.True(canceller.IsClosed);
        Assert.Equal(0, client.ResponseCount);
        Assert.Contains(world.Log.Lines, line =>
            line.Contains(isForwarded ? "successful cancel request" : "failed cancel request", StringComparison.Ordinal)
        );
        client.Terminate();
        world.AssertClean();
    }
}
