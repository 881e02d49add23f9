using Dcp.Net;
using Dcp.Server.Pools;
using Dcp.Simulation;

namespace Dcp.Tests.Pools;

public sealed class WaitingLineTests
{
    [Fact]
    public async Task A_client_that_wants_its_own_server_is_put_back_without_counting_for_shared_ones()
    {
        await using MemoryTransport network = new();
        WaitingLine line = new(1);
        Waiter own = new(new Signal(network.Reactors[0])) { Kind = ServerKind.Own };
        line.Add(own);
        Assert.True(line.Remove(own));

        line.PutBack(own);
        Assert.Equal((0, 1, false), (line.Count, line.CountOwn, line.IsPlain));
        Assert.Null(line.First(ServerKind.Shared));

        Assert.True(line.Remove(own));
        Assert.Equal((0, 0, true), (line.Count, line.CountOwn, line.IsPlain));
    }
}
