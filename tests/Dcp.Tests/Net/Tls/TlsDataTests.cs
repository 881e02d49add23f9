using System.Net.Sockets;
using System.Security.Authentication;
using Dcp.Net;
using Dcp.Net.Tls;
using Dcp.Simulation;
using Dcp.Tests.Net.Faults;

namespace Dcp.Tests.Net.Tls;

public sealed class TlsDataTests : IDisposable
{
    private readonly List<TlsPair> _pairs = [];

    public void Dispose()
    {
        foreach (var pair in _pairs)
            pair.Dispose();
    }

    private TlsPair NewPair(MemorySettings? settings = null, Func<MemoryTransport, Transport>? decorate = null)
    {
        TlsPair pair = new(settings, decorate);
        _pairs.Add(pair);
        return pair;
    }

    private static byte[] RandomBytes(int size)
    {
        var bytes = new byte[size];
        new Random(size).NextBytes(bytes);
        return bytes;
    }

    [Theory]
    [InlineData(1)]
    [InlineData(16 * 1024)]
    [InlineData((16 * 1024) + 1)]
    [InlineData(60_000)]
    public void Data_arrives_whatever_its_size(int size)
    {
        var pair = NewPair().Handshake();
        var sent = RandomBytes(size);
        pair.Send(pair.Client, sent);
        Assert.Equal(sent, pair.ReadAvailable(pair.Server));
        pair.Send(pair.Server, sent);
        Assert.Equal(sent, pair.ReadAvailable(pair.Client));
        pair.CloseAndAssertClean();
    }

    [Theory]
    [InlineData(SslProtocols.Tls12)]
    [InlineData(SslProtocols.Tls13)]
    public void Records_to_a_client_hold_at_most_8_kB_and_share_their_blocks(SslProtocols protocol)
    {
        var pair = NewPair();
        pair.Listen(pair.NewServer(configure: files => files with { Protocols = protocol }));
        pair.Connect(pair.NewTarget());
        pair.RunOn(pair.Client, () => pair.Client.Inner.Owner = null);

        pair.RunOn(pair.Server, () =>
        {
            pair.Server.Write(new byte[60_000]);
            pair.Server.SendQueuedOutput();
            Assert.Equal(2, pair.Server.Reactor.BlockPool.RentedCount);
        });

        var records = pair.ReadAvailable(pair.Client.Inner);
        Assert.Equal(8, TlsRecord.CountComplete(records));
        var overhead = (records.Length - 60_000) / 8;
        for (var rest = records.AsSpan(); !rest.IsEmpty; rest = rest[TlsRecord.GetLength(rest)..])
            Assert.InRange(TlsRecord.GetLength(rest) - overhead, 1, 8192);
    }

