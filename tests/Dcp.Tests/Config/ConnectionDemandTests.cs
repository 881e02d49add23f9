using Dcp.Server.Config;
using Dcp.Server.Hosting;

namespace Dcp.Tests.Config;

/// <summary>The worst case on a server with 7 roles and 3 databases.</summary>
public sealed class ConnectionDemandTests
{
    [Theory]
    [InlineData("a = host=x user=u pool_size=5 reserve_pool_size=2\nb = host=x user=u", "", 27, 128)]
    [InlineData("a = host=x user=u pool_size=50 max_db_connections=30\nb = host=x user=u pool_size=1", "", 31, 128)]
    [InlineData("a = host=x user=u pool_size=0\nb = host=x user=u", "", double.PositiveInfinity, 128)]
    [InlineData("a = host=x user=u pool_size=0 max_db_connections=9\nb = host=x user=u", "", 29, 128)]
    [InlineData("a = host=x user=u\nb = host=x user=u", "max_user_connections = 25", 25, 128)]
    [InlineData("a = host=x user=u\nb = host=x user=u", "max_host_connections = 30", 30, 128)]
    [InlineData("a = host=x", "auth_user = auth\nmax_abandoned_connections = 1", 140, 7)]
    [InlineData("a = host=x", "auth_user = auth\nmax_user_connections = 2", 14, 448)]
    [InlineData("* = host=x user=u max_db_connections=10", "max_abandoned_connections = 0", 30, 0)]
    [InlineData("a = host=x user=u pool_size=5", "defaults = pgbouncer", 5, 0)]
    public void All_pools_are_added_up_within_their_limits(
        string entries,
        string settings,
        double pooled,
        int abandoned
    )
    {
        var demand = Calculate(ConfigText.Load($"[databases]\n{entries}\n[pgbouncer]\n{settings}\n").Config!);

        Assert.Equal((pooled, abandoned), (demand.Pooled, demand.Abandoned));
    }

    [Theory]
    [InlineData(LimitScope.Node, 60)]
    [InlineData(LimitScope.Cluster, 20)]
    public void Each_node_of_a_cluster_counts_unless_they_share_the_limits(LimitScope scope, int pooled)
    {
        var config = ConfigText.Load("[databases]\na = host=x user=u\n[pgbouncer]\nauth_type = any\n").Config!;

        var demand = Calculate(
            config with
            {
                ClusterNodes = ["a", "b", "c"],
                Pooler = config.Pooler with { LimitScope = scope },
            }
        );

        Assert.Equal((pooled, 3 * 64), (demand.Pooled, demand.Abandoned));
    }

    [Theory]
    [InlineData("", false, 60)]
    [InlineData("max_user_connections = 5", false, 15)]
    [InlineData("max_host_connections = 12", false, 36)]
    [InlineData("max_host_connections = 12", true, 12)]
    [InlineData("max_host_connections = 2", true, 3)]
    [InlineData("max_host_connections = 90", true, 60)]
    public void Each_peer_counts_unless_they_divide_the_limit(string settings, bool dividesLimit, int pooled)
    {
        var config = ConfigText.Load($"[databases]\na = host=x user=u\n[pgbouncer]\n{settings}\n").Config!;

        var demand = Calculate(
            config with
            {
                Pooler = config.Pooler with { PeerDivideLimit = dividesLimit },
            },
            peerCount: 3
        );

        Assert.Equal((pooled, 3 * 64), (demand.Pooled, demand.Abandoned));
    }

    private static ConnectionDemand Calculate(DcpConfig config, int peerCount = 1) =>
        ConnectionDemand.Calculate(
            config,
            new ListedUsers(config),
            Assert.Single(HostGroup.CreateAll(config)),
            roleCount: 7,
            databaseCount: 3,
            peerCount
        );
}
