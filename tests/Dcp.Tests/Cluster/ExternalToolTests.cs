using Dcp.Cluster;
using Dcp.Cluster.Processes;
using Dcp.Tests.Hosting;

namespace Dcp.Tests.Cluster;

[Collection<StartsProcesses>]
public sealed class ExternalToolTests
{
    [Fact]
    public async Task A_timeout_is_not_a_negative_result()
    {
        Assert.True(await ExternalTool.SucceedsAsync(["true"]));
        Assert.False(await ExternalTool.SucceedsAsync(["false"]));
        await Assert.ThrowsAsync<ClusterException>(() =>
            ExternalTool.SucceedsAsync(["sleep", "600"], TimeSpan.FromMilliseconds(1))
        );
    }

    [Fact]
    public async Task A_step_that_must_not_be_missing_is_repeated()
    {
        var attempts = 0;
        await Polling.RetryAsync(() => ++attempts < 2 ? throw new ClusterException("busy") : Task.CompletedTask);

        Assert.Equal(2, attempts);
    }
}
