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
        LineRpcClient dialogue = new(
            TextWriter.Null,
            new Lines(lines),
            TimeSpan.FromSeconds(30),
            new AutoAdvancingTime()
        );

        var late = await Assert.ThrowsAsync<ClusterException>(() => dialogue.RequestAsync("one"));
        lines[0].SetResult("1");
        lines[1].SetResult("2");
        var response = await dialogue.RequestAsync("two");
        lines[2].SetResult(null);
        var ended = await Assert.ThrowsAsync<ClusterException>(() => dialogue.RequestAsync("three"));

        Assert.Equal("2", response);
        Assert.Equal(
            ["the drill's client process is not responding", "the drill's client process exited"],
            [late.Message, ended.Message]
        );
    }

    private sealed class Lines(TaskCompletionSource<string?>[] lines) : TextReader
    {
        private int _read;

        public override ValueTask<string?> ReadLineAsync(CancellationToken cancellationToken) =>
            new(lines[_read++].Task);
    }
}
