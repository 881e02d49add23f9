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
    private const int HandoverCount = 100;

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
    public async Task A_paused_listener_accepts_nothing_before_it_is_started(TransportKind from, TransportKind to)
    {
        await using var oldTransport = CreateTransport(from);
        await using var newTransport = CreateTransport(to);
        AcceptQueue oldQueue = new(),
            newQueue = new();
        var oldListener = oldTransport.Listen(
            new IPEndPoint(IPAddress.Loopback, Ports.Reserve()),
            ListenSettings.Default,
            oldQueue.Add
        );
        var newListener = newTransport.Listen(
            oldListener.LocalEndPoint,
            CreatePausedSettings(oldListener),
            newQueue.Add
        );

        using (await ConnectAsync(oldListener.LocalEndPoint))
            Assert.Same(oldTransport.Reactors[0], (await oldQueue.TakeAsync()).Reactor);
        await oldListener.HandOffAsync();
        using (await ConnectAsync(newListener.LocalEndPoint))
        {
            newListener.Start();
            newListener.Start();
            Assert.Same(newTransport.Reactors[0], (await newQueue.TakeAsync()).Reactor);
        }

        await newListener.UnbindAsync();
        newListener.Start();
        await Assert.ThrowsAsync<SocketException>(() => ConnectAsync(newListener.LocalEndPoint));
    }

    /// <summary>
    /// The next listener starts after the previous one has stopped: if both waited at once, the kernel could wake the
    /// one that is stopping.
    /// </summary>
    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Connections_during_a_handover_are_accepted_by_one_of_the_two(TransportKind from, TransportKind to)
    {
        await using var firstTransport = CreateTransport(from);
        await using var secondTransport = CreateTransport(to);
        AcceptQueue acceptQueue = new();
        var listener = firstTransport.Listen(
            new IPEndPoint(IPAddress.Loopback, Ports.Reserve()),
            ListenSettings.Default,
            acceptQueue.Add
        );
        for (var i = 0; i < HandoverCount; i++)
        {
            var nextListener = (i % 2 == 0 ? secondTransport : firstTransport).Listen(
                listener.LocalEndPoint,
                CreatePausedSettings(listener),
                acceptQueue.Add
            );
            var handOffTask = listener.HandOffAsync();
            using (await ConnectAsync(listener.LocalEndPoint))
            {
                await handOffTask;
                nextListener.Start();
                _ = await acceptQueue.TakeAsync();
            }

            listener = nextListener;
        }

        await listener.UnbindAsync();
    }

    private static Transport CreateTransport(TransportKind kind) =>
        TransportFactory.Create(new TransportSettings { Kind = kind, ReactorCount = 1 });

    private static ListenSettings CreatePausedSettings(Listener listener) =>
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
