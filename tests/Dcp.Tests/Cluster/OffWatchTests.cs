using Dcp.Server.Cluster;
using Dcp.Server.Cluster.Budgets;
using Dcp.Server.Cluster.Protocol;
using Dcp.Server.Metrics;
using Dcp.Simulation;
using Dcp.Tests.Simulation;

namespace Dcp.Tests.Cluster;

public sealed class OffWatchTests
{
    [Fact]
    public async Task A_question_that_has_failed_is_asked_again()
    {
        await using MemoryTransport network = new();
        Queue<GroupMessage> sent = [];
        BudgetBook book = new(nodes: 2, sent.Enqueue);
        book.Connected(1);
        book.SetQuorate(true);
        book.Configure([new GroupMember(1, 100)]);
        while (sent.TryDequeue(out var message))
            book.Receive(1, message);
        Assert.Equal([2], book.InDoubt);
        var asked = 0;
        OffWatch watch = new(
            book,
            new SameThread(),
            new NodeTable(["ha1", "ha2"]),
            _ =>
                asked++ == 0
                    ? throw new IOException("too many open files")
                    : Task.FromResult<IReadOnlyCollection<string>>(["ha2"]),
            network.Clock,
            new PoolerLog(new LogLines(), () => new LogSwitches(true, true, true))
        );

        watch.Tick();
        network.Advance(TimeSpan.FromSeconds(2));
        watch.Tick();

        Assert.Equal(2, asked);
        Assert.Equal(2, Assert.IsType<NodeOff>(Assert.Single(sent)).Node);
    }

    private sealed class SameThread : IGroupLink
    {
        public void Post(Action action) => action();

        public void Send(byte[] message) { }
    }
}
