using Dcp.Cluster;
using Dcp.Cluster.Pacemaker;
using Dcp.Cluster.Provisioning;
using Dcp.Server.Admin;

namespace Dcp.Tests.Cluster;

public sealed class ClusterViewTests
{
    private const string SampleXml = """
        <pacemaker-result api-version="2.25" request="crm_mon">
          <summary>
            <current_dc present="true" name="ha2" id="2" with_quorum="true"/>
            <cluster_options stonith-enabled="true" maintenance-mode="false"/>
          </summary>
          <nodes>
            <node name="ha1" id="1" online="false" unclean="true"/>
            <node name="ha2" id="2" online="true" unclean="false"/>
          </nodes>
          <resources>
            <clone id="pooler-clone">
              <resource id="pooler" active="true" failed="false"><node name="ha2" id="2"/></resource>
            </clone>
            <resource id="vip1" active="true" failed="false" pending="Monitoring"><node name="ha2" id="2"/></resource>
            <resource id="vip2" active="true" failed="false" pending="Starting"><node name="ha2" id="2"/></resource>
            <resource id="vip3" role="Starting" active="true" failed="false"><node name="ha2" id="2"/></resource>
            <resource id="vip4" role="Started" active="true" failed="false" pending="Monitoring"><node name="ha2" id="2"/></resource>
          </resources>
          <node_attributes>
            <node name="ha2"><attribute name="dcp-database" value="1"/></node>
          </node_attributes>
        </pacemaker-result>
        """;

    [Theory]
    [InlineData("stonith-enabled=\"true\"", true)]
    [InlineData("fencing-enabled=\"true\"", true)]
    [InlineData("fencing-enabled=\"false\" stonith-enabled=\"false\"", false)]
    public void The_fencing_option_is_read_under_its_old_and_new_name(string option, bool isFencing) =>
        Assert.Equal(
            isFencing,
            ClusterView
                .Parse(SampleXml.Replace("stonith-enabled=\"true\"", option, StringComparison.Ordinal))
                .IsFencingEnabled
        );

    [Fact]
    public void A_view_has_nodes_resources_and_attributes()
    {
        var view = ClusterView.Parse(SampleXml);

        Assert.True(view is { HasQuorum: true, Coordinator: "ha2", IsFencingEnabled: true, IsInMaintenance: false });
        Assert.Equal([new NodeView("ha1", false, true, null), new NodeView("ha2", true, false, "1")], view.Nodes);
        Assert.Equal("ha2", view.FindHost("pooler"));
        Assert.Equal("ha2", view.FindHost("vip1"));
        Assert.Null(view.FindHost("vip2"));
        Assert.Null(view.FindHost("vip3"));
        Assert.Equal("ha2", view.FindHost("vip4"));
    }

    [Theory]
    [InlineData("ha2", "", "", null)]
    [InlineData("ha1", "", "", "ha1 is not online")]
    [InlineData("ha3", "", "", "unknown node 'ha3'; available: ha1, ha2")]
    [InlineData("ha2", "maintenance-mode=\"false\"", "maintenance-mode=\"true\"", "the cluster is in maintenance mode")]
    [InlineData("ha2", "id=\"2\" online", "id=\"2\" standby=\"true\" online", "ha2 is in standby")]
    [InlineData("ha2", "id=\"pooler\"", "id=\"other\"", "dcp is not running on ha2")]
    public void A_VIP_move_is_blocked_if_the_target_cannot_hold_it(
        string targetNode,
        string oldText,
        string newText,
        string? reason
    )
    {
        var sample = oldText.Length == 0 ? SampleXml : SampleXml.Replace(oldText, newText, StringComparison.Ordinal);
        var actualReason = ClusterControl.GetMoveBlocker(targetNode, ClusterView.Parse(sample));

        if (reason is null)
            Assert.Null(actualReason);
        else
            Assert.StartsWith(reason, actualReason, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("1", "5432", "ha3")]
    [InlineData("0", "5432", "ha2")]
    [InlineData("1", "0", "ha2")]
    public void A_VIP_moves_to_the_healthy_host_with_the_fewest_VIPs(
        string databaseAttribute,
        string port,
        string expectedHost
    )
    {
        ClusterView view = new()
        {
            HasQuorum = true,
            Nodes =
            [
                new("ha1", true, false, "1"),
                new("ha2", true, false, "1"),
                new("ha3", true, false, databaseAttribute) { PortAttribute = port },
            ],
            Resources =
            [
                RunningOn("pooler", "ha1"),
                RunningOn("pooler", "ha2"),
                RunningOn("pooler", "ha3"),
                RunningOn("vip1", "ha1"),
                RunningOn("vip2", "ha1"),
                RunningOn("vip3", "ha2"),
            ],
        };

        Assert.Equal(expectedHost, ClusterControl.FindBestHost("ha1", view));

        static ResourceView RunningOn(string name, string node) =>
            new(name, node, true, false, null) { IsVip = name != "pooler" };
    }

    [Fact]
    public void The_page_shows_the_holder_of_each_address()
    {
        PacemakerManager manager = new([
            .. Enumerable.Range(1, 5).Select(i => System.Net.IPAddress.Parse($"10.77.0.{i}")),
        ]);
        var status = manager.From(ClusterView.Parse(SampleXml));

        Assert.Equal(
            [
                new ManagedAddress("vip1", "10.77.0.1", "ha2", ""),
                new ManagedAddress("vip2", "10.77.0.2", null, "starting"),
                new ManagedAddress("vip3", "10.77.0.3", null, "starting"),
                new ManagedAddress("vip4", "10.77.0.4", "ha2", ""),
                new ManagedAddress("vip5", "10.77.0.5", null, "not configured in Pacemaker"),
            ],
            status.Addresses
        );
        Assert.Equal([new ManagedNode("ha1", "unclean", null), new ManagedNode("ha2", "online", true)], status.Nodes);
        Assert.True(status is { Coordinator: "ha2", HasQuorum: true, IsFencingEnabled: true, IsInMaintenance: false });
    }

    [Theory]
    [InlineData("")]
    [InlineData("Connection refused")]
    public void Output_that_cannot_be_read_is_an_error(string text) =>
        Assert.Throws<ClusterException>(() => ClusterView.Parse(text));
}
