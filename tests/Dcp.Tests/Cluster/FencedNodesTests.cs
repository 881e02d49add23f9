using Dcp.Cluster.Pacemaker;

namespace Dcp.Tests.Cluster;

public sealed class FencedNodesTests
{
    [Theory]
    [InlineData(true, true, true, new string[0])]
    [InlineData(true, true, false, new[] { "ha1" })]
    [InlineData(false, true, false, new string[0])]
    [InlineData(true, false, false, new string[0])]
    public void A_lost_host_is_off_when_fencing_has_succeeded(
        bool isFencingEnabled,
        bool hasQuorum,
        bool isUnclean,
        string[] fencedNodes
    ) =>
        Assert.Equal(
            fencedNodes,
            FencedNodes.From(
                new ClusterView
                {
                    IsFencingEnabled = isFencingEnabled,
                    HasQuorum = hasQuorum,
                    Nodes = [new NodeView("ha1", false, isUnclean, null), new NodeView("ha2", true, false, null)],
                    Resources = [],
                }
            )
        );

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void A_host_that_left_in_maintenance_mode_may_still_serve(bool isCluster, bool isNode) =>
        Assert.Empty(
            FencedNodes.From(
                new ClusterView
                {
                    IsFencingEnabled = true,
                    HasQuorum = true,
                    IsInMaintenance = isCluster,
                    Nodes = [new NodeView("ha1", false, false, null) { IsInMaintenance = isNode }],
                    Resources = [],
                }
            )
        );
}
