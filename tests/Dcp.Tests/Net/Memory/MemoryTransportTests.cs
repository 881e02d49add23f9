using System.Net;
using System.Net.Sockets;
using Dcp.Net;
using Dcp.Simulation;

namespace Dcp.Tests.Net.Memory;

public sealed class MemoryTransportTests : IAsyncDisposable
{
    private static readonly IPEndPoint ServerEndPoint = new(IPAddress.Loopback, 5432);

    private readonly MemoryTransport _transport = new();

    public ValueTask DisposeAsync() => _transport.DisposeAsync();

    private static void RunAndAssertClean(MemoryTransport transport)
    {
        transport.Run();
        Sessions.AssertNothingLeft(transport);
        Assert.Equal(0, transport.TestReactor.BlockPool.RentedCount);
        Assert.Equal(0, transport.TestReactor.ConnectionCount);
    }

    [Fact]
    public void Connecting_without_a_listener_is_refused()
    {
        var error = Assert.Throws<SocketException>(() => MemoryPeer.Connect(_transport, ServerEndPoint));
        Assert.Equal(SocketError.ConnectionRefused, error.SocketErrorCode);
    }

    [Fact]
    public async Task An_address_is_free_again_after_unbinding()
    {
        var listener = _transport.Listen(ServerEndPoint, ListenSettings.Default, Sessions.Echo);
        var error = Assert.Throws<SocketException>(() =>
            _transport.Listen(ServerEndPoint, ListenSettings.Default, Sessions.Echo)
        );
        Assert.Equal(SocketError.AddressAlreadyInUse, error.SocketErrorCode);
        await listener.UnbindAsync();
        Assert.Throws<SocketException>(() => MemoryPeer.Connect(_transport, ServerEndPoint));
        _transport.Listen(ServerEndPoint, ListenSettings.Default, Sessions.Echo);
        MemoryPeer.Connect(_transport, ServerEndPoint).Close();
        RunAndAssertClean(_transport);
    }

    [Fact]
    public void A_wildcard_listener_on_port_0_gets_a_port_and_accepts_any_address()
    {
        var listener = _transport.Listen(new IPEndPoint(IPAddress.Any, 0), ListenSettings.Default, Sessions.Echo);
        var port = ((IPEndPoint)listener.LocalEndPoint).Port;
        Assert.NotEqual(0, port);
        var peer = MemoryPeer.Connect(_transport, new IPEndPoint(IPAddress.Parse("10.1.2.3"), port));
        peer.Write("hello");
        Assert.Equal("hello"u8, peer.Read(5));
        peer.Close();
        RunAndAssertClean(_transport);
    }

    [Fact]
    public void The_accepting_side_sees_address_and_credentials_of_the_other()
    {
        Connection? serverSide = null;
        _transport.PeerCredentials = (1000, 4711);
        _transport.Listen(new UnixDomainSocketEndPoint("/run/s.5432"), ListenSettings.Default, connection =>
            serverSide = connection
        );
        var peer = MemoryPeer.Connect(_transport, new UnixDomainSocketEndPoint("/run/s.5432"));
        Assert.Equal(1000u, serverSide!.PeerUserId);
        Assert.Equal(4711, serverSide.PeerProcessId);
        peer.Abort();

        IPEndPoint from = new(IPAddress.Parse("192.0.2.7"), 999);
        _transport.Listen(ServerEndPoint, ListenSettings.Default, connection => serverSide = connection);
        peer = MemoryPeer.Connect(_transport, ServerEndPoint, from);
        Assert.Equal(from, serverSide.RemoteEndPoint);
        Assert.Null(serverSide.PeerUserId);
        peer.Abort();
    }

    /// <summary>
    /// Sending to a peer that has closed fails. Data that the peer sent before, such as an error message, is received
    /// in any case, whichever happens first.
    /// </summary>
    [Fact]
    public async Task Data_sent_before_the_peer_closed_is_received_even_if_sending_to_it_fails()
    {
        var failedSendCount = 0;
        for (var seed = 1; seed <= 40; seed++)
        {
            await using MemoryTransport transport = new(new MemorySettings { Seed = seed });
            Connection? serverSide = null;
            transport.Listen(ServerEndPoint, ListenSettings.Default, connection => serverSide = connection);
            var peer = MemoryPeer.Connect(transport, ServerEndPoint);
            peer.Write("last words");
            peer.Close();
            MemoryTransport.RunInContext(serverSide!.Reactor, () =>
            {
                serverSide.Write("too late"u8);
                serverSide.Flush();
            });
            transport.Run();

            MemoryTransport.RunInContext(serverSide.Reactor, () =>
            {
                Assert.Equal("last words"u8, serverSide.Input);
                Assert.False(serverSide.IsAlive);
                if (serverSide.Error != SocketError.Success)
                    failedSendCount++;
                serverSide.Close();
            });
            RunAndAssertClean(transport);
        }

        Assert.InRange(failedSendCount, 1, 40);
    }

