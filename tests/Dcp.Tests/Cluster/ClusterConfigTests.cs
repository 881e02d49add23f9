using Dcp.Cluster.Config;
using Dcp.Cluster.Pacemaker;
using Dcp.Server.Config;

namespace Dcp.Tests.Cluster;

public sealed class ClusterConfigTests
{
    private const string ValidSection = """
        name = shop
        node ha1 = 10.0.0.1
        node ha2 = 10.0.0.2
        vip = 10.0.0.250/24
        vip = 10.0.0.251/24 eth0
        fence ha1 = fence_ipmilan ip=10.0.1.1 username=admin password='a b'
        fence ha2 = fence_ipmilan ip=10.0.1.2 username=admin password=x
        token = 2s
        drain = 5s
        """;

    private static readonly string SectionWithoutFencing = string.Join(
        '\n',
        ValidSection.Split('\n').Where(line => !line.StartsWith("fence", StringComparison.Ordinal))
    );

    [Fact]
    public void A_valid_section_is_read()
    {
        var config = Read(ValidSection).Config!;

        Assert.Equal(("shop", 2000, 5), (config.Name, config.Timing.TokenTimeoutMs, config.DrainSeconds));
        Assert.Equal(["ha1", "ha2"], config.Nodes.Select(node => node.Name));
        Assert.Equal([null, "eth0"], config.Vips.Select(vip => vip.Interface));
        Assert.Equal(
            ("fence_ipmilan", "a b"),
            (config.FenceDevices[0].Agent, config.FenceDevices[0].Parameters[2].Value)
        );
    }

    [Fact]
    public void The_node_ID_of_a_removed_host_stays_reserved()
    {
        var config = Read(ValidSection.Replace("node ha2", "node old = none\nnode ha2")).Config!;

        Assert.Equal([1, 3], config.Nodes.Select(node => node.Id));
    }

    [Theory]
    [InlineData("", 3000, 60)]
    [InlineData("hosts = metal", 1000, 60)]
    [InlineData("hosts = cloud", 10_000, 300)]
    [InlineData("hosts = cloud\ntoken = 4s", 4000, 300)]
    public void Timeouts_depend_on_the_kind_of_hosts(string line, int tokenTimeoutMs, int fencingSeconds)
    {
        var config = Read(ValidSection.Replace("token = 2s", line)).Config!;

        Assert.Equal((tokenTimeoutMs, fencingSeconds), (config.Timing.TokenTimeoutMs, config.FencingTimeoutSeconds));
    }

    [Fact]
    public void Two_rings_have_two_addresses() =>
        Assert.All(
            Read(
                ValidSection.Replace("10.0.0.1\n", "10.0.0.1 10.9.0.1\n").Replace("10.0.0.2\n", "10.0.0.2, 10.9.0.2\n")
            ).Config!.Nodes,
            node => Assert.Equal(2, node.Addresses.Count)
        );

    /// <summary>These names are written into other programs' files and commands.</summary>
    [Theory]
    [InlineData("node ha1 =", "\"node a}<b>&x\" =", "the name must be a host name")]
    [InlineData("/24 eth0", "/24 eth0;x", "is not a valid interface name")]
    public void Invalid_names_are_rejected(string validText, string invalidText, string problem) =>
        Assert.Contains(problem, GetProblems(ValidSection.Replace(validText, invalidText)), StringComparison.Ordinal);

