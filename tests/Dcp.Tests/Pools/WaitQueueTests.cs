using Dcp.Net;
using Dcp.Server.Pools;
using Dcp.Simulation;

namespace Dcp.Tests.Pools;

public sealed class WaitQueueTests
{
    [Fact]
    public async Task A_requeued_dedicated_waiter_does_not_count_for_shared_servers()
    {
        await using MemoryTransport network = new();
        WaitQueue line = new(1);
        Waiter dedicated = new(new Signal(network.Reactors[0])) { Kind = ServerKind.Dedicated };
        line.Add(dedicated);
        Assert.True(line.Remove(dedicated));

        line.Requeue(dedicated);
        Assert.Equal((0, 1, false), (line.Count, line.DedicatedCount, line.HasOnlyShared));
        Assert.Null(line.First(ServerKind.Shared));

        Assert.True(line.Remove(dedicated));
        Assert.Equal((0, 0, true), (line.Count, line.DedicatedCount, line.HasOnlyShared));
    }
}
