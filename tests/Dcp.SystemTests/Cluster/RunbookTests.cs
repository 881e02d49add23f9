using Dcp.SystemTests.Packaging;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Cluster;

/// <summary>Runs the commands of docs/cluster-runbook.md as printed, on whole hosts and under load.</summary>
[Trait("Category", "Slow")]
public sealed class RunbookTests
{
    private const string LogFile = "/var/log/dcp/dcp.log";
    private const string ShowLimitCommand = $"{RunbookHosts.ConsoleCommand} SHOW CONFIG | grep max_client_conn";

    /// <summary>Kills a push as soon as Pacemaker has its version.</summary>
    private const string KilledPushScript = """
        mkdir -p /run/killer
        cat >/run/killer/cibadmin <<'END'
        #!/bin/sh
        /usr/sbin/cibadmin "$@" || exit
        [ "$1" != --modify ] || kill -KILL $PPID
        END
        chmod 755 /run/killer/cibadmin
        PATH=/run/killer:$PATH dcp cluster push
        [ $? = 137 ]
        """;

    /// <summary>Holds a push between the nodes' checks and its commit, for as long as /run/held exists.</summary>
    private const string HeldPushScript = """
        mkdir -p /run/holder
        cat >/run/holder/cibadmin <<'END'
        #!/bin/sh
        [ "$1" != --modify ] || { rm "$0"; touch /run/held; }
        while [ -e /run/held ]; do sleep 0.1; done
        exec /usr/sbin/cibadmin "$@"
        END
        chmod 755 /run/holder/cibadmin
        PATH=/run/holder:$PATH dcp cluster push
        """;

    private const string AddThirdNodeScript = """
        echo 'node ha3 = 10.0.0.3' >>$1
        echo 'fence ha3 = fence_ipmilan ip=10.0.1.3 username=admin password=secret lanplus=1' >>$1
        """;

    private const string StartListenerScript = $"""
        systemd-run --setenv=PGPASSWORD=secret psql -h {RunbookHosts.Vip} -p 6432 -U app app \
            -c 'listen news' -c '\! touch /run/listening; sleep 3600'
        until [ -e /run/listening ]; do sleep 0.1; done
        """;

    [Fact]
    public async Task Routine_tasks_fail_no_client_and_leave_no_alert()
    {
        await using var hosts = await RunbookHosts.StartAsync();
        await SetUpAsync(hosts);
        await PgbenchLoad.StartAsync(hosts);

        await ChangeSettingAsync(hosts);
        await RotatePasswordAsync(hosts);
        await RotateCertificateAsync(hosts);
        await hosts.AssertLogRotatesAsync(LogFile);
        await MakeConfigMistakesAsync(hosts);
        await UseWrongBundlesAsync(hosts);
        await InterruptPushAsync(hosts);
        await ChangeNodesAsync(hosts);

        await PgbenchLoad.StopAsync(hosts);
        await hosts[1].RunAsync("dcp cluster move vip1");
        Assert.Equal("1", await hosts.QueryAsync(RunbookHosts.Vip, "reports", "new"));
        await hosts.AssertNoAlertsAsync();
    }

    [Fact]
    public async Task A_package_upgrade_keeps_TLS_clients_and_the_service()
    {
        const string ShowService = "systemctl show --property=MainPID,ActiveState dcp";
        await using var hosts = await RunbookHosts.StartAsync();
        await SetUpAsync(hosts);
        await RotateCertificateAsync(hosts);
        await hosts[1].RunAsync("dcp cluster move vip1 ha1");
        await hosts.RunOnBothAsync(RunbookHosts.RaiseVersionScript);
        await PgbenchLoad.StartAsync(hosts);
        await hosts.DatabaseHost.RunAsync(StartListenerScript);
        var service = await hosts[1].RunAsync(ShowService);

        var output = await hosts.RunSectionAsync(1, "Upgrade a cluster");
        await hosts.RunSectionAsync(2, "Upgrade a cluster");

        var kill = output.Split('"').Single(text => text.StartsWith("kill ", StringComparison.Ordinal));
        await hosts[1].RunAsync($"{kill}; while [ -e /proc/{kill[5..]} ]; do sleep 0.1; done");
        Assert.Equal(service, await hosts[1].RunAsync(ShowService));
        await hosts.AssertInstalledDcpRunsAsync();
        await hosts.AssertUnprivilegedAsync();
        await hosts.AssertNoAlertsAsync();
        await PgbenchLoad.StopAsync(hosts);
    }

