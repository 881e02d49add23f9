using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Cluster;

/// <summary>Checks what clients see when <c>ocf:dcp:vip</c> removes its address.</summary>
public sealed class VipAgentTests : IDisposable
{
    /// <summary>
    /// Runs in namespaces of its own, with the client in a second network namespace. dcp is frozen, so the kernel
    /// accepts the login and nothing answers it, like a login that arrives just after a drain.
    /// </summary>
    private const string RemoveDuringLoginScript = """
        set -e; cd "$HA_RSCTMP"
        mount -t sysfs sysfs /sys; mount -t tmpfs tmpfs /run
        ip link set lo up; ip netns add client; ip link add node type veth peer eth0 netns client
        ip address add 10.9.9.1/24 dev node; ip address add fd09::1/64 dev node nodad; ip link set node up
        ip -n client address add 10.9.9.2/24 dev eth0; ip -n client address add fd09::2/64 dev eth0 nodad
        ip -n client link set eth0 up
        printf '[pgbouncer]\nlisten_addr = *\nauth_type = any\nunix_socket_dir = %s\n' "$PWD" >dcp.ini
        "$DCP" serve dcp.ini 2>dcp.log & dcp=$!
        until [ -S .s.PGSQL.6432 ]; do sleep 0.05; done
        ip address add "$OCF_RESKEY_ip/$OCF_RESKEY_cidr_netmask" dev node $FLAGS
        kill -STOP $dcp
        ip netns exec client psql -h "$OCF_RESKEY_ip" -p 6432 -c 'select 1' 2>&1 & client=$!
        until ss -Htn state established | grep -q '^[1-9]'; do sleep 0.05; done
        "$DCP" ocf vip stop
        wait $client || true
        ip address show dev node; ip route show table local; ip -6 route show table local
        """;

    private const string ReadyAfterStopScript = """
        set -e; cd "$HA_RSCTMP"
        mount -t sysfs sysfs /sys
        ip link set lo up; ip link add node up type veth peer other; ip address add 10.9.9.1/24 dev node
        printf '[pgbouncer]\nlisten_addr = *\nauth_type = any\nunix_socket_dir = %s\n' "$PWD" >dcp.ini
        printf '[web]\nlisten = 127.0.0.1:8404\n' >>dcp.ini
        "$DCP" serve dcp.ini 2>dcp.log &
        ready() { curl --silent --noproxy '*' http://127.0.0.1:8404/ready; }
        until ready; do sleep 0.05; done
        "$DCP" ocf vip start; "$DCP" ocf vip stop
        ready
        """;

    /// <summary>The client has another node's MAC address for the VIP, as if it had missed the announcement.</summary>
    private const string MissedAnnouncementScript = """
        set -e; mount -t sysfs sysfs /sys; mount -t tmpfs tmpfs /run
        ip netns add client; ip link add node up address 02:00:00:00:00:02 type veth peer eth0 netns client
        ip -n client address add 10.9.9.2/24 dev eth0; ip -n client link set eth0 up
        ip address add 10.9.9.7/24 dev node
        ip -n client neighbour add 10.9.9.7 dev eth0 lladdr 02:00:00:00:00:01 nud stale
        "$DCP" ocf vip monitor
        ip -n client -4 neighbour
        export OCF_RESKEY_CRM_meta_interval=2000
        until ip -n client -4 neighbour | grep :02; do "$DCP" ocf vip monitor; done
        ip link set node down; "$DCP" ocf vip monitor
        """;

    /// <summary>Defines <c>vip</c>, and <c>fallback</c> for the agent's script while the program is missing.</summary>
    private const string PrepareInterfaceScript = """
        set -e; cd "$HA_RSCTMP"; mount -t sysfs sysfs /sys
        ip link set lo up; ip link add node up type veth peer other; ip link set other up
        echo 0 >/proc/sys/net/ipv4/conf/all/promote_secondaries; echo 0 >/proc/sys/net/ipv4/conf/node/promote_secondaries
        vip() { "$DCP" ocf vip "$1"; }
        fallback() { "$DCP" ocf scripts .; sed -i 's/^code=.*/code=127/; s/ ocf vip / --version /' dcp/vip; dcp/vip "$1" >/dev/null 2>&1; }
        """;

