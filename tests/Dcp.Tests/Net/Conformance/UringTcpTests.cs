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
    public async Task One_turn_brings_no_more_than_the_limit_of_what_waits_in_the_kernel()
    {
        var (listener, accepted) = ListenWithQueue();
        using Socket peer = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await peer.ConnectAsync(listener.LocalEndPoint, Cancellation);
        peer.Blocking = false;
        var connection = await accepted.TakeAsync();

        // The loop stands still meanwhile, so that all of it waits for one turn.
        var sent = await RunOn(connection.Reactor, () => Fill(peer));
        Assert.InRange(sent, MaxInput + 1, int.MaxValue);
        Assert.InRange(await WaitUntilStalledAsync(connection), Connection.MaxUnreadBytes, MaxInput);

        var taken = 0;
        for (var turn = 0; turn < 1_000_000 && taken < sent; turn++)
            taken += await RunOn(connection.Reactor, () => Drain(connection));
        Assert.Equal(sent, taken);
        await RunOn(connection.Reactor, connection.Close);
    }

    /// <summary>Sends until the kernel takes no more; returns how many bytes it took.</summary>
    private static int Fill(Socket peer)
    {
        var bytes = new byte[64 * 1024];
        for (var sent = 0; ; )
        {
            sent += peer.Send(bytes, SocketFlags.None, out var error);
            if (error == SocketError.WouldBlock)
                return sent;
            Assert.Equal(SocketError.Success, error);
        }
    }

    /// <summary>
    /// Bytes that the connection holds when it has stopped receiving, and ten turns, with pauses for the kernel, have
    /// brought no more.
    /// </summary>
    private static async Task<int> WaitUntilStalledAsync(Connection connection)
    {
        var (stalledPolls, last) = (0, -1);
        for (var turn = 0; turn < 6_000 && stalledPolls < 10; turn++)
        {
            await Task.Delay(10, Cancellation);
            var length = await RunOn(connection.Reactor, () => connection.Input.Length);
            stalledPolls = length == last && length >= Connection.MaxUnreadBytes ? stalledPolls + 1 : 0;
            last = length;
        }

        return last;
    }

    private int Drain(Connection connection)
    {
        var length = connection.Input.Length;
        Assert.InRange(length, 0, MaxInput);
        connection.Consume(length);
        return length;
    }
}