    [Fact]
    public async Task Behind_a_load_balancer_a_restart_lets_a_long_transaction_commit()
    {
        await using var hosts = await RunbookHosts.StartAsync();
        await SetUpAsync(hosts);

        await hosts.AssertStopSparesLongTransactionAsync();
    }

    [Fact]
    public async Task Only_a_cold_restart_changes_the_account()
    {
        const string ShowPooler = $"ps -o user=,pid= -p $({RunbookHosts.ListPoolers})";
        await using var hosts = await RunbookHosts.StartAsync();
        await SetUpAsync(hosts);

        // A node lacks this file if its account could not use the configuration at the join.
        await hosts[2]
            .RunAsync("systemctl stop pacemaker && rm /etc/corosync/dcp-account && systemctl start pacemaker");
        await hosts.WaitForProblemAsync(1, "dcp on ha2 runs as root");
        var pooler = await hosts[2].RunAsync(ShowPooler);
        Assert.StartsWith("root ", pooler, StringComparison.Ordinal);

        var refusal = await hosts.RunSectionAsync(2, "Upgrade a cluster", exitCode: 1);

        Assert.Contains("cannot change dcp's account; use 'dcp cluster restart'", refusal, StringComparison.Ordinal);
        Assert.Equal(pooler, await hosts[2].RunAsync(ShowPooler));
        await hosts.RunSectionAsync(2, "Upgrade a cluster", block: 1);
        await hosts.AssertUnprivilegedAsync();
        await hosts.RunSectionAsync(2, "Upgrade a cluster");
    }

    [Theory]
    [InlineData(1, 2)]
    [InlineData(2, 1)]
    public async Task With_a_quorum_device_over_TLS_either_node_fails_over_without_a_delay(int victim, int survivor)
    {
        await using var hosts = await RunbookHosts.StartAsync();
        await SetUpAsync(hosts);
        await hosts.DatabaseHost.RunAsync(
            "ip address add 10.0.0.9/24 dev eth0 && install -D -m 600 ~/key.pub ~/.ssh/authorized_keys"
        );
        await hosts[1].RunAsync($"dcp cluster move vip1 ha{victim}");
        await PgbenchLoad.StartAsync(hosts);

        await hosts.PlanEditAsync(1, "dcp.ini", "echo 'qnetd = 10.0.0.9 tls' >>$1");
        await hosts.RunSectionAsync(1, "Add a quorum device");
        await hosts.AssertNoAlertsAsync();
        await hosts.RunOnBothAsync("corosync-qdevice-tool -sv | grep 'TLS active:.*Yes'");
        await hosts[1].RunAsync("! cibadmin --query --scope resources | grep pcmk_delay");

        await hosts.DatabaseHost.RunAsync("systemctl stop corosync-qnetd");
        await hosts.WaitForProblemAsync(1, "the quorum device is not responding");
        await hosts.DatabaseHost.RunAsync("systemctl start corosync-qnetd");
        await hosts.RunOnBothAsync("until dcp cluster status; do sleep 1; done");
        await PgbenchLoad.StopAsync(hosts);

        await hosts.CutPowerAsync(victim);
        await hosts[survivor].RunAsync($"until ip address | grep -F {RunbookHosts.Vip}; do sleep 0.5; done");
        await Eventually.MatchAsync(() => hosts.QueryAsync(RunbookHosts.Vip, "app", "secret"), answer => answer == "1");
    }

