using CsCheck;
using Dcp.Wire;

namespace Dcp.Tests.Simulation;

/// <summary>Messages from clients that are invalid, or not allowed at that point.</summary>
public sealed class BadInputTests
{
    [Fact]
    public async Task An_HTTP_request_is_closed_silently()
    {
        await using var world = World.Start();
        var peer = world.ConnectRaw();
        peer.Write("GET / HTTP/1.1\r\nHost: x\r\n\r\n");

        Assert.Empty(peer.ReadAll());
        Assert.Equal(0, world.Pooler.Host.ClientCount);
        world.AssertClean();
    }

    [Fact]
    public async Task A_TLS_handshake_is_closed_silently_when_TLS_is_off()
    {
        await using var world = World.Start();
        var peer = world.ConnectRaw();
        peer.Write("\u0016\u0003\u0001\u0002\0\u0001\0\u0001");

        Assert.Empty(peer.ReadAll());
        Assert.Equal(0, world.Pooler.Host.ClientCount);
        world.AssertClean();
    }

    [Theory]
    [InlineData(0x7FFF_FFFF)]
    [InlineData(-1)]
    [InlineData(10_001)]
    [InlineData(7)]
    [InlineData(0)]
    public async Task A_startup_packet_of_an_impossible_length_closes_the_connection(int length)
    {
        await using var world = World.Start();
        var peer = world.ConnectRaw();
        peer.Write([(byte)(length >> 24), (byte)(length >> 16), (byte)(length >> 8), (byte)length, 0, 3, 0, 0]);

        Assert.Empty(peer.ReadAll());
        Assert.Equal(0, world.Pooler.Host.ClientCount);
        world.AssertClean();
    }

    [Theory]
    [InlineData(0x0002_0000, "0A000")]
    [InlineData(0x0004_0000, "0A000")]
    [InlineData(0x0001_0000, "0A000")]
    public async Task An_unsupported_protocol_version_is_rejected(int version, string sqlState)
    {
        await using var world = World.Start();
        var peer = world.ConnectRaw();
        peer.Write(MessageBytes.Startup("alice", "app", version));

        Assert.Equal(sqlState, ReadFatalSqlState(peer));
        world.AssertClean();
    }

    [Fact]
    public async Task A_newer_minor_version_is_negotiated_down()
    {
        await using var world = World.Start();
        var peer = world.ConnectRaw();
        peer.Write(MessageBytes.Startup("alice", "app", 0x0003_0009));

        Assert.Equal((byte)'v', peer.ReadAll()[0]);
        peer.Abort();
        world.AssertClean();
    }

    [Fact]
    public async Task Without_TLS_an_encryption_request_is_answered_with_N_and_the_login_continues()
    {
        await using var world = World.Start();
        var peer = world.ConnectRaw();
        peer.Write(MessageBytes.From(FrontendMessages.WriteSslRequest));
        Assert.Equal("N"u8, peer.ReadAll());
        peer.Write(MessageBytes.From(FrontendMessages.WriteGssEncRequest));
        Assert.Equal("N"u8, peer.ReadAll());
        peer.Write(MessageBytes.Startup("alice", "app"));

        Assert.Equal((byte)'R', peer.ReadAll()[0]);
        peer.Abort();
        world.AssertClean();
    }

    [Fact]
    public async Task A_second_SSLRequest_is_rejected()
    {
        await using var world = World.Start();
        var peer = world.ConnectRaw();
        peer.Write(MessageBytes.From(FrontendMessages.WriteSslRequest));
        Assert.Equal("N"u8, peer.ReadAll());
        peer.Write(MessageBytes.From(FrontendMessages.WriteSslRequest));

        Assert.Equal("08P01", ReadFatalSqlState(peer));
        world.AssertClean();
    }

    [Fact]
    [WholeRequests("The test is about bytes that arrive together.")]
    public async Task Bytes_pipelined_after_an_SSLRequest_are_rejected()
    {
        await using var world = World.Start();
        var peer = world.ConnectRaw();
        peer.Write([.. MessageBytes.From(FrontendMessages.WriteSslRequest), .. MessageBytes.Startup("alice", "app")]);

        Assert.Equal("08P01", ReadFatalSqlState(peer));
        world.AssertClean();
    }

    [Fact]
    public async Task A_startup_packet_may_come_byte_by_byte()
    {
        await using var world = World.Start();
        var peer = world.ConnectRaw();
        foreach (var b in MessageBytes.Startup("alice", "app"))
        {
            peer.Write([b]);
            world.Run();
        }

        Assert.Equal((byte)'R', peer.ReadAll()[0]);
        peer.Abort();
        world.AssertClean();
    }

    [Fact]
    public async Task A_startup_packet_without_a_user_is_rejected_with_28000()
    {
        await using var world = World.Start();
        var peer = world.ConnectRaw();
        peer.Write([0, 0, 0, 9, 0, 3, 0, 0, 0]);

        Assert.Equal("28000", ReadFatalSqlState(peer));
        world.AssertClean();
    }

