using System.Xml.Linq;
using Dcp.Cluster.Config;
using Dcp.Cluster.Pacemaker;
using Dcp.Cluster.Provisioning;
using Dcp.Server.Config;

namespace Dcp.Tests.Cluster;

/// <summary>The comparison of [cluster] with the running cluster, and the nodes that have not joined it.</summary>
public sealed class ClusterDriftTests
{
    private const string Section = """
        [cluster]
        name = shop
        node ha1 = 10.0.0.1
        node ha2 = 10.0.0.2
        vip = 10.0.0.250/24
        fence ha1 = fence_x password=right
        fence ha2 = fence_x password=other

        """;

    private const string ThirdNode = "node ha3 = 10.0.0.3\nfence ha3 = fence_x\n";

    private static readonly ClusterBundle s_running = ClusterBundle.Create(Read(Section), "", null);

    [Theory]
    [InlineData("shop", "shop", "")]
    [InlineData("right", "wrong", "fence-ha1")]
    [InlineData("fence_x password=other", "fence_y password=other", "fence-ha2")]
    [InlineData("other", "other pcmk_delay_base=2s", "fence-ha1, fence-ha2")]
    [InlineData("250/24", "251/24", "vip1")]
    [InlineData("250/24", "250/24\nvip = 10.0.0.251/24", "vip2")]
    [InlineData("10.0.0.250/24", "none", "vip1")]
    [InlineData("shop", "shop\ntoken = 9s", "token")]
    [InlineData("shop", "shop\nqnetd = 10.0.0.9", "fence-ha1, qnetd")]
    [InlineData("other\n", $"other\n{ThirdNode}", "fence-ha1, fence-ha3, node addresses, node ha3")]
    public void An_edit_that_does_not_run_is_named(string before, string after, string expected)
    {
        var wanted = Read(Section.Replace(before, after, StringComparison.Ordinal));

        Assert.Equal(
            expected,
            string.Join(", ", ClusterDrift.Find(wanted, XElement.Parse(s_running.Cib), s_running.CorosyncConf))
        );
    }

    [Fact]
    public void Values_that_another_version_of_dcp_writes_are_no_difference()
    {
        var cib = XElement.Parse(s_running.Cib.Replace("60s", "61s", StringComparison.Ordinal));
        cib.Descendants("constraints").Elements().Remove();

        Assert.Empty(ClusterDrift.Find(Read(Section), cib, s_running.CorosyncConf));
    }

    [Fact]
    public void Startup_fencing_is_off_only_while_a_wanted_node_has_never_joined()
    {
        var configuration = XElement.Parse(s_running.Cib).Element("configuration")!;
        configuration
            .Element("nodes")!
            .Add(XElement.Parse("<node uname='ha1'/>"), XElement.Parse("<node uname='ha2'/>"));
        Assert.False(NewNodes.Update(configuration, ["ha1", "ha2"]));

        Assert.True(NewNodes.Update(configuration, ["ha1", "ha2", "ha3"]));
        Assert.Equal(["ha3"], NewNodes.Read(configuration));
        Assert.Contains("startup-fencing", $"{configuration}", StringComparison.Ordinal);

        // A new coordinator lists every node of Corosync's configuration.
        configuration.Element("nodes")!.Add(XElement.Parse("<node uname='ha3'/>"));
        Assert.False(NewNodes.Update(configuration, ["ha1", "ha2", "ha3"]));

        Assert.True(NewNodes.Update(configuration, ["ha1", "ha2"]));
        Assert.DoesNotContain("startup-fencing", $"{configuration}", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", "1s")]
    [InlineData(ThirdNode, "30s")]
    [InlineData("qnetd = 10.0.0.9", "30s")]
    public void Nodes_get_time_to_boot_if_the_others_can_have_quorum_without_them(string lines, string expected) =>
        Assert.Equal(expected, Read(Section + lines).ToModel("").CoordinatorWait);

    [Theory]
    [InlineData("", "ha1 pcmk_delay_base=5s")]
    [InlineData("\nhosts = cloud", "ha1 pcmk_delay_base=30s")]
    [InlineData(" pcmk_delay_base=9s", "ha2 pcmk_delay_base=9s")]
    [InlineData(" pcmk_delay_max=9s", "ha2 pcmk_delay_max=9s")]
    [InlineData(" delay=9", "ha2 delay=9")]
    [InlineData("\nqnetd = 10.0.0.9", "")]
    [InlineData($"\n{ThirdNode}", "")]
    public void Exactly_one_device_has_a_delay_if_the_nodes_could_fence_each_other(string ending, string expected) =>
        Assert.Equal(
            expected,
            string.Join(
                ", ",
                from device in Read(Section.TrimEnd() + ending).FenceDevices
                from pair in device.Parameters
                where pair.Key != "password"
                select $"{device.Node} {pair.Key}={pair.Value}"
            )
        );

    [Fact]
    public void A_cluster_without_the_delay_is_reported_until_a_push_adds_it()
    {
        var (cluster, cib) = (Read(Section), XElement.Parse(s_running.Cib));
        cib.Descendants("nvpair").Where(pair => (string?)pair.Attribute("name") == "pcmk_delay_base").Remove();
        Assert.Equal(["fence-ha1"], ClusterDrift.Find(cluster, cib, s_running.CorosyncConf));

        var changes = CibUpdater.Reconcile(
            cib.Element("configuration")!,
            XElement.Parse(s_running.Cib).Element("configuration")!
        );

        Assert.Equal(["changed fence-ha1"], changes);
        Assert.Empty(ClusterDrift.Find(cluster, cib, s_running.CorosyncConf));
    }

    private static ClusterConfig Read(string section) =>
        ClusterConfigReader
            .Read(ConfigLoader.LoadText($"[pgbouncer]\nauth_type = any\n{section}", "dcp.ini").Config!)
            .Config!;
}