    [Fact]
    public async Task Each_fault_of_a_cluster_raises_only_its_own_alerts()
    {
        const string SetVipRole = "crm_resource --resource vip1 --meta --set-parameter target-role --parameter-value";
        await using var hosts = await RunbookHosts.StartAsync();
        await SetUpAsync(hosts);
        await hosts.BootAsync(3);
        await hosts.RunSectionAsync(3, "Set up");
        await hosts.PlanEditAsync(1, "dcp.ini", AddThirdNodeScript);
        await hosts.RunSectionAsync(1, "Add a node");
        await hosts.AssertNoAlertsAsync(nodeCount: 3);

        await hosts[1].RunAsync($"{SetVipRole} Stopped");
        await NodeMetrics.WaitForAlertsAsync(hosts[1], "DcpClusterVipDown");
        await hosts[1].RunAsync($"{SetVipRole} Started");

        await hosts[1].RunAsync("crm_attribute --name stonith-enabled --update false");
        await NodeMetrics.WaitForAlertsAsync(hosts[1], "DcpClusterCannotFence");
        await hosts[1].RunAsync("crm_attribute --name stonith-enabled --update true");

        await hosts[2].RunAsync("echo '\"guest\" \"x\"' >>/etc/dcp/userlist.txt && systemctl reload dcp");
        await NodeMetrics.WaitForAlertsAsync(hosts[1], "DcpClusterConfigDiffers");

        await hosts[2].RunAsync("systemctl stop pacemaker corosync");
        await NodeMetrics.WaitForAlertsAsync(hosts[1], "DcpClusterDegraded");

        // Pacemaker would stop dcp within seconds, and with it the metrics.
        await hosts[1].RunAsync("crm_attribute --name no-quorum-policy --update freeze");
        await hosts[3].RunAsync("systemctl stop pacemaker corosync");

        // The missing nodes and the lost quorum each raise the warning.
        await NodeMetrics.WaitForAlertsAsync(
            hosts[1],
            "DcpClusterDegraded",
            "DcpClusterDegraded",
            "DcpClusterNoQuorum"
        );
    }

    private static async Task SetUpAsync(RunbookHosts hosts)
    {
        await hosts.RunSectionAsync(1, "Set up");
        await hosts.RunSectionAsync(2, "Set up");
        await hosts.PlanEditAsync(1, "dcp.ini", $"echo '{RunbookHosts.GetExampleConfig(LogFile)}' >$1");
        await hosts.PlanEditAsync(1, "userlist.txt", """printf '"app" "secret"\n"reports" "old"\n' >>$1""");
        var output = await hosts.RunSectionAsync(1, "Set up", block: 1);
        Assert.DoesNotMatch("--confirm|cancel_wait_for_all", output);
        await hosts.AssertNoAlertsAsync();
        await hosts.AssertUnprivilegedAsync();
        await WaitForMetricAsync(hosts[2], "dcp_cluster_vip_up{vip=\"vip1\"} 1");
        await WaitForMetricAsync(hosts[2], "dcp_cluster_quorum 1");

        // The monitor's logins are not logged.
        var loginCount = await hosts[2].RunAsync("journalctl -u dcp | grep -c 'login attempt'");
        await Delay.ElapseAsync(5000);
        Assert.Equal(loginCount, await hosts[2].RunAsync("journalctl -u dcp | grep -c 'login attempt'"));
    }

    private static async Task ChangeSettingAsync(RunbookHosts hosts)
    {
        await hosts.PlanEditAsync(2, "dcp.ini", "sed -i 's/^max_client_conn.*/max_client_conn = 1234/' $1");
        Assert.Contains(
            "+ [pgbouncer] max_client_conn = 1234",
            await hosts.RunSectionAsync(2, "Change a setting"),
            StringComparison.Ordinal
        );
        await hosts.RunOnBothAsync($"{ShowLimitCommand} | grep 1234");
        await hosts.AssertNoAlertsAsync();

        // A repeated push does not become the previous version.
        Assert.Contains("no file changes", await hosts[2].RunAsync("dcp cluster push"), StringComparison.Ordinal);
        await hosts.RunSectionAsync(1, "Change a setting", block: 1);
        await hosts.RunOnBothAsync($"{ShowLimitCommand} | grep 1000");
        await hosts.AssertNoAlertsAsync();
    }

    private static async Task RotatePasswordAsync(RunbookHosts hosts)
    {
        await hosts.DatabaseHost.RunAsync("runuser -u postgres -- psql -c \"alter role reports password 'new'\"");
        await hosts.PlanEditAsync(1, "userlist.txt", """sed -i 's/"old"/"new"/' $1""");
        var output = await hosts.RunSectionAsync(1, "Rotate a password");
        Assert.Contains("~ user \"reports\"", output, StringComparison.Ordinal);
        foreach (var address in (string[])["10.0.0.1", "10.0.0.2"])
        {
            Assert.Equal("1", await hosts.QueryAsync(address, "reports", "new"));
            Assert.Contains(
                "authentication failed",
                await hosts.QueryAsync(address, "reports", "old"),
                StringComparison.Ordinal
            );
        }

        await hosts.AssertNoAlertsAsync();
    }

