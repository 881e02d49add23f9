using Dcp.Cluster.Agents;
using Dcp.Cluster.Pacemaker;
using Dcp.Cluster.Provisioning;

namespace Dcp.Tests.Cluster;

/// <summary>The effects of an administrator's settings in Pacemaker on status, restarts and repairs.</summary>
public sealed class FailoverDiagnosisTests
{
    private const string Xml = """
        <pacemaker-result>
          <summary>
            <current_dc present='true' name='ha1' with_quorum='true'/>
            <cluster_options stonith-enabled='true' no-quorum-policy='stop'/>
          </summary>
          <nodes><node name='ha1' online='true'/><node name='ha2' online='true'/></nodes>
          <resources>
            <resource id='pooler' active='true'><node name='ha1'/></resource>
            <resource id='pooler' role='Started' active='true'><node name='ha2'/></resource>
            <resource id='vip1' resource_agent='ocf:dcp:vip' active='true'><node name='ha1'/></resource>
            <resource id='ipmi' resource_agent='stonith:fence_x' active='true'><node name='ha1'/></resource>
          </resources>
          <failures></failures>
          <bans></bans>
        </pacemaker-result>
        """;

    private const string VipBan = "<bans><ban id='cli-ban-vip1-on-ha2' resource='vip1' node='ha2' weight='-1000000'/>";
    private const string VipFailure =
        "<failures><failure op_key='vip1_monitor_2000' task='monitor' node='ha2' exitreason='removed'";

    [Theory]
    [InlineData("<bans>", VipBan, "vip1 cannot fail over, because it is banned from ha2", "--clear --resource vip1")]
    [InlineData("<bans>", "<bans><ban id='mine' resource='vip1' node='ha2' weight='-80000'/>", "by mine", "@id='mine'")]
    [InlineData("id='vip1'", "id='vip1' managed='false'", "because it is unmanaged", "is-managed")]
    [InlineData("id='vip1'", "id='vip1' managed='false' blocked='true'", "is unmanaged", "--cleanup")]
    [InlineData("id='pooler' active", "id='pooler' managed='false' active", "pooler-clone is unmanaged", "is-managed")]
    [InlineData("'ha2' online", "'ha2' maintenance='true' online", "ha2 is in maintenance mode", "--node ha2")]
    [InlineData("<failures>", $"{VipFailure} exitcode='5'/>", "it has failed on ha2 (removed)", "--cleanup")]
    public void An_obstacle_is_reported_and_keeps_the_holder_from_restarting(
        string text,
        string replacement,
        string problem,
        string remedy
    )
    {
        var view = Parse((text, replacement));

        var finding = Assert.Single(ClusterDiagnosis.Analyze(view, null));

        Assert.Contains(problem, finding.Text, StringComparison.Ordinal);
        Assert.Contains(remedy, finding.Command, StringComparison.Ordinal);
        Assert.Matches("unmanaged|outage: .*ha2", PoolerRestart.FindObjection("ha1", view));
    }

    [Theory]
    [InlineData("<bans>", "<bans><ban id='dislike' resource='vip1' node='ha2' weight='-50'/>")]
    [InlineData("<bans>", "<bans><ban id='fence-ha2-elsewhere' resource='fence-ha2' node='ha2' weight='-1000000'/>")]
    [InlineData("<failures>", $"{VipFailure} exitcode='7'/>")]
    public void What_leaves_a_failover_possible_is_no_problem(string text, string replacement)
    {
        var view = Parse((text, replacement));

        Assert.Empty(ClusterDiagnosis.Analyze(view, null));
        Assert.Null(PoolerRestart.FindObjection("ha1", view));
    }

    [Fact]
    public void A_ban_is_no_problem_while_a_third_node_can_take_the_VIP()
    {
        var view = Parse(
            ("<bans>", VipBan),
            ("</nodes>", "<node name='ha3' online='true'/></nodes>"),
            ("</resources>", "<resource id='pooler' active='true'><node name='ha3'/></resource></resources>")
        );

        Assert.Empty(ClusterDiagnosis.Analyze(view, null));
        Assert.Equal("ha3", ClusterControl.FindBestHost("ha1", view, vip: "vip1"));
    }

    [Theory]
    [InlineData("cli-ban-pooler-clone-on-ha2-rule", "dcp is not running on ha2")]
    [InlineData(
        "cli-ban-pooler-clone-on-ha2",
        "dcp is not running on ha2, because it is banned by cli-ban-pooler-clone-on-ha2"
    )]
    public void A_ban_of_dcp_is_named_unless_it_is_that_of_a_restart(string id, string expected)
    {
        var ban = ("<bans>", $"<bans><ban id='{id}' resource='pooler-clone' node='ha2' weight='-1000000'/>");

        Assert.Empty(ClusterDiagnosis.Analyze(Parse(ban), null));
        Assert.NotNull(PoolerRestart.FindObjection("ha1", Parse(ban)));
        Assert.Equal(expected, Diagnose(ban, ("role='Started' active='true'", "")).Text);
    }

