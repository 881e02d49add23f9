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
        Queue<GroupMessage> sentMessages = [];
        BudgetLedger ledger = new(nodeCount: 2, sentMessages.Enqueue);
        ledger.OnConnected(1);
        ledger.SetQuorate(true);
        ledger.OnMembershipChanged([new GroupMember(1, 100)]);
        while (sentMessages.TryDequeue(out var message))
            ledger.Receive(1, message);
        Assert.Equal([2], ledger.NodesInDoubt);
        var queryCount = 0;
        FenceMonitor monitor = new(
            ledger,
            new InlineGroupLink(),
            new NodeTable(["ha1", "ha2"]),
            _ =>
                queryCount++ == 0
                    ? throw new IOException("too many open files")
                    : Task.FromResult<IReadOnlyCollection<string>>(["ha2"]),
            network.Clock,
            new PoolerLog(new LogLines(), () => new LogSwitches(true, true, true))
        );

        monitor.OnTick();
        network.Advance(TimeSpan.FromSeconds(2));
        monitor.OnTick();

        Assert.Equal(2, queryCount);
        Assert.Equal(2, Assert.IsType<NodeOff>(Assert.Single(sentMessages)).NodeId);
    }

    private sealed class InlineGroupLink : IGroupLink
    {
        public void Post(Action action) => action();

        public void Send(byte[] message) { }
    }
}
