using Dcp.Server.Cluster;
using Dcp.Server.Cluster.Corosync;

namespace Dcp.Tests.Cluster;

public sealed class CorosyncLinkTests
{
    [Fact]
    public async Task An_error_in_one_request_ends_neither_the_process_nor_other_requests()
    {
        Handler handler = new();
        await using CorosyncLink link = new("dcp-test", handler, TimeProvider.System);
        link.Post(() => throw new InvalidOperationException("one"));
        var succeedingCall = ((IGroupLink)link).InvokeAsync(() => 7);
        var failingCall = ((IGroupLink)link).InvokeAsync<int>(() => throw new InvalidOperationException("two"));
        link.Start();

        Assert.Equal(7, await succeedingCall);
        await Assert.ThrowsAsync<InvalidOperationException>(() => failingCall);
        Assert.Equal(["one"], handler.Failures);
    }

    private sealed class Handler : IGroupHandler
    {
        internal List<string> Failures { get; } = [];

        public void OnConnected(int nodeId) { }

        public void Receive(GroupEvent groupEvent) { }

        public void OnDisconnected(string reason) { }

        public void OnError(Exception exception) => Failures.Add(exception.Message);

        public void OnTick() { }
    }
}
