using Dcp.Cluster;
using Dcp.Cluster.Provisioning;

namespace Dcp.Tests.Cluster;

public sealed class ClusterLeaveTests : IDisposable
{
    private const string DcpClusterConfig = """
        [databases]
        app = host=10.0.0.9
        [pgbouncer]
        listen_addr = *
        [cluster]
        name = shop
        node ha1 = 10.0.0.1
        node ha2 = 10.0.0.2
        vip = none
        fence = none
        """;

    private readonly string _directory = Directory.CreateTempSubdirectory("dcp-membership-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData("shop", DcpClusterConfig, "", true)]
    [InlineData("theirs", DcpClusterConfig, "", false)]
    [InlineData("debian", "[databases]\n", "", false)]
    [InlineData("theirs", null, "", false)]
    [InlineData("theirs", null, "<primitive class=\"ocf\" provider=\"heartbeat\" type=\"IPaddr2\"/>", false)]
    [InlineData("shop", "[databases]\n", "<primitive class=\"ocf\" provider=\"dcp\" type=\"pooler\"/>", true)]
    [InlineData(null, null, "", true)]
    public void Leave_only_works_on_a_cluster_that_dcp_created(
        string? clusterName,
        string? poolerConfig,
        string resources,
        bool isDcpCluster
    )
    {
        var corosyncFile = Path.Combine(_directory, "corosync.conf");
        var poolerFile = Path.Combine(_directory, "dcp.ini");
        var cibFile = Path.Combine(_directory, "cib.xml");
        File.WriteAllText(cibFile, $"<cib>{resources}</cib>");
        if (clusterName is not null)
            File.WriteAllText(corosyncFile, $"totem {{\n    cluster_name: {clusterName}\n}}\n");
        if (poolerConfig is not null)
            File.WriteAllText(poolerFile, poolerConfig);

        var rejection = Record.Exception(() => ClusterOwnership.RequireDcpCluster(corosyncFile, poolerFile, cibFile));

        if (isDcpCluster)
            Assert.Null(rejection);
        else
            Assert.IsType<ClusterInputException>(rejection);
    }
}
