using System.Net;
using Dcp.Server.Config;
using Dcp.Server.PoolSizing;
using Dcp.Server.Targets;
using Dcp.Simulation;
using Dcp.Wire.Authentication;

namespace Dcp.Tests.PoolSizing;

public sealed class StatusVarsRequestTests
{
    private static readonly IPEndPoint s_node = new(IPAddress.Parse("10.0.0.1"), 8080);

    [Fact]
    public async Task A_page_is_read_when_its_first_line_arrives_in_pieces()
    {
        await using MemoryTransport network = new();
        MemoryPeer? server = null;
        MemoryPeer.Listen(network, s_node, peer => server = peer);
        CheckRequest request = new(
            network.Reactors[0],
            s_node,
            new RoundTrip(),
            new Target("10.0.0.1", 8080),
            new CheckConfig { Method = new CheckMethod(CheckKind.Http) },
            new DatabaseLogin(ServerCredentials.None("dcp"), "dcp")
        );
        Task<(StatusVarsReader? Page, CheckResult? Failure)>? pendingRequest = null;
        MemoryTransport.RunInContext(network.Reactors[0], () => pendingRequest = StatusVarsRequest.RunAsync(request));
        network.Run();

        server!.Write("HTTP");
        network.Run();
        server.Write("/1.1 200 OK\r\n\r\nsys_runnable_goroutines_per_cpu 2\n");
        server.Shutdown();
        network.Run();

        var (page, failure) = await pendingRequest!;
        Assert.Equal((2.0, null), (page?.RunnablePerCpu, failure));
    }
}
