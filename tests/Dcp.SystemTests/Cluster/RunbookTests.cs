using Dcp.SystemTests.Packaging;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Cluster;

/// <summary>Runs the commands of docs/cluster-runbook.md as printed, on whole hosts and under load.</summary>
[Trait("Category", "Slow")]
public sealed class RunbookTests
{
    private const string Console = "dcp admin --config /etc/dcp/dcp.ini";

    private const string AddThirdNode = """
        echo 'node ha3 = 10.0.0.3' >>$1
        echo 'fence ha3 = fence_ipmilan ip=10.0.1.3 username=admin password=secret lanplus=1' >>$1
        """;

    /// <summary>The last release in this checkout's package.</summary>
    private const string InstallReleased = """
        set -e; cd /srv
        dpkg-deb --raw-extract dcp_new.deb old
        install -m 755 released old/usr/bin/dcp.old && mv old/usr/bin/dcp.old old/usr/bin/dcp
        sed -i 's/^Version:.*/Version: 0~released/' old/DEBIAN/control
        dpkg-deb -Znone --build old old.deb && dpkg --install old.deb
        systemctl disable --now dcp
        echo '"app" "secret"' >>/etc/dcp/userlist.txt
        """;

    /// <summary>Clients that connect again when they are told to, and note each failed transaction.</summary>
    private const string Reconnecting = """
        while :; do
            PGPASSWORD=secret psql -h 10.0.0.250 -p 6432 -U app -At app \
                -c 'begin; select 1' -c 'select pg_sleep(0.2)' -c commit
        done >>/run/answers 2>&1
        """;

    [Fact]
    public async Task Routine_tasks_fail_no_client()
    {
        await using var hosts = await RunbookHosts.StartAsync();
        await SetUpAsync(hosts);
        await StartLoadAsync(hosts);

        await ChangeSettingAsync(hosts);
        await RotatePasswordAsync(hosts);
        await RotateCertificateAsync(hosts);
        await MakeMistakesAsync(hosts);
        await ChangeNodesAsync(hosts);

        await StopLoadAsync(hosts);
        await hosts[1].RunAsync("dcp cluster move vip1");
        Assert.Equal("1", await hosts.QueryAsync(RunbookHosts.Vip, "reports", "new"));
    }

    [Fact]
    public async Task A_released_cluster_is_upgraded_node_by_node_with_its_edits()
    {
        var released = Environment.GetEnvironmentVariable("DCP_TEST_RELEASED");
        Assert.True(File.Exists(released), "DCP_TEST_RELEASED must name the last release; ./test --slow builds it");
        await using var hosts = await RunbookHosts.StartAsync();
        foreach (var node in (int[])[1, 2])
        {
            await hosts[node].CopyAsync(released, "/srv/released");
            await hosts[node].RunAsync(InstallReleased);
        }

        var config = RunbookHosts.Example.Replace(
            "pool_mode",
            "logfile = /var/log/dcp.log\npool_mode",
            StringComparison.Ordinal
        );
        await hosts[1]
            .RunAsync(
                $"set -e; cd /srv; echo '{config}' >dcp.ini; dcp cluster init dcp.ini; scp dcp-cluster.tar ha2:/srv"
            );
        await OnBothAsync(hosts, "dcp cluster join /srv/dcp-cluster.tar");
        await hosts.WaitUntilHealthyAsync();
        await OnBothAsync(
            hosts,
            $"sed -i 's/^app = .*/&\\nreports = host=10.0.0.11/' /etc/dcp/dcp.ini && {Console} RELOAD"
        );
        await hosts.Database.RunAsync($"systemd-run --unit=load bash -c \"{Reconnecting}\"");

        foreach (var node in (int[])[1, 2])
        {
            await hosts.FollowAsync(node, "Upgrade");
            await hosts.WaitUntilHealthyAsync();
        }

        // The earlier manual's upgrade also ran this.
        Assert.Contains(
            "kept /etc/dcp/dcp.ini",
            await hosts[1].RunAsync("dcp cluster join /srv/dcp-cluster.tar"),
            StringComparison.Ordinal
        );
        await OnBothAsync(hosts, $"{Console} SHOW DATABASES | grep reports");
        await AssertUnprivilegedAsync(hosts[1]);
        await AssertUnprivilegedAsync(hosts[2]);
        await hosts[2].RunAsync($"logrotate --force /etc/logrotate.d/dcp && {Console} RELOAD");
        await Eventually.TrueAsync(async () =>
            (await hosts[2].TryRunAsync("grep reloaded /var/log/dcp.log")).ExitCode == 0
        );
        await hosts[2].RunAsync("dcp cluster push");
        var answers = (await hosts.Database.RunAsync("systemctl stop load; cat /run/answers")).Split('\n');
        Assert.NotEqual(0, answers.Count(line => line == "COMMIT"));
        Assert.InRange(answers.Count(line => line == "BEGIN") - answers.Count(line => line == "COMMIT"), 0, 1);
    }

