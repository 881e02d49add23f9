namespace Dcp.Tests.Frontends;

/// <summary>The end of a direction neither overtakes its data, nor makes a request run twice.</summary>
public sealed class EndOfStreamTests
{
    private const string TwoServers = "server a = 10.0.1.1:6432\nserver b = 10.0.1.2:6432\n";

    /// <summary>For some of the lengths, both directions end while dcp still holds data for the slow side.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_slow_reader_gets_everything_before_the_end(bool isClientSlow)
    {
        await using var world = TcpProxyWorld.Start(TwoServers, servers: "a");
        for (var length = 50_000; length <= 400_000; length += 25_000)
        {
            var client = world.Connect();
            client.Write("x");
            client.ReadAll();
            var server = world.Servers["a"][^1];
            server.ActivityHandler = null;
            var (writer, reader) = isClientSlow ? (server, client) : (client, server);

            reader.Shutdown();
            reader.Pause();
            writer.Write(new byte[length]);
            writer.Shutdown();
            world.Network.Run();
            reader.Resume();

            Assert.Equal((length, true), (reader.ReadAll().Length, reader.InputEnded));
        }

        world.AssertClean();
    }

    [Fact]
    public async Task Bytes_that_are_no_login_reach_only_one_server()
    {
        await using var world = TcpProxyWorld.Start(TwoServers, servers: "b");
        world.StartServer("a", EndAfterInput);
        var client = world.Connect();

        client.Write("a request of another protocol");
        world.Network.Run();

        Assert.True(client.InputEnded);
        Assert.Empty(world.Servers["b"]);
        world.AssertClean();

        static void EndAfterInput(MemoryPeer server)
        {
            if (server.Available > 0)
                server.Shutdown();
        }
    }
}
