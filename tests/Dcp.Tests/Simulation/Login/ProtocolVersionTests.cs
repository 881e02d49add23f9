using Dcp.Wire;

namespace Dcp.Tests.Simulation;

/// <summary>
/// Negotiation of the protocol version, as in PostgreSQL 18, and the longer cancel keys of version 3.2, which must not
/// be truncated.
/// </summary>
public sealed class ProtocolVersionTests
{
    private const int Protocol31 = StartupCode.Protocol30 + 1;
    private const int FutureProtocol = StartupCode.Protocol30 + 9999;

    [Theory]
    [InlineData(StartupCode.Protocol30, StartupCode.Protocol30, 4)]
    [InlineData(Protocol31, Protocol31, 4)]
    [InlineData(StartupCode.Protocol32, StartupCode.Protocol32, 32)]
    [InlineData(FutureProtocol, StartupCode.Protocol32, 32)]
    public async Task A_client_gets_the_version_that_it_asks_for_or_the_newest(
        int requestedVersion,
        int expectedVersion,
        int keyLength
    )
    {
        await using var world = World.Start();
        foreach (
            var options in (string[][])
                [
                    [],
                    ["_pq_.one", "_pq_.two"],
                ]
        )
        {
            var client = Login(world, requestedVersion, [.. options.Select(option => (option, "x"))]);
            Assert.Equal(expectedVersion, client.NegotiatedProtocol.Version);
            Assert.Equal(options, client.NegotiatedProtocol.UnknownOptions);
            Assert.Equal(keyLength, client.CancelKey.Length);
            Assert.Equal("well", client.Execute("echo well").Row);
        }

        world.AssertClean();
    }

    [Fact]
    public async Task A_long_cancel_key_must_match_in_full()
    {
        await using var world = World.Start();
        var (client, shortKeyClient) = (Login(world, StartupCode.Protocol32), Login(world, StartupCode.Protocol30));
        client.SendQuery("sleep 60000");
        shortKeyClient.SendQuery("sleep 60000");
        world.Run();
        var key = client.CancelKey.ToArray();
        byte[][] wrongKeys = [key[..4], key[..^1], [.. key, 0], [.. key[..^1], (byte)~key[^1]]];
        foreach (var secret in wrongKeys)
            Cancel(world, client.ProcessId, secret);
        Cancel(world, shortKeyClient.ProcessId, [.. shortKeyClient.CancelKey.Span, 0]);
        Assert.Equal((0, 0, 0), (client.ResponseCount, shortKeyClient.ResponseCount, world.Database.CancelCount));

        Cancel(world, client.ProcessId, key);
        Assert.Equal("57014", client.ReadResponse().SqlState);
        Assert.Equal(0, shortKeyClient.ResponseCount);
        Cancel(world, shortKeyClient.ProcessId, shortKeyClient.CancelKey.ToArray());
        Assert.Equal("57014", shortKeyClient.ReadResponse().SqlState);
        world.AssertClean();
    }

    [Fact]
    public async Task A_long_key_works_with_peers_like_a_short_one()
    {
        await using var world = World.Start("peer_id = 515");
        var client = Login(world, StartupCode.Protocol32);
        for (var hops = 0; hops <= 3; hops++)
        {
            client.SendQuery("sleep 60000");
            world.Run();
            var secret = client.CancelKey.ToArray();
            Assert.Equal(3, secret[3] & 3);
            secret[3] = (byte)((secret[3] & ~3) | hops);
            Cancel(world, client.ProcessId, secret);
            Assert.Equal("57014", client.ReadResponse().SqlState);
        }

        world.AssertClean();
    }

    /// <summary>The scripted database acts as the peer, because it records cancel requests.</summary>
    [Fact]
    public async Task A_long_cancel_key_is_forwarded_whole_to_a_peer_with_one_hop_less()
    {
        await using var world = World.Start(
            new WorldOptions { Settings = "peer_id = 1", UserEntries = "alice =\n[peers]\n2 = host=10.0.0.1 port=5432" }
        );
        byte[] secret = [1, 2, 3, 7, .. Enumerable.Repeat((byte)9, 28)];
        Cancel(world, 0x0102_0077, secret);
        Assert.Equal((0x0102_0077, "01020306" + string.Concat(Enumerable.Repeat("09", 28))), world.Database.LastCancel);
        world.AssertClean();
    }

    [Fact]
    public async Task Console_clients_get_long_cancel_keys_too()
    {
        await using var world = World.Start("auth_type = any\nadmin_users = alice");
        var client = world.Connect();
        client.ProtocolVersion = StartupCode.Protocol32;
        client.LogIn("alice", "pgbouncer", "");
        world.Run();
        Assert.True(client.IsLoggedIn, $"not logged in: {client.FatalError}");
        Assert.Equal(32, client.CancelKey.Length);
        client.Terminate();
        world.Run();
    }

    private static SimClient Login(World world, int protocolVersion, params (string Name, string Value)[] parameters)
    {
        var client = world.Connect();
        client.ProtocolVersion = protocolVersion;
        client.LogIn("alice", "app", World.Password, parameters);
        world.Run();
        Assert.True(client.IsLoggedIn, $"not logged in: {client.FatalError}");
        return client;
    }

    private static void Cancel(World world, int processId, byte[] secret)
    {
        var canceller = world.Connect();
        canceller.Send(output => FrontendMessages.WriteCancelRequest(output, processId, secret));
        world.Run();
        Assert.True(canceller.IsClosed);
    }
}
