using System.Net.Sockets;
using Dcp.Net;
using Dcp.Net.Interop;
using static Dcp.Tests.Net.Conformance.ConnectionScripts;

namespace Dcp.Tests.Net.Conformance;

/// <summary>Counts sends and receives on Unix sockets, whose buffers hold about 200 kB from the start.</summary>
public sealed class LargeMessageTests
{
    public static TheoryData<TransportKind> Kinds => TransportKinds.Usable;

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_message_of_several_blocks_leaves_in_one_send(TransportKind kind)
    {
        // This type of socket keeps the boundaries between sends.
        using var peer = Connect(SocketType.Seqpacket, out var descriptor);
        await using var transport = TransportFactory.Create(new TransportSettings { Kind = kind, ReactorCount = 1 });
        var (message, received) = (RandomBytes(100_000, 1), new byte[200_000]);
        Adopt(transport, descriptor, connection =>
        {
            connection.Write(message.AsSpan(0, 5));
            connection.Write(message.AsSpan(5));
            connection.Flush();
        });

        var length = await peer.ReceiveAsync(received, TestContext.Current.CancellationToken);
        Assert.Equal(message, received[..length]);
    }

    [Theory]
    [InlineData(true, new[] { 65_536, 114_464 })]
    [InlineData(false, new[] { 65_536, 65_536, 48_928 })]
    public async Task Only_an_owner_that_keeps_up_gets_more_than_the_limit_of_unread_bytes(bool keepsUp, int[] expected)
    {
        using var peer = Connect(SocketType.Stream, out var descriptor);
        await using var transport = TransportFactory.Create(new() { Kind = TransportKind.Sockets, ReactorCount = 1 });
        await peer.SendAsync(new byte[expected.Sum()], TestContext.Current.CancellationToken);
        TaskCompletionSource<List<int>> result = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Adopt(transport, descriptor, connection => _ = ReadAsync(connection));

        Assert.Equal(expected, await result.Task);

        async Task ReadAsync(Connection connection)
        {
            var activity = AttachSignal(connection);
            List<int> lengths = [];
            while (lengths.Sum() < expected.Sum())
            {
                await activity.WaitAsync();
                if (!keepsUp)
                    await Task.Yield();
                lengths.Add(connection.Input.Length);
                connection.Consume(lengths[^1]);
            }

            result.SetResult(lengths);
        }
    }

    private static void Adopt(Transport transport, int descriptor, Action<Connection> onAdopted) =>
        transport.Reactors[0].Post(() => transport.Reactors[0].Adopt(descriptor, [], onAdopted));

    private static Socket Connect(SocketType type, out int otherEnd)
    {
        UnixDomainSocketEndPoint address = new($"\0dcp-test-{Guid.NewGuid()}");
        using Socket listener = new(AddressFamily.Unix, type, ProtocolType.Unspecified);
        listener.Bind(address);
        listener.Listen();
        Socket peer = new(AddressFamily.Unix, type, ProtocolType.Unspecified);
        peer.Connect(address);
        otherEnd = SocketFactory.DetachHandle(listener.Accept());
        return peer;
    }
}