    [Fact]
    public void Fencing_is_required_unless_disabled_explicitly()
    {
        Assert.Contains("node ha1 has no fence device", GetProblems(SectionWithoutFencing), StringComparison.Ordinal);
        Assert.Empty(Read(SectionWithoutFencing + "\nfence = none").Config!.FenceDevices);
        Assert.Contains(
            "fence = none cannot be combined with other fence lines",
            GetProblems(ValidSection + "\nfence = none"),
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("", 12)] // above the 9 s that Corosync waits for the quorum device's word
    [InlineData("token = 10s", 40)]
    public void Watchdog_fencing_of_two_hosts_requires_a_quorum_device(string line, int seconds)
    {
        var section = SectionWithoutFencing + $"\nfence = watchdog\n{line}";
        Assert.Contains("requires a quorum device", GetProblems(section), StringComparison.Ordinal);

        var config = Read(section + "\nqnetd = 10.0.0.9 tls").Config!;

        Assert.Equal(("10.0.0.9", true), (config.QuorumDevice!.Host, config.QuorumDevice.HasTls));
        Assert.Equal(seconds, config.WatchdogSeconds);
        Assert.Equal(seconds, Cib.ReadWatchdogSeconds(Cib.CreateDocument(config.ToModel("/etc/dcp/dcp.ini"))));
    }

    [Theory]
    [InlineData("qnetd = 10.0.0.2", "qnetd 10.0.0.2 is a cluster node")]
    [InlineData("qnetd = ha1", "qnetd ha1 is a cluster node")]
    [InlineData("qnetd = 10.0.0.9 ssl", "qnetd must be the address of a corosync-qnetd host")]
    [InlineData("node ha3 = 10.0.0.3\nfence ha3 = fence_ipmilan ip=1\nqnetd = 10.0.0.9", "an even number of nodes")]
    [InlineData(
        "fence = watchdog\nqnetd = 10.0.0.9",
        "cannot be combined with fence devices; the devices are sufficient"
    )]
    public void A_quorum_device_must_be_external_and_needs_an_even_number_of_hosts(string lines, string message) =>
        Assert.Contains(message, GetProblems($"{ValidSection}\n{lines}"), StringComparison.Ordinal);

    [Fact]
    public void VIPs_are_required_unless_disabled_explicitly()
    {
        var sectionWithoutVips = string.Join(
            '\n',
            ValidSection.Split('\n').Where(line => !line.StartsWith("vip", StringComparison.Ordinal))
        );

        Assert.Contains("[cluster] has no vip", GetProblems(sectionWithoutVips), StringComparison.Ordinal);
        Assert.Empty(Read(sectionWithoutVips + "\nvip = none").Config!.Vips);
    }

    [Theory]
    [InlineData("node ha2 = 10.0.0.2", "", "a cluster needs 2 to 16 nodes")]
    [InlineData("node ha2 = 10.0.0.2", "node ha2 = 10.0.0.1", "10.0.0.1 belongs to another node")]
    [InlineData("node ha2 = 10.0.0.2", "node ha1 = 10.0.0.2", "node ha1 is listed twice")]
    [InlineData("node ha2 = 10.0.0.2", "node ha2 = somewhere", "'somewhere' is not an IP address")]
    [InlineData(
        "node ha2 = 10.0.0.2",
        "node ha2 = 10.0.0.2 10.9.0.2",
        "all nodes must have the same number of addresses"
    )]
    [InlineData("vip = 10.0.0.250/24", "vip = 10.0.0.1/24", "is the address of a node")]
    [InlineData("vip = 10.0.0.250/24", "vip = none", "vip = none cannot be combined with other vip lines")]
    [InlineData("vip = 10.0.0.250/24", "vip = 10.0.0.250", "vip must be ADDRESS/PREFIX")]
    [InlineData("vip = 10.0.0.250/24", "vip = 2001:db8::1/129", "vip must be ADDRESS/PREFIX")]
    [InlineData("vip = 10.0.0.250/24", "vip = 10.0.0.251/24", "is listed twice")]
    [InlineData("fence ha1 = fence_ipmilan", "fence ha1 = /bin/sh", "the agent name must begin with fence_")]
    [InlineData("fence ha2", "fence ha3", "there is no such node")]
    [InlineData("token = 2s", "token = 10ms", "token must be from 300ms to 60s")]
    [InlineData("name = shop", "nam = shop", "unknown setting 'nam'")]
    [InlineData("name = shop", "pool_mode = session", "set pool_mode in [pgbouncer]")]
    public void Errors_in_the_cluster_section_are_reported(string text, string replacement, string message) =>
        Assert.Contains(
            message,
            GetProblems(ValidSection.Replace(text, replacement, StringComparison.Ordinal)),
            StringComparison.Ordinal
        );

    [Fact]
    public void Unquoted_names_with_spaces_are_rejected_outside_the_cluster_section()
    {
        var (config, problems) = ConfigLoader.LoadText("[databases]\nmy db = host=127.0.0.1\n", "a.ini");

        Assert.Null(config);
        Assert.Contains(
            "double-quote names",
            Assert.Single(problems, problem => problem.Severity == ProblemSeverity.Error).Text,
            StringComparison.Ordinal
        );
    }

    private static (ClusterConfig? Config, IReadOnlyList<ConfigProblem> Problems) Read(string section)
    {
        var (config, problems) = ConfigLoader.LoadText(
            $"[databases]\na = host=127.0.0.1\n[cluster]\n{section}\n[pgbouncer]\nauth_type = any\n",
            "a.ini"
        );
        Assert.True(config is not null, string.Join('\n', problems));
        return ClusterConfigReader.Read(config);
    }

    private static string GetProblems(string section)
    {
        var (config, problems) = Read(section);
        Assert.Null(config);
        return string.Join('\n', problems);
    }
}