    [Theory]
    [InlineData("scram-sha-256")]
    [InlineData("md5")]
    [InlineData("plain")]
    [WholeRequests("dcp closes the connection before the rest of a split packet has arrived.")]
    public async Task A_second_startup_packet_in_place_of_a_password_is_rejected_at_once(string method)
    {
        await using var world = World.Start($"auth_type = {method}");
        var peer = world.ConnectRaw();
        peer.Write(MessageBytes.Startup("alice", "app"));
        Assert.Equal((byte)'R', peer.ReadAll()[0]);
        peer.Write(MessageBytes.Startup("alice", "app"));

        Assert.Equal("08P01", ReadFatalSqlState(peer));
        world.AssertClean();
    }

    [Theory]
    [InlineData("replication", "perhaps", "22023")]
    [InlineData("options", "-x", "42601")]
    public async Task Startup_parameters_that_are_not_supported_are_rejected(string name, string value, string sqlState)
    {
        await using var world = World.Start();

        Assert.Equal(sqlState, world.BeginLogin("alice", "app", (name, value)).FatalError?.SqlState);
        world.AssertClean();
    }

    [Theory]
    [InlineData(0x7FFF_FFFF)]
    [InlineData(0x3FFF_FFFF)]
    public async Task A_huge_declared_length_reserves_no_memory(int length)
    {
        await using var world = World.Start("default_pool_size = 1");
        var (badClient, other) = (world.Login(), world.Login());
        badClient.SendBytes([
            (byte)'Q',
            (byte)(length >> 24),
            (byte)(length >> 16),
            (byte)(length >> 8),
            (byte)length,
            .. new byte[1000],
        ]);
        world.Run();
        Assert.InRange(world.Network.Reactors.Sum(reactor => reactor.BlockPool.RentedCount), 0, 4);
        badClient.Abort();
        world.Run();

        Assert.Equal("well", other.Execute("echo well").Row);
        world.AssertClean();
    }

    [Theory]
    [InlineData(-1)]
    [InlineData(3)]
    [InlineData(0)]
    public async Task A_message_with_an_invalid_length_disconnects_the_client(int length)
    {
        await using var world = World.Start();
        var client = world.Login();
        client.SendBytes([
            (byte)'Q',
            (byte)(length >> 24),
            (byte)(length >> 16),
            (byte)(length >> 8),
            (byte)length,
            1,
            2,
            3,
        ]);
        world.Run();

        Assert.Null(client.FatalError);
        Assert.True(client.IsClosed);
        world.AssertClean();
    }

    [Fact]
    public async Task An_unknown_message_in_a_transaction_closes_the_client_and_its_server()
    {
        await using var world = World.Start("default_pool_size = 1");
        var (badClient, other) = (world.Login(), world.Login());
        badClient.Execute("begin");
        badClient.SendBytes([(byte)'!', 0, 0, 0, 4]);
        world.Run();

        Assert.Equal("08P01", badClient.FatalError?.SqlState);
        Assert.Equal("well", other.Execute("echo well").Row);
        Assert.Equal(2, world.Database.LoginCount);
        world.AssertClean();
    }

    [Fact]
    public async Task COPY_messages_outside_a_COPY_are_ignored()
    {
        await using var world = World.Start();
        var client = world.Login();
        client.Send(output => FrontendMessages.WriteCopyData(output, "stray"u8));
        client.Send(FrontendMessages.WriteCopyDone);
        client.Send(output => FrontendMessages.WriteCopyFail(output, "stray"));
        client.Send(FrontendMessages.WriteFlush);

        Assert.Equal("well", client.Execute("echo well").Row);
        world.AssertClean();
    }

    [Fact]
    public async Task Random_bytes_affect_no_other_client()
    {
        await using var world = World.Start("max_client_conn = 10000");
        var bob = world.Login("bob");
        Gen.Select(Gen.Bool, Gen.Byte.Array[0, 200])
            .Seeded()
            .Sample(
                (hasValidStartup, bytes) =>
                {
                    var peer = world.ConnectRaw();
                    peer.Write(hasValidStartup ? [.. MessageBytes.Startup("alice", "app"), .. bytes] : bytes);
                    world.Run();
                    peer.Abort();
                    world.Run();
                    return world.Pooler.Host.ClientCount == 1 && bob.Execute("echo well").Row == "well";
                },
                iter: 500,
                threads: 1
            );
        world.AssertClean();
    }

    private static string ReadFatalSqlState(MemoryPeer peer)
    {
        var bytes = peer.ReadAll();
        if (bytes is [(byte)'N', ..])
            bytes = bytes[1..];
        Assert.Equal((byte)'E', bytes[0]);
        Assert.True(ErrorFields.TryParse(bytes.AsSpan(5), out var error));
        Assert.True(peer.InputEnded);
        Assert.Equal("FATAL", error!.Severity);
        return error.SqlState;
    }
}
