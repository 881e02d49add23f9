using Dcp.Cluster;
using Dcp.Lab.Drill;
using Dcp.Tests.Workload;

namespace Dcp.Tests.Cluster;

public sealed class LineDialogueTests
{
    [Fact]
    public async Task An_answer_that_comes_too_late_is_not_taken_for_the_next()
    {
        TaskCompletionSource<string?>[] lines = [new(), new(), new()];
        LineDialogue dialogue = new(TextWriter.Null, new Lines(lines), TimeSpan.FromSeconds(30), new ImpatientTime());

        var late = await Assert.ThrowsAsync<ClusterException>(() => dialogue.AskAsync("one"));
        lines[0].SetResult("1");
        lines[1].SetResult("2");
        var answer = await dialogue.AskAsync("two");
        lines[2].SetResult(null);
        var ended = await Assert.ThrowsAsync<ClusterException>(() => dialogue.AskAsync("three"));

        Assert.Equal("2", answer);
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
