using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using Dcp.Net;
using Dcp.Net.Interop;
using Dcp.SystemTests.Support;

namespace Dcp.Tests.Net.Conformance;

/// <summary>Accepted sockets have the options of the listening one, and outgoing ones have theirs.</summary>
public sealed class SocketOptionTests
{
    private const int SolTcp = 6;

    public static TheoryData<TransportKind> Kinds => TransportKinds.Usable;

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Options_reach_both_ends(TransportKind kind)
    {
        SocketSettings settings = new()
        {
            KeepAliveCount = 7,
            KeepAliveIdle = TimeSpan.FromSeconds(33),
            KeepAliveInterval = TimeSpan.FromSeconds(11),
            UserTimeout = TimeSpan.FromSeconds(44),
            BufferSize = 100_000,
        };
        await using var transport = TransportFactory.Create(new TransportSettings { Kind = kind, ReactorCount = 1 });
        var reactor = transport.Reactors[0];
        TaskCompletionSource<int[]> outgoingOptions = new(TaskCreationOptions.RunContinuationsAsynchronously);
        TaskCompletionSource<int[]> acceptedOptions = new(TaskCreationOptions.RunContinuationsAsynchronously);
        var listener = transport.Listen(
            new IPEndPoint(IPAddress.Loopback, 0),
            new ListenSettings { SocketSettings = settings, ReusePort = true },
            connection => acceptedOptions.SetResult(ReadOptions(connection))
        );
        reactor.Post(() => _ = ConnectAsync());

        int[] expected = [1, 1, 7, 33, 11, 44_000];
        foreach (var optionsTask in (Task<int[]>[])[outgoingOptions.Task, acceptedOptions.Task])
        {
            var options = await optionsTask.WaitAsync(TimeSpan.FromMinutes(1), TestContext.Current.CancellationToken);
            Assert.Equal(expected, options[..6]);

            // The kernel doubles the requested size, for its own overhead.
            Assert.Equal(2 * 100_000, options[6]);
        }

        await listener.UnbindAsync();

        async Task ConnectAsync()
        {
            var result = await reactor.ConnectAsync(listener.LocalEndPoint, settings, TimeSpan.FromSeconds(20));
            outgoingOptions.SetResult(ReadOptions(result.Connection!));
        }
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_user_timeout_can_be_removed_from_a_connection_and_a_listener(TransportKind kind)
    {
        await using var transport = TransportFactory.Create(new TransportSettings { Kind = kind, ReactorCount = 1 });
        var timeouts = Channel.CreateUnbounded<(int Inherited, int Cleared)>();
        ListenSettings settings = new() { SocketSettings = new() { UserTimeout = TimeSpan.FromSeconds(44) } };
        var listener = transport.Listen(new IPEndPoint(IPAddress.Loopback, 0), settings, connection =>
        {
            var inherited = ReadOptions(connection)[5];
            connection.ClearUserTimeout();
            timeouts.Writer.TryWrite((inherited, ReadOptions(connection)[5]));
        });

        Assert.Equal((44_000, 0), await AcceptAsync());
        listener.Reconfigure(SocketSettings.Default);
        Assert.Equal((0, 0), await AcceptAsync());
        await listener.UnbindAsync();

        async Task<(int, int)> AcceptAsync()
        {
            var reactor = transport.Reactors[0];
            reactor.Post(() => _ = ConnectAsync(reactor));
            return await timeouts.Reader.ReadAsync(TestContext.Current.CancellationToken);
        }

        async Task ConnectAsync(Reactor reactor) =>
            await reactor.ConnectAsync(listener.LocalEndPoint, SocketSettings.Default, TimeSpan.FromSeconds(20));
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task IPv4_and_IPv6_wildcard_listeners_can_share_a_port(TransportKind kind)
    {
        Assert.SkipUnless(Socket.OSSupportsIPv6, "no IPv6 here");
        await using var transport = TransportFactory.Create(new TransportSettings { Kind = kind, ReactorCount = 1 });
        var port = Ports.Reserve();
        var first = transport.Listen(new IPEndPoint(IPAddress.Any, port), ListenSettings.Default, connection =>
            connection.Close()
        );
        var second = transport.Listen(new IPEndPoint(IPAddress.IPv6Any, port), ListenSettings.Default, connection =>
            connection.Close()
        );
        await first.UnbindAsync();
        await second.UnbindAsync();
    }

    /// <summary>
    /// TCP_NODELAY, SO_KEEPALIVE, TCP_KEEPCNT, TCP_KEEPIDLE, TCP_KEEPINTVL, TCP_USER_TIMEOUT, SO_SNDBUF.
    /// </summary>
    private static int[] ReadOptions(Connection connection)
    {
        var fd = connection.Descriptor;
        return
        [
            ReadOption(fd, SolTcp, 1),
            ReadOption(fd, Libc.SolSocket, 9),
            ReadOption(fd, SolTcp, 6),
            ReadOption(fd, SolTcp, 4),
            ReadOption(fd, SolTcp, 5),
            ReadOption(fd, SolTcp, 18),
            ReadOption(fd, Libc.SolSocket, 7),
        ];
    }

    private static unsafe int ReadOption(int fd, int level, int name)
    {
        var value = -1;
        uint length = sizeof(int);
        Assert.Equal(0, Libc.GetSocketOption(fd, level, name, &value, &length));
        return value;
    }
}
