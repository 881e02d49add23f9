using Dcp.Cluster.Config;
using Dcp.Cluster.Corosync;
using Dcp.Cluster.Pacemaker;
using Dcp.Lab;
using Dcp.Server.Config;

namespace Dcp.Tests.Cluster;

public sealed class LabConfigTests
{
    [Theory]
    [InlineData(2, 1, false, false)]
    [InlineData(3, 4, true, true)]
    [InlineData(2, 2, true, true, true)]
    public void The_lab_s_file_describes_its_whole_cluster(
        int nodes,
        int vips,
        bool ipv6,
        bool hasStandby,
        bool isProduction = false
    )
    {
        LabInfo info = new(nodes, TokenMs: 1000, vips, ipv6, hasStandby, IsProduction: isProduction);
        var (config, problems) = ConfigLoader.LoadText(LabPlan.CreatePoolerConfig("lab", info), "dcp.ini");
        Assert.True(config is not null, string.Join('\n', problems));
        var (cluster, clusterProblems) = ClusterConfigReader.Read(config);

        Assert.Empty(clusterProblems);
        Assert.Equal(LabPlan.GetVips(info), cluster!.Vips.Select(vip => vip.Address));
        Assert.Equal(LabPlan.NodeNames(nodes), cluster.FenceDevices.Select(device => device.Node));
        var corosyncConf = CorosyncConf.Write(
            "lab",
            LabPlan.CreateNodes(info),
            CorosyncTiming.For(nodes, info.TokenMs)
        );
        Assert.Empty(ClusterDrift.Find(cluster, Cib.CreateDocument(LabPlan.CreateClusterModel(info)), corosyncConf));
    }
}
