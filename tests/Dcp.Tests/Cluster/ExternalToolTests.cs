using Dcp.Cluster;
using Dcp.Cluster.Processes;
using Dcp.Tests.Hosting;

namespace Dcp.Tests.Cluster;

[Collection<StartsProcesses>]
public sealed class ExternalToolTests
{
    [Fact]
    public async Task A_timeout_throws_instead_of_returning_false()
    {
        Assert.True(await ExternalTool.SucceedsAsync(["true"]));
        Assert.False(await ExternalTool.SucceedsAsync(["false"]));
        await Assert.ThrowsAsync<ClusterException>(() =>
            ExternalTool.SucceedsAsync(["sleep", "600"], TimeSpan.FromMilliseconds(1))
        );
    }

    [Fact]
    public async Task A_failed_step_is_retried()
    {
        var attempts = 0;
        await Polling.RetryAsync(() => ++attempts < 2 ? throw new ClusterException("busy") : Task.CompletedTask);

        Assert.Equal(2, attempts);
    }
}
