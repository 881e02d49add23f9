using Dcp.Cluster.Corosync;

namespace Dcp.Tests.Cluster;

public sealed class NodeIdsTests
{
    /// <summary>A corosync.conf as pcs writes it, with a different key order and more entries than dcp's.</summary>
    private const string PcsConfig = """
        totem {
            cluster_name: shop
        }
        nodelist {
            node {
                ring0_addr: 10.0.0.1
                name: ha1
                nodeid: 1
            }

            node {
                ring0_addr: 10.0.0.2
                name: ha2
                nodeid: 2
                quorum_votes: 1
            }
        }
        """;

    [Fact]
    public void Node_IDs_are_read_from_a_file_written_by_pcs() =>
        Assert.Equal(new Dictionary<string, int> { ["ha1"] = 1, ["ha2"] = 2 }, NodeIds.Parse(PcsConfig).ToDictionary());

    [Theory]
    [InlineData("nodeid: 2", "nodeid: 3", "the node ID of ha2 would change from 2 to 3")]
    [InlineData("name: ha2", "name: ha3", null)]
    public void Changing_a_host_s_node_ID_is_rejected(string text, string replacement, string? problem)
    {
        var actualProblem = NodeIds.ValidateChange(
            PcsConfig,
            PcsConfig.Replace(text, replacement, StringComparison.Ordinal)
        );

        if (problem is null)
            Assert.Null(actualProblem);
        else
            Assert.StartsWith(problem, actualProblem, StringComparison.Ordinal);
    }
}
