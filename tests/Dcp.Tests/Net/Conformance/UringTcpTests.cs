using System.Net;
using System.Net.Sockets;
using Dcp.Net;
using Dcp.Net.Uring;
using Dcp.SystemTests.Support;

namespace Dcp.Tests.Net.Conformance;

public sealed class UringTcpTests : TransportTests
{
    protected override int MaxInput => Connection.MaxUnreadBytes + UringReactor.MaxReceivedPerTurn;

    protected override Transport CreateTransport() => TransportKinds.UringOrSkip(reactors: 2, Clock);

    protected override EndPoint NewEndPoint() => new IPEndPoint(IPAddress.Loopback, Ports.Reserve());

    [Fact]
    public async Task One_turn_receives_at_most_MaxReceivedPerTurn_bytes()
    {
        var (listener, acceptQueue) = ListenWithQueue();
        using Socket peer = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await peer.ConnectAsync(listener.LocalEndPoint, Cancellation);
        peer.Blocking = false;
        var connection = await acceptQueue.TakeAsync();

        // Sending on the reactor blocks its loop, so all bytes are pending at the next turn.
        var sentBytes = await RunOn(connection.Reactor, () => FillSocketBuffers(peer));
        Assert.InRange(sentBytes, MaxInput + 1, int.MaxValue);
        Assert.InRange(await WaitUntilStalledAsync(connection), Connection.MaxUnreadBytes, MaxInput);

        var consumedBytes = 0;
        for (var turn = 0; turn < 1_000_000 && consumedBytes < sentBytes; turn++)
            consumedBytes += await RunOn(connection.Reactor, () => Drain(connection));
        Assert.Equal(sentBytes, consumedBytes);
        await RunOn(connection.Reactor, connection.Close);
    }

    /// <summary>Sends until the kernel takes no more; returns how many bytes it took.</summary>
    private static int FillSocketBuffers(Socket peer)
    {
        var bytes = new byte[64 * 1024];
        for (var sentBytes = 0; ; )
        {
            sentBytes += peer.Send(bytes, SocketFlags.None, out var error);
            if (error == SocketError.WouldBlock)
                return sentBytes;
            Assert.Equal(SocketError.Success, error);
        }
    }

    /// <summary>
    /// Waits until the connection has stopped receiving for ten polls, and returns the length of its input.
    /// </summary>
    private static async Task<int> WaitUntilStalledAsync(Connection connection)
    {
        var (stalledPolls, lastLength) = (0, -1);
        for (var turn = 0; turn < 6_000 && stalledPolls < 10; turn++)
        {
            await Task.Delay(10, Cancellation);
            var length = await RunOn(connection.Reactor, () => connection.Input.Length);
            stalledPolls = length == lastLength && length >= Connection.MaxUnreadBytes ? stalledPolls + 1 : 0;
            lastLength = length;
        }

        return lastLength;
    }

    private int Drain(Connection connection)
    {
        var length = connection.Input.Length;
        Assert.InRange(length, 0, MaxInput);
        connection.Consume(length);
        return length;
    }
}