    private static async Task RotateCertificateAsync(RunbookHosts hosts)
    {
        const string CreateCertCommand =
            "cd /srv; openssl req -x509 -newkey rsa:2048 -nodes -keyout dcp.key -out dcp.crt -subj";
        await hosts[1].RunAsync($"{CreateCertCommand} /CN=first && install -D -t /etc/dcp/certs dcp.crt dcp.key");
        await hosts.PlanEditAsync(
            1,
            "dcp.ini",
            @"sed -i 's:^pool_mode.*:&\nclient_tls_sslmode = prefer\nclient_tls_cert_file = /etc/dcp/certs/dcp.crt\nclient_tls_key_file = /etc/dcp/certs/dcp.key:' $1"
        );
        await hosts.RunSectionAsync(1, "Change a setting");
        await hosts[1].RunAsync($"{CreateCertCommand} /CN=second");

        // The new certificate does not fit the old key.
        await hosts[1].RunAsync("cp /srv/dcp.crt /etc/dcp/certs && ! dcp cluster push");
        await hosts.RunSectionAsync(1, "Rotate a certificate");
        await hosts.RunOnBothAsync(
            "openssl s_client -starttls postgres -connect localhost:6432 </dev/null | grep 'subject=CN *= *second'"
        );
        Assert.Equal("640 root dcp", await hosts[2].RunAsync("stat -c '%a %U %G' /etc/dcp/certs/dcp.key"));
        await WaitForMetricAsync(hosts[2], "dcp_certificate_expiry_timestamp_seconds{file=\"/etc/dcp/certs/dcp.crt\"}");
        await hosts.AssertNoAlertsAsync();
    }

    private static async Task MakeConfigMistakesAsync(RunbookHosts hosts)
    {
        // A file that only one node has keeps all nodes from loading the change.
        await hosts[1].RunAsync("echo '; local' >/etc/local.ini; echo '%include /etc/local.ini' >>/etc/dcp/dcp.ini");
        var rejectedPush = await hosts[1].TryRunAsync("dcp cluster push");
        Assert.Contains("ha2: /etc/dcp/dcp.ini", rejectedPush.Error, StringComparison.Ordinal);
        await hosts[2].RunAsync("! grep local.ini /etc/dcp/dcp.ini");
        await hosts.WaitForProblemAsync(2, "dcp on ha1 has not loaded the current /etc/dcp/dcp.ini");
        await hosts[1].RunAsync("sed -i /local.ini/d /etc/dcp/dcp.ini");

        // An edit on one node is reported as a problem, and a push from another node does not lose the edit.
        await hosts[2].RunAsync("echo '\"guest\" \"x\"' >>/etc/dcp/userlist.txt && systemctl reload dcp");
        await hosts.WaitForProblemAsync(1, "the nodes serve different versions of /etc/dcp/userlist.txt");
        await WaitForMetricAsync(hosts[1], "dcp_cluster_problem_count{kind=\"config\"} 1");
        await NodeMetrics.WaitForAlertsAsync(hosts[1], "DcpClusterConfigDiffers");
        Assert.Contains(
            "has its own changes",
            (await hosts[1].TryRunAsync("dcp cluster push")).Error,
            StringComparison.Ordinal
        );
        await hosts[1].RunAsync("dcp cluster push --force");
        await hosts[2].RunAsync("! grep guest /etc/dcp/userlist.txt && grep -r guest /var/lib/pacemaker/dcp/saved");
        await hosts.AssertNoAlertsAsync();
    }

    private static async Task UseWrongBundlesAsync(RunbookHosts hosts)
    {
        // A bundle from another directory has the cluster's key, and the first bundle undoes nothing.
        const string InitJoinApply =
            "dcp cluster init; dcp cluster join dcp-cluster.tar; dcp cluster apply dcp-cluster.tar";
        await hosts[2].RunAsync($"set -e; cd /tmp; {InitJoinApply}; {InitJoinApply}");
        await hosts[1].RunAsync("dcp cluster join /srv/dcp-cluster.tar && grep -q '\"new\"' /etc/dcp/userlist.txt");

        // A host that is not a member cannot know the key.
        await hosts.BootAsync(3);
        await hosts.RunSectionAsync(3, "Set up");
        await hosts[3]
            .RunAsync(
                $"set -e; cd /tmp; echo '{RunbookHosts.GetExampleConfig(LogFile)}' >dcp.ini; dcp cluster init dcp.ini"
            );
        const string DaemonPidsCommand = "pidof corosync pacemakerd";
        var daemonPids = await hosts[1].RunAsync(DaemonPidsCommand);
        var rejectedJoin = await hosts[1].TryRunAsync("ssh ha3 cat /tmp/dcp-cluster.tar | dcp cluster join -");
        Assert.Contains("has a different key than the cluster", rejectedJoin.Error, StringComparison.Ordinal);
        Assert.Equal(daemonPids, await hosts[1].RunAsync(DaemonPidsCommand));
    }

