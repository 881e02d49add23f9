using System.Net.Sockets;
using Dcp.Net;
using static Dcp.Tests.Net.Conformance.ConnectionScripts;

namespace Dcp.Tests.Net.Conformance;

public abstract partial class TransportTests
{
    [Theory]
    [InlineData(1, 20)]
    [InlineData(100, 20)]
    [InlineData(16 * 1024, 20)]
    [InlineData(70_000, 10)]
    [InlineData(1_000_000, 3)]
    public async Task Messages_come_back_from_an_echo(int size, int rounds)
    {
        var listener = Listen(Echo);
        await RunOn(FirstReactor, async () =>
        {
            var connection = await ConnectAsync(FirstReactor, listener.LocalEndPoint);
            var activity = AttachSignal(connection);
            for (var round = 0; round < rounds; round++)
            {
                var sent = RandomBytes(size, round);
                connection.Write(sent);
                connection.Flush();
                Assert.Equal(sent, await ReceiveAsync(connection, activity, size));
            }

            connection.Close();
        });
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public async Task Streams_of_any_size_in_any_pieces_arrive_whole(int seed)
    {
        Random random = new(seed);
        var size = seed == 1 ? 50_000_000 : 1 + random.Next(1 << random.Next(1, 25));
        var listener = Listen(Echo);
        var sent = RandomBytes(size, seed);
        var received = await RunOn(FirstReactor, async () =>
        {
            Duplex duplex = new(await ConnectAsync(FirstReactor, listener.LocalEndPoint));
            var receiveTask = ReceiveAsync(duplex.Connection, duplex.ReadSignal, size, new Random(seed));
            Assert.True(await SendAsync(duplex.Connection, duplex.WriteSignal, sent, random));
            var bytes = await receiveTask;
            duplex.Connection.Close();
            return bytes;
        });
        Assert.True(sent.AsSpan().SequenceEqual(received));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task One_direction_can_end_before_the_other(bool nearShutsDownFirst)
    {
        var (near, far) = await ConnectPairAsync();
        var (requester, responder) = nearShutsDownFirst ? (near, far) : (far, near);
        var request = RandomBytes(300_000, 1);
        var response = RandomBytes(2_000_000, 2);

        var requestTask = RunOn(requester.Reactor, async () =>
        {
            var activity = AttachSignal(requester);
            requester.Write(request);
            requester.ShutdownOutput();
            var received = await ReceiveAsync(requester, activity, response.Length + 1);
            Assert.True(requester.InputEnded);
            requester.Close();
            return received;
        });
        var responseTask = RunOn(responder.Reactor, async () =>
        {
            var activity = AttachSignal(responder);
            var received = await ReceiveAsync(responder, activity, request.Length + 1);
            Assert.True(responder.InputEnded);
            Assert.Equal(SocketError.Success, responder.Error);
            Assert.True(await SendAsync(responder, activity, response, new Random(3)));
            responder.ShutdownOutput();
            responder.Close();
            return received;
        });

        Assert.Equal(request, await responseTask);
        Assert.Equal(response, await requestTask);
    }

    [Fact]
    public async Task Bytes_written_with_GetSpan_and_Advance_arrive()
    {
        var (near, far) = await ConnectPairAsync();
        await RunOn(near.Reactor, () =>
        {
            for (var i = 0; i < 10_000; i++)
            {
                var span = near.GetSpan(1 + (i % 100));
                span[0] = (byte)i;
                near.Advance(1);
            }

            near.Flush();
            near.Close();
        });
        var received = await RunOn(far.Reactor, async () =>
        {
            var bytes = await ReceiveAsync(far, AttachSignal(far), 10_001);
            far.Close();
            return bytes;
        });
        Assert.Equal(10_000, received.Length);
        Assert.All(received.Index(), item => Assert.Equal((byte)item.Index, item.Item));
    }

    /// <summary>Number of simultaneous connections.</summary>
    protected virtual int ConcurrentConnections => 1000;

    [Fact]
    public async Task Many_connections_talk_at_once()
    {
        FileLimit.Raise();
        var listener = Listen(Echo, new ListenSettings { Backlog = 2 * ConcurrentConnections });
        await RunOn(FirstReactor, async () =>
        {
            List<Task> sessions = [];
            for (var i = 0; i < ConcurrentConnections; i++)
                sessions.Add(RunSessionAsync(i));
            await Task.WhenAll(sessions);
        });

        async Task RunSessionAsync(int index)
        {
            var connection = await ConnectAsync(FirstReactor, listener.LocalEndPoint);
            var activity = AttachSignal(connection);
            for (var round = 0; round < 5; round++)
            {
                var sent = RandomBytes(1 + ((index * 37) % 5000), index + round);
                connection.Write(sent);
                connection.Flush();
                Assert.Equal(sent, await ReceiveAsync(connection, activity, sent.Length));
            }

            connection.Close();
        }
    }
}