    /// <summary>A client of the address is still connected when another program removes it.</summary>
    private const string StopWithoutAddressScript = $"""
        {PrepareInterfaceScript}
        printf '[pgbouncer]\nlisten_addr = *\nauth_type = any\nunix_socket_dir = %s\n' "$PWD" >dcp.ini
        echo 'client_login_timeout = 3600' >>dcp.ini
        "$DCP" serve dcp.ini 2>dcp.log &
        until [ -S .s.PGSQL.6432 ]; do sleep 0.05; done
        ip address add 10.9.9.7/24 dev node
        bash -c 'exec 3<>/dev/tcp/10.9.9.7/6432; sleep 600' >/dev/null 2>&1 &
        until ss -Htnp state established | grep -q '"dcp"'; do sleep 0.05; done
        ip address delete 10.9.9.7/24 dev node
        vip monitor || echo $?
        OCF_RESKEY_CRM_meta_interval=2000 vip monitor || echo $?
        vip stop
        while ss -Htnp state established | grep -q '"dcp"'; do sleep 0.05; done
        ip -4 -o address show dev node
        """;

    private readonly string _directory = Directory.CreateTempSubdirectory("dcp-test-vip-").FullName;

    [Theory]
    [InlineData("10.9.9.7", "24", "")]
    [InlineData("fd09::7", "64", "nodad")]
    public async Task A_client_that_waits_for_a_response_is_reset(string address, string prefixLength, string flags)
    {
        var result = await RunAsync(RemoveDuringLoginScript, address, prefixLength, flags);

        var lines = result.EnsureSuccess().Output.Split('\n');
        Assert.Contains("server closed the connection unexpectedly", lines[0], StringComparison.Ordinal);
        Assert.DoesNotContain(lines[1..], line => line.Contains(address, StringComparison.Ordinal));
        Assert.Empty(result.Error);
    }

    [Fact]
    public async Task A_node_is_ready_again_when_the_address_has_left() =>
        Assert.Equal(
            "ready\nready\n",
            (await RunAsync(ReadyAfterStopScript, "10.9.9.7", "24", "")).EnsureSuccess().Output
        );

    [Fact]
    public async Task The_recurring_monitor_repeats_the_announcement_and_tolerates_a_dead_link() =>
        Assert.Matches(
            ":01 .*\n.*:02 ",
            (await RunAsync(MissedAnnouncementScript, "10.9.9.7", "24", "")).EnsureSuccess().Output
        );

    /// <param name="addresses">In the order in which they are added. The VIP's prefix is configured as 24.</param>
    [Theory]
    [InlineData("vip", "10.9.9.1/24, 10.9.9.7/32")]
    [InlineData("vip", "10.9.9.1/24, 10.9.9.7/24, 10.9.9.7/32")]
    [InlineData("vip", "10.9.9.1/24, 10.9.9.7/24 label node:1")]
    [InlineData("vip", "10.9.9.7/24, 10.9.9.1/24")]
    [InlineData("fallback", "10.9.9.7/24, 10.9.9.1/24, 10.9.9.7/32")]
    public async Task A_stop_removes_the_address_with_any_prefix_and_no_other(string agent, string addresses)
    {
        var script = $"""
            {PrepareInterfaceScript}
            {string.Join('\n', addresses.Split(',').Select(address => $"ip address add dev node {address}"))}
            {agent} monitor; {agent} stop; {agent} monitor || echo $?
            ip -4 -brief address show dev node; ip route show table local 10.9.9.7
            """;

        var result = (await RunAsync(script, "10.9.9.7", "24", "")).EnsureSuccess();

        Assert.Matches(@"^7\n\S+ +UP +10.9.9.1/24 *\n$", result.Output);
        Assert.Empty(result.Error);
    }

    [Fact]
    public async Task Without_Pacemaker_s_consent_nothing_is_repaired_and_the_stop_disconnects_the_clients() =>
        Assert.Equal("7\n7\n", (await RunAsync(StopWithoutAddressScript, "10.9.9.7", "24", "")).EnsureSuccess().Output);

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    private async Task<ToolResult> RunAsync(string script, string address, string prefixLength, string flags)
    {
        await using var lab = await LabScope.CreateAsync();
        return await Tool.RunAsync(
            "unshare",
            ["--net", "--mount-proc", "--pid", "--fork", "--kill-child", "sh", "-c", script],
            environment: new Dictionary<string, string>
            {
                ["DCP"] = await DcpBinary.GetPathAsync(),
                ["FLAGS"] = flags,
                ["HA_RSCTMP"] = _directory,
                ["OCF_RESKEY_config"] = Path.Combine(_directory, "dcp.ini"),
                ["OCF_RESKEY_ip"] = address,
                ["OCF_RESKEY_cidr_netmask"] = prefixLength,
                ["OCF_RESKEY_drain"] = "0",
            }
        );
    }
}