    [Fact]
    public void A_half_closed_connection_still_carries_the_other_direction()
    {
        _transport.Listen(ServerEndPoint, ListenSettings.Default, Sessions.Echo);
        var peer = MemoryPeer.Connect(_transport, ServerEndPoint);
        peer.Write("last words");
        peer.Shutdown();
        Assert.Equal("last words"u8, peer.Read(10));
        Assert.True(peer.InputEnded);
        Assert.Equal(SocketError.Success, peer.Error);
        peer.Close();
        RunAndAssertClean(_transport);
    }

    [Fact]
    public void An_abort_is_a_reset_at_the_other_end()
    {
        Connection? serverSide = null;
        _transport.Listen(ServerEndPoint, ListenSettings.Default, connection => serverSide = connection);
        var peer = MemoryPeer.Connect(_transport, ServerEndPoint);
        MemoryTransport.RunInContext(serverSide!.Reactor, serverSide.Abort);
        _transport.Run();
        Assert.Equal(SocketError.ConnectionReset, peer.Error);
        Assert.False(peer.InputEnded);
        peer.Close();
        RunAndAssertClean(_transport);
    }

    [Fact]
    public void Writing_to_a_closed_end_fails_with_a_reset()
    {
        _transport.Listen(ServerEndPoint, ListenSettings.Default, connection => connection.Close());
        var peer = MemoryPeer.Connect(_transport, ServerEndPoint);
        _transport.Run();
        Assert.True(peer.InputEnded);
        peer.Write("anybody there?");
        _transport.Run();
        Assert.Equal(SocketError.ConnectionReset, peer.Error);
        peer.Close();
        RunAndAssertClean(_transport);
    }

    [Fact]
    public void Closing_with_unread_bytes_resets_but_what_was_sent_arrives()
    {
        Connection? serverSide = null;
        _transport.Listen(ServerEndPoint, ListenSettings.Default, connection => serverSide = connection);
        var peer = MemoryPeer.Connect(_transport, ServerEndPoint);
        peer.Write(new byte[200_000]); // more than input and pipe hold
        _transport.Run();
        MemoryTransport.RunInContext(serverSide!.Reactor, () =>
        {
            serverSide.Write("too much"u8);
            serverSide.Close();
        });
        Assert.Equal("too much"u8, peer.Read(8));
        Assert.Equal(SocketError.ConnectionReset, peer.Error);
        peer.Close();
        RunAndAssertClean(_transport);
    }

    [Fact]
    public void A_peer_that_does_not_read_congests_the_writer_and_memory_stays_bounded()
    {
        Connection? serverSide = null;
        _transport.Listen(ServerEndPoint, ListenSettings.Default, connection =>
        {
            serverSide = connection;
            Sessions.Echo(connection);
        });
        var peer = MemoryPeer.Connect(_transport, ServerEndPoint);
        peer.Pause();
        var sentBytes = 0;
        while (sentBytes < 4_000_000 && peer.Connection.UnsentBytes == 0)
        {
            peer.Write(new byte[10_000]);
            sentBytes += 10_000;
            _transport.Run();
        }

        Assert.True(serverSide!.IsCongested);
        // Two pipes, two inputs, one congested output with the last read on top of it.
        Assert.InRange(sentBytes, 200_000, (2 * 16 * 1024) + (4 * Connection.HighWaterMark) + 20_000);
        peer.Resume();
        Assert.Equal(sentBytes, peer.Read(sentBytes).Length);
        Assert.False(serverSide.IsCongested);
        peer.Close();
        RunAndAssertClean(_transport);
    }

    [Fact]
    public void An_idle_connection_holds_no_buffer()
    {
        _transport.Listen(ServerEndPoint, ListenSettings.Default, Sessions.Echo);
        var peer = MemoryPeer.Connect(_transport, ServerEndPoint);
        peer.Write("ping");
        peer.Read(4);
        Assert.Equal(1, _transport.Reactors[0].ConnectionCount);
        Assert.Equal(0, _transport.Reactors[0].BlockPool.RentedCount);
        peer.Close();
        RunAndAssertClean(_transport);
    }

    [Fact]
    public void An_endless_run_is_an_error_that_names_the_busy_reactor()
    {
        var remainingPosts = 1000;
        void Repost()
        {
            if (remainingPosts-- > 0)
                _transport.Reactors[0].Post(Repost);
        }

        Repost();
        var error = Assert.Throws<InvalidOperationException>(() => _transport.Run(maxTurns: 100));
        Assert.Contains("reactor 0: posted work", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Disposing_aborts_what_is_open()
    {
        _transport.Listen(ServerEndPoint, ListenSettings.Default, Sessions.Echo);
        var peer = MemoryPeer.Connect(_transport, ServerEndPoint);
        await _transport.DisposeAsync();
        Assert.Equal(0, _transport.Reactors[0].ConnectionCount);
        Assert.True(peer.Connection.IsClosed);
    }
}
