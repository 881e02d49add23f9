using System.Xml.Linq;
using Dcp.Cluster.Pacemaker;
using Dcp.Cluster.Provisioning;
using Dcp.Lab;

namespace Dcp.Tests.Cluster;

public sealed class ServiceRulesTests
{
    private static readonly string[] s_ruleIds = ["vip1-needs-link", "vip1-needs-admission"];
    private static readonly NodeReport s_newReport = NodeReport.Parse(
        new NodeReport { KnowsServiceRules = true }.ToString()
    );

    [Fact]
    public void An_old_cluster_gets_the_rules_when_its_last_node_is_upgraded()
    {
        var configuration = CreateConfiguration();
        configuration
            .Descendants("rsc_location")
            .Where(rule => s_ruleIds.Contains(rule.Attribute("id")!.Value))
            .Remove();

        foreach (var view in (ClusterView[])[CreateView(new NodeReport()), CreateView(null)])
        {
            Assert.False(ServiceRules.AreDue(configuration, view));
            Assert.Empty(Apply(configuration, view));
        }

        var upgraded = CreateView(s_newReport);
        Assert.True(ServiceRules.AreDue(configuration, upgraded));
        Assert.Equal(s_ruleIds.Select(id => $"added {id}"), Apply(configuration, upgraded));
        Assert.False(ServiceRules.AreDue(configuration, upgraded));
    }

    [Fact]
    public void The_rules_stay_while_a_node_is_offline() =>
        Assert.Empty(Apply(CreateConfiguration(), CreateView(null)));

    [Fact]
    public void A_new_cluster_gets_the_rules_at_once() =>
        Assert.Contains("added vip1-needs-link", Apply(new XElement("configuration"), CreateView(null)));

    [Fact]
    public void A_cluster_without_VIPs_needs_no_rules() =>
        Assert.False(ServiceRules.AreDue(CreateConfiguration(vips: 0), CreateView(s_newReport)));

    private static IReadOnlyList<string> Apply(XElement configuration, ClusterView view)
    {
        var desired = CreateConfiguration();
        ServiceRules.PostponeDuringUpgrade(desired, configuration, view);
        return CibUpdater.Reconcile(configuration, desired);
    }

    private static XElement CreateConfiguration(int vips = 1) =>
        Cib.CreateDocument(LabPlan.CreateClusterModel(new LabInfo(2, 1000, vips))).Element("configuration")!;

    /// <param name="secondReport">Null if the second node is offline.</param>
    private static ClusterView CreateView(NodeReport? secondReport) =>
        new()
        {
            HasQuorum = true,
            Nodes =
            [
                new("ha1", true, false, "1") { Report = s_newReport },
                new("ha2", secondReport is not null, false, "1") { Report = secondReport },
            ],
            Resources = [],
        };
}
