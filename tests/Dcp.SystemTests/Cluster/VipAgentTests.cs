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