    private static async Task SetUpAsync(RunbookHosts hosts)
    {
        await hosts.FollowAsync(1, "Set up");
        await hosts.FollowAsync(2, "Set up");
        await hosts.PlanEditAsync(1, "dcp.ini", $"echo '[web]\nlisten = 127.0.0.1:8404\n{RunbookHosts.Example}' >$1");
        await hosts.PlanEditAsync(1, "userlist.txt", """printf '"app" "secret"\n"reports" "old"\n' >>$1""");
        var output = await hosts.FollowAsync(1, "Set up", block: 1);
        Assert.DoesNotMatch("--confirm|cancel_wait_for_all", output);
        await hosts.WaitUntilHealthyAsync();
        await AssertUnprivilegedAsync(hosts[1]);
        await AssertUnprivilegedAsync(hosts[2]);
        await WaitForMetricAsync(hosts[2], "dcp_cluster_vip_up{vip=\"vip1\"} 1");
        await WaitForMetricAsync(hosts[2], "dcp_cluster_quorum 1");

        // The monitor's logins are not logged.
        var logins = await hosts[2].RunAsync("journalctl -u dcp | grep -c 'login attempt'");
        await Delay.ElapseAsync(5000);
        Assert.Equal(logins, await hosts[2].RunAsync("journalctl -u dcp | grep -c 'login attempt'"));
    }

    private static async Task ChangeSettingAsync(RunbookHosts hosts)
    {
        const string Read = $"{Console} SHOW CONFIG | grep max_client_conn";
        await hosts.PlanEditAsync(2, "dcp.ini", "sed -i 's/^max_client_conn.*/max_client_conn = 1234/' $1");
        Assert.Contains(
            "+ [pgbouncer] max_client_conn = 1234",
            await hosts.FollowAsync(2, "Change a setting"),
            StringComparison.Ordinal
        );
        await OnBothAsync(hosts, $"{Read} | grep 1234");
        await hosts.FollowAsync(1, "Change a setting", block: 1);
        await OnBothAsync(hosts, $"{Read} | grep 1000");
    }

    private static async Task RotatePasswordAsync(RunbookHosts hosts)
    {
        await hosts.Database.RunAsync("runuser -u postgres -- psql -c \"alter role reports password 'new'\"");
        await hosts.PlanEditAsync(1, "userlist.txt", """sed -i 's/"old"/"new"/' $1""");
        var output = await hosts.FollowAsync(1, "Rotate a password");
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
    }

    private static async Task RotateCertificateAsync(RunbookHosts hosts)
    {
        const string Create =
            "cd /srv; openssl req -x509 -newkey ed25519 -nodes -keyout server.key -out server.crt -subj";
        await hosts[1].RunAsync($"{Create} /CN=first && cp server.crt server.key /etc/dcp");
        await hosts.PlanEditAsync(
            1,
            "dcp.ini",
            @"sed -i 's:^pool_mode.*:&\nclient_tls_sslmode = prefer\nclient_tls_cert_file = /etc/dcp/server.crt\nclient_tls_key_file = /etc/dcp/server.key:' $1"
        );
        await hosts.FollowAsync(1, "Change a setting");
        await hosts[1].RunAsync($"{Create} /CN=second");
        await hosts.FollowAsync(1, "Rotate a certificate");
        await OnBothAsync(
            hosts,
            "openssl s_client -starttls postgres -connect localhost:6432 </dev/null | grep 'subject=CN *= *second'"
        );
        Assert.Equal("640 root dcp", await hosts[2].RunAsync("stat -c '%a %U %G' /etc/dcp/server.key"));
        await WaitForMetricAsync(hosts[2], "dcp_certificate_expiry_timestamp_seconds{file=\"/etc/dcp/server.crt\"}");
    }

    private static async Task MakeMistakesAsync(RunbookHosts hosts)
    {
        // A bundle from another directory has the cluster's key, and the first bundle undoes nothing.
        await hosts[2].RunAsync("set -e; cd /tmp; dcp cluster init; dcp cluster join dcp-cluster.tar");
        await hosts[1].RunAsync("dcp cluster join /srv/dcp-cluster.tar && grep -q '\"new\"' /etc/dcp/userlist.txt");

        // A file that only one node has keeps all nodes from loading the change.
        await hosts[1].RunAsync("echo '; local' >/etc/local.ini; echo '%include /etc/local.ini' >>/etc/dcp/dcp.ini");
        var rejected = await hosts[1].TryRunAsync("dcp cluster push");
        Assert.Contains("ha2: /etc/dcp/dcp.ini", rejected.Error, StringComparison.Ordinal);
        await hosts[2].RunAsync("! grep local.ini /etc/dcp/dcp.ini");
        await hosts.WaitForProblemAsync(2, "dcp on ha1 has not loaded the current /etc/dcp/dcp.ini");
        await hosts[1].RunAsync("sed -i /local.ini/d /etc/dcp/dcp.ini");

        // An edit on one node is named, and a push from another does not lose it.
        await hosts[2].RunAsync("echo '\"guest\" \"x\"' >>/etc/dcp/userlist.txt && systemctl reload dcp");
        await hosts.WaitForProblemAsync(1, "the nodes serve different versions of /etc/dcp/userlist.txt");
        await WaitForMetricAsync(hosts[1], "dcp_cluster_problem_count{kind=\"config\"} 1");
        Assert.Contains(
            "has its own changes",
            (await hosts[1].TryRunAsync("dcp cluster push")).Error,
            StringComparison.Ordinal
        );
        await hosts[1].RunAsync("dcp cluster push --force");
        await hosts[2].RunAsync("! grep guest /etc/dcp/userlist.txt && grep -r guest /var/lib/pacemaker/dcp/saved");
        await hosts.WaitUntilHealthyAsync();
    }