    private static async Task InterruptPushAsync(RunbookHosts hosts)
    {
        await hosts[1]
            .RunAsync($"sed -i 's/^max_client_conn.*/max_client_conn = 888/' /etc/dcp/dcp.ini\n{KilledPushScript}");
        foreach (var node in (int[])[1, 2])
            await Eventually.MatchAsync(
                () => hosts[node].RunAsync(ShowLimitCommand),
                row => row.Contains("888", StringComparison.Ordinal)
            );
        await hosts.AssertNoAlertsAsync();
    }

    private static async Task ChangeNodesAsync(RunbookHosts hosts)
    {
        await hosts.PlanEditAsync(1, "dcp.ini", AddThirdNodeScript);
        await hosts.RunSectionAsync(1, "Add a node");
        await hosts.AssertNoAlertsAsync(nodeCount: 3);
        Assert.Equal("1", await hosts.QueryAsync("10.0.0.3", "reports", "new"));

        // A node that is away during a push never serves the old files again.
        await hosts[3].RunAsync("systemctl stop pacemaker corosync");
        await hosts[1]
            .RunAsync("sed -i 's/^max_client_conn.*/max_client_conn = 777/' /etc/dcp/dcp.ini && dcp cluster push");
        Assert.Contains(
            "would lose quorum",
            (await hosts[2].TryRunAsync("dcp cluster leave")).Error,
            StringComparison.Ordinal
        );
        await hosts[3].RunAsync("systemctl start pacemaker");
        await hosts.AssertNoAlertsAsync(nodeCount: 3);
        await hosts[3].RunAsync("journalctl -u dcp | grep max_client_conn | tail -n 1 | grep 777");

        await PushToReadOnlyNodeAsync(hosts);
        await CutPowerDuringPushAsync(hosts);
        await hosts.WaitForProblemAsync(1, "ha3 is offline");
        await hosts.BootAsync(3);
        await hosts.RunSectionAsync(3, "Set up");
        await hosts.RunSectionAsync(1, "Replace a node");
        await hosts.AssertNoAlertsAsync(nodeCount: 3);
        Assert.Equal("1", await hosts.QueryAsync("10.0.0.3", "reports", "new"));
        await hosts[3].RunAsync($"{ShowLimitCommand} | grep 555");

        await hosts.PlanEditAsync(1, "dcp.ini", "sed -i '/ ha3 = /d' $1");
        await hosts.RunSectionAsync(1, "Remove a node");
        await hosts.AssertNoAlertsAsync();
    }

    private static async Task PushToReadOnlyNodeAsync(RunbookHosts hosts)
    {
        await hosts[3].RunAsync("mount --bind --read-only /etc/dcp /etc/dcp");
        await hosts[1].RunAsync("sed -i 's/^max_client_conn.*/max_client_conn = 666/' /etc/dcp/dcp.ini");

        var push = await hosts[1].TryRunAsync("dcp cluster push");

        Assert.Matches("(?s)ha3: .*nothing was changed", push.Error);
        await hosts.RunOnBothAsync($"{ShowLimitCommand} | grep 777");
        await hosts[1].RunAsync("grep 'max_client_conn = 666' /etc/dcp/dcp.ini");
        await hosts[3].RunAsync("umount --lazy /etc/dcp");
    }

    private static async Task CutPowerDuringPushAsync(RunbookHosts hosts)
    {
        var push = hosts[1]
            .RunAsync($"sed -i 's/^max_client_conn.*/max_client_conn = 555/' /etc/dcp/dcp.ini\n{HeldPushScript}");
        await Eventually.CompletedOrTrueAsync(push, async () =>
            (await hosts[1].TryRunAsync("ls /run/held")).ExitCode == 0
        );

        await hosts.CutPowerAsync(3);
        await hosts[1].RunAsync("rm /run/held");

        Assert.Matches("(?s)valid on ha1, ha2, ha3\n.* is active on ha1, ha2\nha3 is away", await push);
        await hosts.RunOnBothAsync($"{ShowLimitCommand} | grep 555");
    }

    private static Task<string> WaitForMetricAsync(DebianHost node, string line) =>
        Eventually.MatchAsync(
            () => NodeMetrics.ScrapeAsync(node),
            page => page.Contains(line, StringComparison.Ordinal)
        );
}
