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
        WaitQueue queue = new(1);
        Waiter dedicated = new(new Signal(network.Reactors[0])) { Kind = ServerKind.Dedicated };
        queue.Add(dedicated);
        Assert.True(queue.Remove(dedicated));

        queue.Requeue(dedicated);
        Assert.Equal((0, 1, false), (queue.SharedCount, queue.Count(ServerKind.Dedicated), queue.HasOnlyShared));
        Assert.Null(queue.First(ServerKind.Shared));

        Assert.True(queue.Remove(dedicated));
        Assert.Equal((0, 0, true), (queue.SharedCount, queue.Count(ServerKind.Dedicated), queue.HasOnlyShared));
    }
}