    private static async Task ChangeNodesAsync(RunbookHosts hosts)
    {
        await hosts.BootAsync(3);
        await hosts.FollowAsync(3, "Set up");
        await hosts.PlanEditAsync(1, "dcp.ini", AddThirdNode);
        await hosts.FollowAsync(1, "Add a node");
        await hosts.WaitUntilHealthyAsync();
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
        await hosts.WaitUntilHealthyAsync();
        await hosts[3].RunAsync("journalctl -u dcp | grep max_client_conn | tail -n 1 | grep 777");

        await hosts.CutPowerAsync(3);
        await hosts.WaitForProblemAsync(1, "ha3 is offline");
        await hosts.BootAsync(3);
        await hosts.FollowAsync(3, "Set up");
        await hosts.FollowAsync(1, "Replace a node");
        await hosts.WaitUntilHealthyAsync();
        Assert.Equal("1", await hosts.QueryAsync("10.0.0.3", "reports", "new"));

        await hosts.PlanEditAsync(1, "dcp.ini", "sed -i '/ ha3 = /d' $1");
        await hosts.FollowAsync(1, "Remove a node");
        await hosts.WaitUntilHealthyAsync();
    }

    /// <summary>pgbench ends with an error if any of its clients gets one.</summary>
    private static async Task StartLoadAsync(RunbookHosts hosts)
    {
        await hosts.Database.RunAsync(
            "echo 'select 1' >/run/query; systemd-run --unit=load --remain-after-exit --setenv=PGPASSWORD=secret "
                + $"/usr/lib/postgresql/15/bin/pgbench -n -c 120 -R 30 -T 3600 -P 1 -f /run/query -h {RunbookHosts.Vip} -p 6432 -U app app"
        );
        await Eventually.MatchAsync(
            () => ReadLoadAsync(hosts),
            log => log.Contains("progress", StringComparison.Ordinal),
            seconds: 180
        );
    }

    private static async Task StopLoadAsync(RunbookHosts hosts)
    {
        await hosts.Database.RunAsync("systemctl kill --signal=ALRM load");
        var log = await Eventually.MatchAsync(
            () => ReadLoadAsync(hosts),
            log => log.Contains("tps = ", StringComparison.Ordinal)
        );
        TestContext.Current.TestOutputHelper?.WriteLine(
            log[log.IndexOf("transaction type", StringComparison.Ordinal)..]
        );
        Assert.DoesNotMatch("error|aborted", log);
    }

    private static Task<string> ReadLoadAsync(RunbookHosts hosts) =>
        hosts.Database.RunAsync("journalctl -u load -o cat");

    /// <summary>dcp has the unit's account and restrictions, and still reaches the other nodes.</summary>
    private static async Task AssertUnprivilegedAsync(DebianHost node)
    {
        var pid = await node.RunAsync("pgrep --full -- 'dcp.ini --[s]upervised'");
        Assert.Equal("dcp dcp.service", await node.RunAsync($"echo $(ps -o user=,unit= -p {pid})"));
        await node.RunAsync($"grep 'NoNewPrivs:.1' /proc/{pid}/status && systemctl reload dcp");
        await Eventually.MatchAsync(
            () => node.RunAsync($"{Console} SHOW NODES"),
            nodes => nodes.Contains("member", StringComparison.Ordinal)
        );
    }

    private static Task<string> WaitForMetricAsync(DebianHost node, string line) =>
        Eventually.MatchAsync(
            () =>
                node.RunAsync(
                    "python3 -c \"import urllib.request as r; print(r.urlopen('http://127.0.0.1:8404/metrics').read().decode())\""
                ),
            page => page.Contains(line, StringComparison.Ordinal)
        );

    private static async Task OnBothAsync(RunbookHosts hosts, string script)
    {
        await hosts[1].RunAsync(script);
        await hosts[2].RunAsync(script);
    }
}
