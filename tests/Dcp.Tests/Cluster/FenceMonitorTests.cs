using Dcp.Server.Cluster;
using Dcp.Server.Cluster.Protocol;
using Dcp.Server.Cluster.SharedLimits;
using Dcp.Server.Telemetry;
using Dcp.Simulation;
using Dcp.Tests.Simulation;

namespace Dcp.Tests.Cluster;

public sealed class FenceMonitorTests
{
    [Fact]
    public async Task A_failed_query_is_retried()
    {
        await using MemoryTransport network = new();
        Queue<GroupMessage> sent = [];
        BudgetLedger book = new(nodes: 2, sent.Enqueue);
        book.OnConnected(1);
        book.SetQuorate(true);
        book.OnMembershipChanged([new GroupMember(1, 100)]);
        while (sent.TryDequeue(out var message))
            book.Receive(1, message);
        Assert.Equal([2], book.InDoubt);
        var queryCount = 0;
        FenceMonitor watch = new(
            book,
            new SameThread(),
            new NodeTable(["ha1", "ha2"]),
            _ =>
                queryCount++ == 0
                    ? throw new IOException("too many open files")
                    : Task.FromResult<IReadOnlyCollection<string>>(["ha2"]),
            network.Clock,
            new PoolerLog(new LogLines(), () => new LogSwitches(true, true, true))
        );

        watch.OnTick();
        network.Advance(TimeSpan.FromSeconds(2));
        watch.OnTick();

        Assert.Equal(2, queryCount);
        Assert.Equal(2, Assert.IsType<NodeOff>(Assert.Single(sent)).Node);
    }

    private sealed class SameThread : IGroupLink
    {
        public void Post(Action action) => action();

        public void Send(byte[] message) { }
    }
}
