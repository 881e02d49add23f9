using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Cluster;

/// <summary><c>dcp cluster</c> on the hosts of a lab, which are real members of a real cluster.</summary>
public sealed class JoinAndLeaveTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("dcp-test-members-").FullName;

    [Fact]
    public async Task A_host_leaves_and_joins_again_and_a_wrong_bundle_changes_nothing()
    {
        await using var lab = await LabScope.UpAsync();
        var bundle = $"/run/dcp-lab/{lab.Name}/cluster.tar";

        Assert.Contains(
            "nothing changed",
            (await lab.RunDcpAsync("ha1", "cluster", "apply", bundle)).EnsureSuccess().Output,
            StringComparison.Ordinal
        );
        Assert.Contains(
            "are already running",
            (await lab.RunDcpAsync("ha2", "cluster", "join", bundle)).EnsureSuccess().Output,
            StringComparison.Ordinal
        );
        (await lab.RunDcpAsync("ha2", "cluster", "leave")).EnsureSuccess();
        await lab.WaitForStatusAsync("ha1", status => status.Contains("ha2: offline", StringComparison.Ordinal));
        foreach (var command in (string[])["status", "push", "rollback", "restart", "restart --online"])
        {
            var refusal = await lab.RunDcpAsync("ha2", ["cluster", .. command.Split(' ')]);
            Assert.Equal(3, refusal.ExitCode);
            Assert.Contains("Pacemaker is not running on this node", refusal.Error, StringComparison.Ordinal);
        }

        (await lab.RunDcpAsync("ha2", "cluster", "join", bundle)).EnsureSuccess();
        await lab.WaitUntilHealthyAsync();

        // The address of the database's host, and an interface that is not there.
        await AssertJoinRejectedAsync(
            lab,
            1,
            "10.77.0.200/24",
            "is in use by 02:dc:00:00:00:c8, which is not a cluster node"
        );
        await AssertJoinRejectedAsync(lab, 1, "10.77.0.100/24 eth9", "this node has no interface 'eth9'; available:");

        // A host outside the cluster cannot know its key, so its bundle is rejected before anything is stopped.
        var corosyncPid = (await lab.ExecAsync("ha1", "pidof", "corosync")).Output;
        var (foreignBundle, _) = await InitAsync(lab, "10.77.0.100/24", "fence = none", host: "client");
        var rejectedJoin = await lab.RunDcpAsync("ha1", "cluster", "join", foreignBundle);
        Assert.Equal(1, rejectedJoin.ExitCode);
        Assert.Contains("different key than the cluster", rejectedJoin.Error, StringComparison.Ordinal);
        Assert.Equal(corosyncPid, (await lab.ExecAsync("ha1", "pidof", "corosync")).Output);
        await lab.WaitUntilHealthyAsync();
    }

    [Fact]
    public async Task A_running_cluster_gets_a_new_address_and_keeps_the_others_where_they_are()
    {
        await using var lab = await LabScope.UpAsync("--vips", "2");
        var holdersBefore = await lab.GetVipHoldersAsync();
        var bundle = await CreateBundleAsync(
            lab,
            "10.77.0.100/24 eth0",
            "vip = 10.77.0.101/24 eth0\nvip = 10.77.0.102/24 eth0\ndrain = 15s\n" + FenceConfig
        );

        var applyResult = await lab.RunDcpAsync("ha1", "cluster", "apply", bundle);

        Assert.Contains("added vip3\n", applyResult.EnsureSuccess().Output, StringComparison.Ordinal);
        Assert.DoesNotContain("removed", applyResult.Output, StringComparison.Ordinal);
        foreach (var host in (string[])["ha1", "ha2"])
            await lab.WaitForStatusAsync(host, status => status.Contains("vip3", StringComparison.Ordinal));
        Assert.Equal(holdersBefore, await lab.GetVipHoldersAsync());
        Assert.Contains(
            "nothing changed",
            (await lab.RunDcpAsync("ha2", "cluster", "apply", bundle)).EnsureSuccess().Output,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Maintenance_and_move_work_and_join_and_leave_use_systemd_if_present()
    {
        await using var lab = await LabScope.UpAsync();
        var bundle = $"/run/dcp-lab/{lab.Name}/cluster.tar";
        (await lab.RunDcpAsync("ha1", "cluster", "maintenance", "on")).EnsureSuccess();
        await lab.WaitForStatusAsync("ha2", status => status.Contains("MAINTENANCE", StringComparison.Ordinal));
        (await lab.RunDcpAsync("ha1", "cluster", "maintenance", "off")).EnsureSuccess();
        await lab.WaitForStatusAsync("ha2", status => !status.Contains("MAINTENANCE", StringComparison.Ordinal));
        await lab.WaitUntilHealthyAsync();

        var holder = (await lab.GetVipHoldersAsync())["vip1"];
        var otherHost = holder == "ha1" ? "ha2" : "ha1";
        (await lab.RunDcpAsync(holder, "cluster", "move", "vip1", otherHost)).EnsureSuccess();
        Assert.True(
            (await lab.GetVipHoldersAsync()).GetValueOrDefault("vip1") == otherHost,
            (await lab.RunAsync("status")).Output
        );
        var unknownNodeMove = await lab.RunDcpAsync(holder, "cluster", "move", "vip1", "ha9");
        Assert.Equal(1, unknownNodeMove.ExitCode);
        Assert.Contains("unknown node 'ha9'; available: ha1, ha2", unknownNodeMove.Error, StringComparison.Ordinal);

        // The lab's hosts have no systemd, so a script logs and executes the calls of systemctl.
        var script = Path.Combine(_directory, "systemctl");
        await File.WriteAllTextAsync(
            script,
            """
            #!/bin/bash
            echo "$*" >>/run/systemctl.log
            end() { pid=$(pidof $1) && kill $pid && while kill -0 $pid 2>/dev/null; do sleep 0.1; done; true; }
            case "$*" in
                'restart corosync') end corosync; setsid corosync -f </dev/null >/dev/null 2>&1 & until corosync-cfgtool -s >/dev/null 2>&1; do sleep 0.1; done ;;
                'stop pacemaker') end pacemakerd ;;
                'start pacemaker') PCMK_logfacility=none PCMK_ipc_type=shared-mem setsid pacemakerd -f </dev/null >/dev/null 2>&1 & ;;
                'disable --now pacemaker') end pacemakerd ;;
                'disable --now corosync') end corosync ;;
            esac
            """,
            TestContext.Current.CancellationToken
        );
        (
            await lab.ExecAsync(
                otherHost,
                "sh",
                "-c",
                $"mkdir -p /run/systemd/system && install -m 755 {script} /usr/sbin/systemctl"
            )
        ).EnsureSuccess();
        (await lab.RunDcpAsync(otherHost, "cluster", "leave")).EnsureSuccess();
        (await lab.RunDcpAsync(otherHost, "cluster", "join", bundle)).EnsureSuccess();
        await lab.WaitUntilHealthyAsync();
        Assert.Equal(
            [
                "disable --now pacemaker",
                "disable --now corosync",
                "stop pacemaker",
                "enable corosync pacemaker",
                "restart corosync",
                "start pacemaker",
            ],
            (await lab.ExecAsync(otherHost, "cat", "/run/systemctl.log"))
                .EnsureSuccess()
                .Output.Split('\n', StringSplitOptions.RemoveEmptyEntries)
        );
    }

    [Fact]
    public async Task A_failed_or_rejected_join_leaves_nothing_behind()
    {
        await using var lab = await LabScope.UpAsync();
        var validBundle = $"/run/dcp-lab/{lab.Name}/cluster.tar";
        var damagedBundle = Path.Combine(_directory, "damaged.tar");
        var content = await File.ReadAllBytesAsync(validBundle, TestContext.Current.CancellationToken);
        content.AsSpan()[content.AsSpan().IndexOf("token: "u8) + 7]++;
        await File.WriteAllBytesAsync(damagedBundle, content, TestContext.Current.CancellationToken);
        var rejectedJoin = await lab.RunDcpAsync("ha2", "cluster", "join", damagedBundle);
        Assert.Equal(1, rejectedJoin.ExitCode);
        Assert.Contains("is damaged", rejectedJoin.Error, StringComparison.Ordinal);

        // If Corosync does not start, the join leaves no file and no daemon behind.
        (await lab.RunDcpAsync("ha2", "cluster", "leave")).EnsureSuccess();
        (
            await lab.ExecAsync(
                "ha2",
                "sh",
                "-c",
                "printf '#!/bin/sh\nexit 1\n' >/run/corosync && chmod 755 /run/corosync && mount --bind /run/corosync /usr/sbin/corosync"
            )
        ).EnsureSuccess();
        var failedJoin = await lab.RunDcpAsync("ha2", "cluster", "join", validBundle);
        Assert.Equal(3, failedJoin.ExitCode);
        Assert.Equal(
            "",
            (
                await lab.ExecAsync(
                    "ha2",
                    "sh",
                    "-c",
                    "ls /etc/corosync/corosync.conf /etc/corosync/authkey 2>/dev/null; pidof corosync pacemakerd"
                )
            ).Output
        );
        (await lab.ExecAsync("ha2", "umount", "/usr/sbin/corosync")).EnsureSuccess();
        (await lab.RunDcpAsync("ha2", "cluster", "join", validBundle)).EnsureSuccess();
        await lab.WaitUntilHealthyAsync();

        // init names an unreachable node, and join rejects a host that is not in the bundle.
        var (_, initResult) = await InitAsync(lab, "10.77.0.100/24 eth0", "node ha3 = 10.77.0.9\nfence = none");
        Assert.Contains("ha3 (10.77.0.9) does not respond to ping", initResult.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("ha2 (", initResult.Error, StringComparison.Ordinal);
        var nonMemberJoin = await lab.RunDcpAsync("client", "cluster", "join", validBundle);
        Assert.Equal(1, nonMemberJoin.ExitCode);
        Assert.Contains(
            "this host has none of the cluster's addresses: ha1 10.77.0.1; ha2 10.77.0.2",
            nonMemberJoin.Error,
            StringComparison.Ordinal
        );

        var foreignApply = await lab.RunDcpAsync(
            "ha1",
            "cluster",
            "apply",
            await CreateBundleAsync(lab, "10.77.0.100/24 eth0", "name = other\nfence = none")
        );
        Assert.Equal(1, foreignApply.ExitCode);
        Assert.Contains("the bundle is for 'other'", foreignApply.Error, StringComparison.Ordinal);
    }

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    private const string FenceConfig = """
        fence ha1 = fence_dcp_lab ip=10.77.0.254 ipport=6230 plug=ha1
        fence ha2 = fence_dcp_lab ip=10.77.0.254 ipport=6230 plug=ha2
        """;

    private async Task AssertJoinRejectedAsync(LabScope lab, int exitCode, string vip, string message)
    {
        var result = await lab.RunDcpAsync("ha1", "cluster", "join", await CreateBundleAsync(lab, vip, "fence = none"));
        Assert.Equal(exitCode, result.ExitCode);
        Assert.Contains(message, result.Error, StringComparison.Ordinal);
    }

    private async Task<string> CreateBundleAsync(LabScope lab, string vip, string extraLines) =>
        (await InitAsync(lab, vip, extraLines)).Bundle;

    private async Task<(string Bundle, ToolResult Init)> InitAsync(
        LabScope lab,
        string vip,
        string extraLines,
        string host = "ha1"
    )
    {
        var config = Path.Combine(_directory, $"{Guid.NewGuid():N}.ini");
        await File.WriteAllTextAsync(
            config,
            $"""
            [databases]
            app = host=10.77.0.200 port=5432 user=app
            [pgbouncer]
            listen_addr = *
            listen_port = 6432
            unix_socket_dir = /run/dcp
            auth_type = any
            logfile = /var/log/dcp.log
            [cluster]
            name = {lab.Name}
            node ha1 = 10.77.0.1
            node ha2 = 10.77.0.2
            token = {LabScope.CorosyncTokenTimeoutMs}ms
            vip = {vip}
            {extraLines}
            """
        );
        var bundle = Path.ChangeExtension(config, "tar");
        return (bundle, (await lab.RunDcpAsync(host, "cluster", "init", config, "-o", bundle)).EnsureSuccess());
    }
}
