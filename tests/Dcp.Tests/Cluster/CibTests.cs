using System.Net;
using System.Xml.Linq;
using Dcp.Cluster.Pacemaker;
using Dcp.Lab;

namespace Dcp.Tests.Cluster;

public sealed class CibTests
{
    private static readonly ClusterModel s_model = LabPlan.CreateClusterModel(new LabInfo(3, 1000)) with
    {
        Vips = [new Vip(IPAddress.Parse("10.0.0.100"), 24), new Vip(IPAddress.Parse("10.0.0.101"), 24)],
    };

    private static readonly XElement s_cib = Cib.CreateDocument(s_model);

    [Fact]
    public void No_id_is_used_twice() =>
        Assert.Empty(
            s_cib
                .Descendants()
                .Attributes("id")
                .GroupBy(id => id.Value)
                .Where(ids => ids.Count() > 1)
                .Select(ids => ids.Key)
        );

    [Fact]
    public void The_pooler_is_a_clone_resource_and_only_VIPs_move()
    {
        var clone = Assert.Single(s_cib.Descendants("clone"));

        Assert.Equal("pooler", (string?)Assert.Single(clone.Elements("primitive")).Attribute("type"));
        Assert.Equal(["vip1", "vip2"], GetPrimitiveIds("vip"));
        Assert.All(
            s_cib
                .Descendants("rsc_colocation")
                .Where(rule => (string?)rule.Attribute("with-rsc") == ResourceNames.PoolerClone),
            rule => Assert.Equal("INFINITY", (string?)rule.Attribute("score"))
        );
    }

    [Fact]
    public void Every_host_has_a_fence_device_which_never_runs_on_it()
    {
        Assert.Equal("true", GetClusterOption("stonith-enabled"));
        foreach (var node in s_model.Nodes)
        {
            var device = ResourceNames.Fence(node);
            var location = s_cib.Descendants("rsc_location").Single(rule => (string?)rule.Attribute("rsc") == device);
            Assert.Equal(
                (node, "-INFINITY"),
                ((string?)location.Attribute("node"), (string?)location.Attribute("score"))
            );
            Assert.Equal(node, GetResourceParameter(device, "pcmk_host_list"));
        }
    }

    [Theory]
    [InlineData("plug=i-1", "plug")]
    [InlineData("ip=10.0.1.1", null)]
    [InlineData("plug=i-1 pcmk_host_argument=nodename", "nodename")]
    public void A_configured_plug_sets_pcmk_host_argument_unless_that_is_given(string parameters, string? argument)
    {
        FenceDevice device = new(
            "ha1",
            "fence_aws",
            [
                .. parameters
                    .Split(' ')
                    .Select(pair => pair.Split('='))
                    .Select(pair => KeyValuePair.Create(pair[0], pair[1])),
            ]
        );

        var pairs = Cib.CreateDocument(s_model with { FenceDevices = [device] }).Descendants("nvpair");

        Assert.Equal(
            argument,
            (string?)
                pairs
                    .SingleOrDefault(pair => (string?)pair.Attribute("name") == "pcmk_host_argument")
                    ?.Attribute("value")
        );
    }

    [Fact]
    public void The_CIB_uses_the_oldest_sufficient_schema() =>
        Assert.Equal("pacemaker-3.0", (string?)s_cib.Attribute("validate-with"));

    [Fact]
    public void Without_devices_fencing_is_off() =>
        Assert.Equal(
            "false",
            (string?)
                Cib.CreateOptions(s_model with { FenceDevices = [] })
                    .Descendants("nvpair")
                    .Single(pair => (string?)pair.Attribute("name") == "stonith-enabled")
                    .Attribute("value")
        );

    [Fact]
    public void VIPs_spread_out_and_prefer_healthy_hosts_but_exclude_none()
    {
        Assert.Single(s_cib.Descendants("rsc_colocation"), rule => (string?)rule.Attribute("with-rsc") == "vip1");
        Assert.Equal(
            ["dcp-admitted", "dcp-database", "dcp-link-10.0.0.100", "dcp-link-10.0.0.101", "dcp-port"],
            s_cib
                .Descendants("expression")
                .Select(element => (string?)element.Attribute("attribute"))
                .Distinct()
                .Order()
        );

        // Rules with negative scores could together exclude all hosts, and then no host would have the address.
        Assert.All(s_cib.Descendants("rule"), rule => Assert.True((int)rule.Attribute("score")! > 0));
    }

    [Fact]
    public void Each_preference_outweighs_all_later_ones()
    {
        string[] needs = ["link", "port", "database", "admission"];
        var scores = Array.ConvertAll(needs, need => (int)GetRule(need).Attribute("score")!);

        Assert.All(scores, (score, i) => Assert.True(score > scores[(i + 1)..].Sum() + 1000));
    }

    [Theory]
    [InlineData("link")]
    [InlineData("admission")]
    public void A_missing_attribute_counts_as_healthy(string need) =>
        Assert.Contains("not_defined", GetRule(need).Elements().Attributes("operation").Select(name => name.Value));

    [Fact]
    public void A_link_is_named_after_its_interface_or_else_its_address()
    {
        var cib = Cib.CreateDocument(
            s_model with
            {
                Vips = [s_model.Vips[0] with { Interface = "eth1" }, s_model.Vips[1]],
            }
        );

        Assert.Equal(("eth1", "10.0.0.101"), (Cib.ReadLink(cib, "vip1"), Cib.ReadLink(cib, "vip2")));
    }

    private static XElement GetRule(string need) =>
        s_cib.Descendants("rule").Single(rule => (string?)rule.Attribute("id") == $"vip1-needs-{need}-rule");

    private static string[] GetPrimitiveIds(string type) =>
        [
            .. s_cib
                .Descendants("primitive")
                .Where(element => (string?)element.Attribute("type") == type)
                .Select(element => (string)element.Attribute("id")!),
        ];

    private static string? GetClusterOption(string name) =>
        (string?)
            s_cib
                .Descendants("crm_config")
                .Descendants("nvpair")
                .Single(pair => (string?)pair.Attribute("name") == name)
                .Attribute("value");

    private static string? GetResourceParameter(string resource, string name) =>
        (string?)
            s_cib
                .Descendants("primitive")
                .Single(element => (string?)element.Attribute("id") == resource)
                .Descendants("nvpair")
                .Single(pair => (string?)pair.Attribute("name") == name)
                .Attribute("value");
}
