using System.Net;
using System.Net.Sockets;
using Dcp.Net;
using static Dcp.Tests.Net.Conformance.ConnectionScripts;

namespace Dcp.Tests.Net.Conformance;

public abstract partial class TransportTests
{
    [Fact]
    public async Task Connecting_to_a_closed_port_is_refused()
    {
        var listener = Listen(Echo);
        await listener.UnbindAsync();
        var result = await RunOn(FirstReactor, () =>
            FirstReactor.ConnectAsync(listener.LocalEndPoint, SocketSettings.Default, TimeSpan.FromMinutes(1)).AsTask()
        );
        Assert.Null(result.Connection);
        Assert.True(
            result.Error is SocketError.ConnectionRefused or SocketError.AddressNotAvailable,
            result.Error.ToString()
        );
    }

    [Fact]
    public async Task Connecting_to_a_black_hole_times_out()
    {
        using var blackHole = NewBlackHole(out var endPoint);
        var result = await RunOn(FirstReactor, async () =>
        {
            ConnectResult lastResult = default;

            // The kernel completes a few connections by itself; the test is about the first one that it does not
            // complete.
            for (var i = 0; i < 50; i++)
            {
                lastResult = await FirstReactor.ConnectAsync(
                    endPoint,
                    SocketSettings.Default,
                    TimeSpan.FromMilliseconds(500)
                );
                if (lastResult.Connection is null)
                    break;
                lastResult.Connection.Abort();
            }

            return lastResult;
        });
        Assert.Null(result.Connection);
        Assert.Equal(SocketError.TimedOut, result.Error);
    }

    [Fact]
    public void An_address_can_be_listened_on_once()
    {
        var listener = Listen(Echo);
        var error = Assert.Throws<SocketException>(() =>
            Transport.Listen(listener.LocalEndPoint, ListenSettings.Default, Echo)
        );
        Assert.Equal(SocketError.AddressAlreadyInUse, error.SocketErrorCode);
    }

    [Fact]
    public async Task An_address_is_free_again_after_unbinding()
    {
        var first = Listen(Echo);
        await first.UnbindAsync();
        await first.UnbindAsync();
        var second = Transport.Listen(first.LocalEndPoint, ListenSettings.Default, Echo);
        await RunOn(FirstReactor, async () => (await ConnectAsync(FirstReactor, second.LocalEndPoint)).Close());
        await second.UnbindAsync();
    }

    [Fact]
    public async Task Accepted_connections_outlive_their_listener()
    {
        var (listener, acceptQueue) = ListenWithQueue();
        var near = await RunOn(FirstReactor, () => ConnectAsync(FirstReactor, listener.LocalEndPoint));
        var far = await acceptQueue.TakeAsync();
        await listener.UnbindAsync();
        await RunOn(far.Reactor, () => Echo(far));
        await RunOn(near.Reactor, async () =>
        {
            near.Write("still here"u8);
            near.Flush();
            Assert.Equal("still here"u8.ToArray(), await ReceiveAsync(near, AttachSignal(near), 10));
            near.Close();
        });
    }

    [Fact]
    public async Task Reactors_take_turns_in_accepting()
    {
        var (listener, acceptQueue) = ListenWithQueue();
        List<Reactor> reactors = [];
        for (var i = 0; i < 2 * Transport.Reactors.Count; i++)
        {
            var near = await RunOn(FirstReactor, () => ConnectAsync(FirstReactor, listener.LocalEndPoint));
            var far = await acceptQueue.TakeAsync();
            reactors.Add(far.Reactor);
            await RunOn(far.Reactor, far.Close);
            await RunOn(near.Reactor, near.Close);
        }

        Assert.All(Transport.Reactors, reactor => Assert.Equal(2, reactors.Count(other => other == reactor)));
    }

    [Fact]
    public async Task Both_ends_know_their_addresses()
    {
        var (listener, acceptQueue) = ListenWithQueue();
        var near = await RunOn(FirstReactor, () => ConnectAsync(FirstReactor, listener.LocalEndPoint));
        var far = await acceptQueue.TakeAsync();
        var nearEndPoint = await RunOn(near.Reactor, () => near.LocalEndPoint);
        Assert.Equal(listener.LocalEndPoint, await RunOn(near.Reactor, () => near.RemoteEndPoint));
        Assert.Equal(listener.LocalEndPoint, await RunOn(far.Reactor, () => far.LocalEndPoint));
        Assert.Equal(nearEndPoint, await RunOn(far.Reactor, () => far.RemoteEndPoint));
        await RunOn(near.Reactor, near.Close);
        await RunOn(far.Reactor, far.Close);
    }

    /// <summary>An address where connecting neither succeeds nor fails, once the backlog is full.</summary>
    protected virtual IDisposable NewBlackHole(out EndPoint endPoint)
    {
        var address = NewEndPoint();
        Socket socket = new(address.AddressFamily, SocketType.Stream, ProtocolType.Unspecified);
        socket.Bind(address);
        socket.Listen(0);
        endPoint = socket.LocalEndPoint!;
        return socket;
    }
}
