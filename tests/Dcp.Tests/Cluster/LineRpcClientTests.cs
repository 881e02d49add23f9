using Dcp.Cluster;
using Dcp.Lab.Drill;
using Dcp.Tests.Workload;

namespace Dcp.Tests.Cluster;

public sealed class LineRpcClientTests
{
    [Fact]
    public async Task A_response_that_comes_too_late_is_not_taken_for_the_next()
    {
        TaskCompletionSource<string?>[] lines = [new(), new(), new()];
        LineRpcClient client = new(
            TextWriter.Null,
            new ScriptedReader(lines),
            TimeSpan.FromSeconds(30),
            new AutoAdvancingTime()
        );

        var timeoutError = await Assert.ThrowsAsync<ClusterException>(() => client.RequestAsync("one"));
        lines[0].SetResult("1");
        lines[1].SetResult("2");
        var response = await client.RequestAsync("two");
        lines[2].SetResult(null);
        var exitError = await Assert.ThrowsAsync<ClusterException>(() => client.RequestAsync("three"));

        Assert.Equal("2", response);
        Assert.Equal(
            ["the drill's client process is not responding", "the drill's client process exited"],
            [timeoutError.Message, exitError.Message]
        );
    }

    private sealed class ScriptedReader(TaskCompletionSource<string?>[] lines) : TextReader
    {
        private int _nextIndex;

        public override ValueTask<string?> ReadLineAsync(CancellationToken cancellationToken) =>
            new(lines[_nextIndex++].Task);
    }
}
