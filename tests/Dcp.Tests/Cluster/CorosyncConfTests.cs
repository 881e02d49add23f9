using System.Net;
using Dcp.Cluster;
using Dcp.Cluster.Corosync;

namespace Dcp.Tests.Cluster;

public sealed class CorosyncConfTests
{
    [Fact]
    public void Two_hosts_are_a_two_node_cluster_that_waits_for_both()
    {
        var text = BuildConf(2);

        Assert.Contains("    two_node: 1\n    wait_for_all: 1\n", text, StringComparison.Ordinal);
        Assert.Contains(
            "    token: 1000\n    token_coefficient: 0\n    consensus: 400\n",
            text,
            StringComparison.Ordinal
        );
        Assert.Contains("    crypto_cipher: aes256\n", text, StringComparison.Ordinal);
    }

    [Fact]
    public void Two_hosts_with_a_quorum_device_are_no_two_node_cluster()
    {
        var text = BuildConf(2, new QuorumDevice("10.0.0.9", false, 3000));

        Assert.DoesNotContain("two_node", text, StringComparison.Ordinal);
        Assert.DoesNotContain("wait_for_all", text, StringComparison.Ordinal);
        Assert.Contains(
            "    device {\n        model: net\n        votes: 1\n        timeout: 3000\n        sync_timeout: 9000\n        net {\n            host: 10.0.0.9\n",
            text,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Three_hosts_use_majority_quorum_and_a_longer_consensus_timeout()
    {
        var text = BuildConf(3);

        Assert.DoesNotContain("two_node", text, StringComparison.Ordinal);
        Assert.Contains("    consensus: 1200\n", text, StringComparison.Ordinal);
        Assert.Contains(
            "        name: n3\n        nodeid: 3\n        ring0_addr: 10.0.0.3\n        ring1_addr: 10.1.0.3\n",
            text,
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData(1000, 1, 200, 1400)]
    [InlineData(1000, 2, 200, 500)]
    [InlineData(3000, 1, 200, 1500)]
    [InlineData(3000, 2, 200, 1500)]
    [InlineData(10_000, 1, 600, 5000)]
    public void Each_link_is_pinged_at_an_interval_that_follows_the_token(
        int tokenMs,
        int linkCount,
        int intervalMs,
        int timeoutMs
    )
    {
        var text = LinkOptions.Write(CorosyncTiming.For(2, tokenMs), linkCount);

        Assert.StartsWith("    knet_mtu: 1200\n", text, StringComparison.Ordinal);
        Assert.Equal(
            Enumerable
                .Range(0, linkCount)
                .Select(link =>
                    $"{{ linknumber: {link} knet_ping_interval: {intervalMs} knet_ping_timeout: {timeoutMs} }}"
                ),
            text.Split("interface")
                .Skip(1)
                .Select(section => string.Join(' ', section.Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries)))
        );
    }

    [Fact]
    public void Every_brace_ends_its_line_and_is_closed()
    {
        var lines = BuildConf(3).Split('\n');

        Assert.All(lines.Where(line => line.Contains('{')), line => Assert.EndsWith(" {", line));
        Assert.Equal(lines.Count(line => line.EndsWith('{')), lines.Count(line => line.Trim() == "}"));
    }

    [Fact]
    public void A_token_timeout_that_is_too_short_is_rejected() =>
        Assert.Throws<ClusterInputException>(() => CorosyncTiming.For(2, 100));

    [Fact]
    public void Each_generated_auth_key_is_different()
    {
        Assert.Equal(AuthKey.Length, AuthKey.Create().Length);
        Assert.NotEqual(AuthKey.Create(), AuthKey.Create());
    }

    private static string BuildConf(int nodeCount, QuorumDevice? device = null) =>
        CorosyncConf.Write(
            "c",
            [
                .. Enumerable
                    .Range(1, nodeCount)
                    .Select(i => new ClusterNode(
                        $"n{i}",
                        i,
                        [IPAddress.Parse($"10.0.0.{i}"), IPAddress.Parse($"10.1.0.{i}")]
                    )),
            ],
            CorosyncTiming.For(nodeCount, 1000),
            device
        );
}
