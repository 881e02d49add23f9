using Dcp.Workload.Database;

namespace Dcp.Tests.Demo;

public sealed class CockroachReplicasTests
{
    [Theory]
    [InlineData(new[] { "replicas{store=\"1\"} 60", "replicas{store=\"2\"} 60", "replicas{store=\"3\"} 60" }, true)]
    [InlineData(new[] { "replicas 60", "replicas 31", "replicas 0" }, false)]
    [InlineData(new[] { "replicas 0", "replicas 0", "replicas 0" }, false)]
    [InlineData(new[] { "replicas 60", "ranges 60", "replicas 60" }, null)]
    public void Replicas_are_balanced_when_all_nodes_have_the_same_nonzero_count(
        string[] metricsPages,
        bool? expected
    ) => Assert.Equal(expected, CockroachReplicas.AreReplicasBalanced(metricsPages));
}
