using System.Net;
using System.Net.Sockets;
using Dcp.Bench;

namespace Dcp.Tests.Bench;

public sealed class DelayRelayTests
{
    [Fact]
    public async Task Data_and_its_end_arrive_unchanged_in_both_directions()
    {
        var cancellation = TestContext.Current.CancellationToken;
        using TcpListener listener = new(IPAddress.Loopback, 0);
        listener.Start();
        using DelayRelay relay = new(((IPEndPoint)listener.LocalEndpoint).Port, TimeSpan.FromMilliseconds(1));
        using Socket client = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await client.ConnectAsync(IPAddress.Loopback, relay.Port, cancellation);
        using var server = await listener.AcceptSocketAsync(cancellation);
        await using NetworkStream clientStream = new(client);
        await using NetworkStream serverStream = new(server);
        var sent = new byte[1_000_000];
        new Random(1).NextBytes(sent);

        foreach (var (from, to) in new[] { (client, serverStream), (server, clientStream) })
        {
            using MemoryStream received = new();
            var receiveTask = to.CopyToAsync(received, cancellation);
            await from.SendAsync(sent, cancellation);
            from.Shutdown(SocketShutdown.Send);
            await receiveTask;
            Assert.Equal(sent, received.ToArray());
        }
    }
}