    [Fact]
    public void One_byte_reads_of_the_inner_connection_are_reassembled()
    {
        var pair = NewPair(null, memory => new FaultTransport(memory, _ => new FaultPlan { ReadSize = 1 })).Handshake();
        var sent = RandomBytes(20_000);
        pair.Send(pair.Client, sent);
        Assert.Equal(sent, pair.ReadAvailable(pair.Server));
        pair.Send(pair.Server, sent);
        Assert.Equal(sent, pair.ReadAvailable(pair.Client));
        pair.CloseAndAssertClean();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Either_side_may_close_first_and_the_other_sees_an_end(bool clientFirst)
    {
        var pair = NewPair().Handshake();
        var (closer, peer) = clientFirst ? (pair.Client, pair.Server) : (pair.Server, pair.Client);
        pair.RunOn(closer, () =>
        {
            closer.Write("bye"u8);
            closer.Close();
        });
        Assert.True(peer.InputEnded);
        Assert.Equal(SocketError.Success, peer.Error);
        Assert.Null(peer.Problem);
        Assert.Equal("bye"u8, pair.ReadAvailable(peer));
        pair.CloseAndAssertClean();
    }

    [Theory]
    [InlineData(SslProtocols.Tls12)]
    [InlineData(SslProtocols.Tls13)]
    public void One_direction_may_end_before_the_other(SslProtocols protocol)
    {
        var pair = NewPair();
        pair.Listen(pair.NewServer(configure: files => files with { Protocols = protocol }));
        pair.Connect(pair.NewTarget());
        pair.RunOn(pair.Client, () =>
        {
            pair.Client.Write("question"u8);
            pair.Client.ShutdownOutput();
        });
        Assert.Equal("question"u8, pair.ReadAvailable(pair.Server));
        Assert.True(pair.Server.InputEnded);
        pair.Send(pair.Server, "answer"u8.ToArray());
        Assert.Equal("answer"u8, pair.ReadAvailable(pair.Client));
        Assert.False(pair.Client.InputEnded);
        pair.CloseAndAssertClean();
    }

    [Fact]
    public void An_abort_is_a_reset_at_the_other_end()
    {
        var pair = NewPair().Handshake();
        pair.RunOn(pair.Client, pair.Client.Abort);
        Assert.Equal(SocketError.ConnectionReset, pair.Server.Error);
        Assert.False(pair.Server.InputEnded);
        pair.CloseAndAssertClean();
    }

    [Fact]
    public void A_close_without_close_notify_is_an_error_but_earlier_data_arrives()
    {
        // The client's output ends somewhere in its data: the server sees a clean end of the inner connection.
        var cutAfterBytes = 5000;
        var pair = NewPair(null, memory => new FaultTransport(memory, info =>
                info.IsAccepted ? FaultPlan.None : new FaultPlan { EndOutputAfterBytes = cutAfterBytes }
            ))
            .Handshake();
        var sent = RandomBytes(3000);
        pair.Send(pair.Client, sent);
        pair.Send(pair.Client, sent);
        Assert.Equal(sent, pair.ReadAvailable(pair.Server)); // the first record; of the second one only a part came
        Assert.False(pair.Server.InputEnded);
        Assert.Equal(SocketError.ConnectionReset, pair.Server.Error);
        Assert.Contains("close_notify", pair.Server.Problem, StringComparison.Ordinal);
        pair.CloseAndAssertClean();
    }

    [Fact]
    public void A_forged_record_breaks_the_connection()
    {
        var pair = NewPair();
        Connection? inner = null;
        pair.Listen(pair.NewServer(), connection => inner = connection);
        pair.Connect(pair.NewTarget());

        // A record that was not made with the key.
        pair.RunOn(inner!, () =>
        {
            inner!.Write([23, 3, 3, 0, 20, .. new byte[20]]);
            inner.Flush();
        });
        Assert.Equal(SocketError.ConnectionAborted, pair.Client.Error);
        Assert.NotNull(pair.Client.Problem);
        pair.RunOn(pair.Client, () =>
        {
            pair.Client.Write("into the void"u8);
            Assert.Equal(0, pair.Client.UnsentBytes);
        });
        pair.CloseAndAssertClean();
    }

    [Fact]
    public void Bytes_that_are_no_record_break_the_connection()
    {
        var pair = NewPair();
        Connection? inner = null;
        pair.Listen(pair.NewServer(), connection => inner = connection);
        pair.Connect(pair.NewTarget());
        pair.RunOn(inner!, () =>
        {
            inner!.Write("plain text"u8);
            inner.Flush();
        });
        Assert.Equal(SocketError.ConnectionAborted, pair.Client.Error);
        Assert.Contains("not a TLS record", pair.Client.Problem, StringComparison.Ordinal);
        pair.CloseAndAssertClean();
    }

    [Fact]
    public void A_reader_that_does_not_read_congests_the_writer_and_memory_stays_bounded()
    {
        var pair = NewPair().Handshake();
        var sent = 0;
        while (sent < 4_000_000 && !pair.Client.IsCongested)
        {
            pair.Send(pair.Client, new byte[10_000]);
            sent += 10_000;
        }

        Assert.True(pair.Client.IsCongested);

        // Two inputs and two outputs of 64 KiB, what one more record or block adds to each, and the pipe.
        Assert.InRange(sent, 200_000, 450_000);
        Assert.InRange(pair.Server.Input.Length, Connection.MaxUnreadBytes, Connection.MaxUnreadBytes + (16 * 1024));
        var received = 0;
        for (var part = pair.ReadAvailable(pair.Server); part.Length > 0; part = pair.ReadAvailable(pair.Server))
            received += part.Length;
        Assert.Equal(sent, received);
        Assert.False(pair.Client.IsCongested);
        Assert.Equal(0, pair.Client.UnsentBytes);
        pair.CloseAndAssertClean();
    }

    [Fact]
    public void Closing_with_a_stalled_reader_resets_after_the_linger_timeout()
    {
        var pair = NewPair(null, memory => new FaultTransport(memory, info =>
                info.IsAccepted ? new FaultPlan { StallOutputAfterBytes = 20_000 } : FaultPlan.None
            ))
            .Handshake();
        pair.RunOn(pair.Server, () =>
        {
            pair.Server.Write(new byte[1_000_000]);
            pair.Server.Close();
        });
        Assert.Equal(1, pair.Memory.Reactors[0].ConnectionCount - 1);
        pair.Memory.Advance(Connection.LingerTimeout * 2);
        Assert.Equal(SocketError.ConnectionReset, pair.Client.Error);
        pair.CloseAndAssertClean();
    }

    [Fact]
    public void An_idle_connection_holds_no_buffer()
    {
        var pair = NewPair().Handshake();
        Assert.Equal(0, pair.Memory.Reactors[0].BlockPool.RentedCount); // session tickets have come and gone
        pair.Send(pair.Client, "ping"u8.ToArray());
        pair.ReadAvailable(pair.Server);
        Assert.Equal(0, pair.Memory.Reactors[0].BlockPool.RentedCount);
        pair.CloseAndAssertClean();
    }

    [Fact]
    public void A_TLS_connection_moves_between_reactors_with_its_inner_connection()
    {
        var pair = NewPair(new MemorySettings { ReactorCount = 2 }).Handshake();
        var client = pair.Client;
        for (var round = 0; round < 6; round++)
        {
            // Every other round moves the connection with unread input.
            if (round % 2 == 0)
                pair.Send(pair.Server, "early"u8.ToArray());
            var target = pair.Memory.Reactors[1 - client.Reactor.Index];
            Reactor? arrivedOn = null;
            pair.RunOn(client, () => client.MoveTo(target, _ => arrivedOn = Reactor.Current));
            Assert.Same(target, arrivedOn);
            Assert.Same(target, client.Reactor);
            if (round % 2 == 0)
                Assert.Equal("early"u8, pair.ReadAvailable(client));
            pair.Send(client, "ping"u8.ToArray());
            Assert.Equal("ping"u8, pair.ReadAvailable(pair.Server));
            pair.Send(pair.Server, "pong"u8.ToArray());
            Assert.Equal("pong"u8, pair.ReadAvailable(client));
        }

        pair.CloseAndAssertClean();
    }
}
