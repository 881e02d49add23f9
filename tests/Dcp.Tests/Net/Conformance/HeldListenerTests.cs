using System.Net;
using System.Net.Sockets;
using Dcp.Net;
using Dcp.Net.Interop;
using Dcp.SystemTests.Support;

namespace Dcp.Tests.Net.Conformance;

/// <summary>
/// A listening socket is transferred from one transport to another, as between two processes: one of them must accept
/// every connection that arrives meanwhile.
/// </summary>
public sealed class HeldListenerTests
{
    private const int FcntlDupFdCloexec = 1030;
    private const int Handovers = 100;

    public static TheoryData<TransportKind, TransportKind> Kinds
    {
        get
        {
            TheoryData<TransportKind, TransportKind> kinds = [];
            foreach (TransportKind from in TransportKinds.Usable)
            {
                foreach (TransportKind to in TransportKinds.Usable)
                    kinds.Add(from, to);
            }

            return kinds;
        }
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_held_listener_accepts_nothing_before_it_is_started(TransportKind from, TransportKind to)
    {
        await using var old = Start(from);
        await using var next = Start(to);
        AcceptQueue oldAccepted = new(),
            newAccepted = new();
        var first = old.Listen(
            new IPEndPoint(IPAddress.Loopback, Ports.Reserve()),
            ListenSettings.Default,
            oldAccepted.Add
        );
        var second = next.Listen(first.LocalEndPoint, CreateHeldSettings(first), newAccepted.Add);

        using (await ConnectAsync(first.LocalEndPoint))
            Assert.Same(old.Reactors[0], (await oldAccepted.TakeAsync()).Reactor);
        await first.HandOffAsync();
        using (await ConnectAsync(second.LocalEndPoint))
        {
            second.Start();
            second.Start();
            Assert.Same(next.Reactors[0], (await newAccepted.TakeAsync()).Reactor);
        }

        await second.UnbindAsync();
        second.Start();
        await Assert.ThrowsAsync<SocketException>(() => ConnectAsync(second.LocalEndPoint));
    }

    /// <summary>
    /// The next listener starts after the previous one has stopped: if both waited at once, the kernel could wake the
    /// one that is stopping.
    /// </summary>
    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Connections_during_a_handover_are_accepted_by_one_of_the_two(TransportKind from, TransportKind to)
    {
        await using var one = Start(from);
        await using var other = Start(to);
        AcceptQueue accepted = new();
        var listener = one.Listen(
            new IPEndPoint(IPAddress.Loopback, Ports.Reserve()),
            ListenSettings.Default,
            accepted.Add
        );
        for (var i = 0; i < Handovers; i++)
        {
            var next = (i % 2 == 0 ? other : one).Listen(
                listener.LocalEndPoint,
                CreateHeldSettings(listener),
                accepted.Add
            );
            var handOffTask = listener.HandOffAsync();
            using (await ConnectAsync(listener.LocalEndPoint))
            {
                await handOffTask;
                next.Start();
                _ = await accepted.TakeAsync();
            }

            listener = next;
        }

        await listener.UnbindAsync();
    }

    private static Transport Start(TransportKind kind) =>
        TransportFactory.Create(new TransportSettings { Kind = kind, ReactorCount = 1 });

    private static ListenSettings CreateHeldSettings(Listener listener) =>
        new() { Descriptor = Libc.Fcntl(listener.Descriptor!.Value, FcntlDupFdCloexec, 0), StartsPaused = true };

    private static async Task<Socket> ConnectAsync(EndPoint endPoint)
    {
        Socket socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            await socket.ConnectAsync(endPoint, TestContext.Current.CancellationToken);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
