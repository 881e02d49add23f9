namespace Dcp.Tests.Frontends;

public sealed class IdleTimeoutTests
{
    private const string LongerServerTimeout = "timeout client = 10s\ntimeout server = 60s";

    [Theory]
    [InlineData(true, "cD")]
    [InlineData(false, "sD")]
    public async Task A_response_within_the_server_timeout_arrives(bool hasServerSpoken, string termination)
    {
        await using var world = Start(LongerServerTimeout);
        var (client, server) = Connect(world, hasServerSpoken);
        world.AdvanceSeconds(9);
        Assert.False(server.InputEnded);
        world.AdvanceSeconds(2);
        Assert.True(server.InputEnded);
        world.AdvanceSeconds(48);

        server.Write("late");
        Assert.Equal("late"u8, client.ReadAll());
        server.Close();
        world.Network.Run();
        Assert.True(client.InputEnded);
        AssertEnded(world, termination);
    }

    [Theory]
    [InlineData(true, "cD")]
    [InlineData(false, "sD")]
    public async Task A_frozen_server_ends_although_the_client_sends_again(bool hasServerSpoken, string termination)
    {
        await using var world = Start(LongerServerTimeout);
        var (client, server) = Connect(world, hasServerSpoken);
        world.AdvanceSeconds(59);
        client.Write("too late");
        Assert.Empty(server.ReadAll());
        Assert.False(client.InputEnded);

        world.AdvanceSeconds(2);
        Assert.True(client.InputEnded);
        AssertEnded(world, termination);
    }

    [Theory]
    [InlineData("timeout client = 10s", "cD")]
    [InlineData("timeout client = 10s\ntimeout server = 10s", "cD")]
    [InlineData("timeout client = 60s\ntimeout server = 10s", "sD")]
    [InlineData("timeout server = 10s", "sD")]
    [InlineData("timeout client = 5s\ntimeout server = 60s\ntimeout tunnel = 10s", "cD")]
    public async Task Any_other_timeout_closes_both_sides(string timeouts, string termination)
    {
        await using var world = Start(timeouts);
        var (client, server) = Connect(world);
        world.AdvanceSeconds(9);
        Assert.Equal((false, false), (client.InputEnded, server.InputEnded));
        world.AdvanceSeconds(2);
        Assert.Equal((true, true), (client.InputEnded, server.InputEnded));
        AssertEnded(world, termination);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(20)]
    public async Task The_client_timeout_ends_a_client_that_does_not_read(int querySeconds)
    {
        await using var world = Start(LongerServerTimeout);
        var (client, server) = Connect(world);
        client.Pause();
        world.AdvanceSeconds(querySeconds);
        server.Write(new byte[4_000_000]);
        world.AdvanceSeconds(11);
        AssertEnded(world, "cD");
    }

    [Fact]
    public async Task A_client_is_not_idle_while_its_server_does_not_read()
    {
        await using var world = Start(LongerServerTimeout);
        var (client, server) = Connect(world);
        server.Pause();
        client.Write(new byte[4_000_000]);
        world.AdvanceSeconds(59);

        server.Resume();
        Assert.Equal((4_000_000, false), (server.ReadAll().Length, server.InputEnded));
        world.AssertClean();
    }

    [Fact]
    public async Task A_client_that_has_finished_sending_waits_for_the_server_timeout()
    {
        await using var world = Start(LongerServerTimeout);
        var (client, _) = Connect(world);
        client.Shutdown();
        world.AdvanceSeconds(59);
        Assert.False(client.InputEnded);
        world.AdvanceSeconds(2);
        AssertEnded(world, "sD");
    }

    private static TcpProxyWorld Start(string timeouts)
    {
        var world = TcpProxyWorld.Start($"server a = 10.0.1.1:6432\n{timeouts}", servers: "");
        world.StartServer("a", script: _ => { });
        return world;
    }

    private static (MemoryPeer Client, MemoryPeer Server) Connect(TcpProxyWorld world, bool hasServerSpoken = true)
    {
        var client = world.Connect();
        client.Write("request");
        world.Network.Run();
        var server = world.Servers["a"].Single();
        Assert.Equal("request"u8, server.ReadAll());
        if (hasServerSpoken)
        {
            server.Write("response");
            Assert.Equal("response"u8, client.ReadAll());
        }

        return (client, server);
    }

    private static void AssertEnded(TcpProxyWorld world, string termination)
    {
        Assert.Contains($" {termination} ", world.SessionLogLines.Single(), StringComparison.Ordinal);
        world.AssertClean();
    }
}