    [Fact]
    public void A_node_s_maintenance_mode_is_reported_without_its_resources() =>
        Assert.StartsWith(
            "ha1 is in maintenance mode",
            Diagnose(
                ("'ha1' online", "'ha1' maintenance='true' online"),
                ("id='vip1'", "id='vip1' managed='false'"),
                ("id='pooler' active", "id='pooler' managed='false' active")
            ).Text,
            StringComparison.Ordinal
        );

    [Fact]
    public void A_VIP_that_is_banned_everywhere_gets_the_ban_s_remedy() =>
        Assert.Equal(
            "crm_resource --clear --resource vip1 --node ha1",
            Diagnose(
                ("<bans>", VipBan),
                ("<bans>", VipBan.Replace("ha2", "ha1", StringComparison.Ordinal)),
                ("ocf:dcp:vip' active='true'><node name='ha1'/>", "ocf:dcp:vip'>")
            ).Command
        );

    [Fact]
    public void Ignoring_quorum_is_reported() =>
        Assert.Contains(
            "@name='no-quorum-policy'",
            Diagnose(("='stop'", "='ignore'")).Command,
            StringComparison.Ordinal
        );

    [Theory]
    [InlineData("stonith:", "@name='stonith-enabled'")]
    [InlineData("ocf:", "add a fence device")]
    public void Enabling_fencing_is_advised_only_with_a_device(string agentClass, string remedy) =>
        Assert.Contains(
            remedy,
            Diagnose(("stonith-enabled='true'", "stonith-enabled='false'"), ("stonith:", agentClass)).Command,
            StringComparison.Ordinal
        );

    [Theory]
    [InlineData("with_quorum='true'", "with_quorum='false'")]
    [InlineData("id='vip1'", "id='vip1' managed='false'")]
    [InlineData("id='vip1'", "id='vip1' failed='true'")]
    [InlineData("id='vip1'", "id='vip1' role='Stopping'")]
    [InlineData("id='vip1'", "id='vip2'")]
    [InlineData("vip' active='true'><node name='ha1'/>", "vip' active='true'><node name='ha2'/>")]
    [InlineData("vip' active='true'><node name='ha1'/>", "vip' active='true'><node name='ha1'/><node name='ha2'/>")]
    public void An_address_is_repaired_only_where_it_certainly_belongs(string text, string replacement)
    {
        Assert.Equal((null, true), VipRepairPolicy.Judge(Parse(), "vip1", "ha1"));
        Assert.NotNull(VipRepairPolicy.Judge(Parse((text, replacement)), "vip1", "ha1").Objection);
    }

    [Theory]
    [InlineData("'ha2' online", "'ha2' standby='true' online")]
    [InlineData("<failures>", $"{VipFailure} exitcode='5'/>")]
    public void The_last_node_keeps_repairing(string text, string replacement) =>
        Assert.Equal((null, false), VipRepairPolicy.Judge(Parse((text, replacement)), "vip1", "ha1"));

    [Fact]
    public void A_repair_counts_for_a_minute()
    {
        var directory = Directory.CreateTempSubdirectory("dcp-repairs");
        AgentContext context = new(
            name => name == "HA_RSCTMP" ? directory.FullName : null,
            TextWriter.Null,
            TextWriter.Null
        );

        int[] counts =
        [
            .. ((int[])[0, 30, 60, 89, 200]).Select(second =>
                new VipRepairPolicy(context, new StoppedClock(second)).CountRepair()
            ),
        ];

        directory.Delete(recursive: true);
        Assert.Equal([1, 2, 2, 3, 1], counts);
    }

    private static ClusterFinding Diagnose(params (string Text, string Replacement)[] edits) =>
        Assert.Single(ClusterDiagnosis.Analyze(Parse(edits), null));

    private static ClusterView Parse(params (string Text, string Replacement)[] edits) =>
        ClusterView.Parse(edits.Aggregate(Xml, (xml, edit) =>
            {
                Assert.Contains(edit.Text, xml, StringComparison.Ordinal);
                return xml.Replace(edit.Text, edit.Replacement, StringComparison.Ordinal);
            }));

    private sealed class StoppedClock(int second) : TimeProvider
    {
        public override long GetTimestamp() => second * TimestampFrequency;
    }
}
