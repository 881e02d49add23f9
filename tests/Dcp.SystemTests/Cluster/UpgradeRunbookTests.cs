using System.Runtime.InteropServices;
using Dcp.SystemTests.Packaging;

namespace Dcp.SystemTests.Cluster;

/// <summary>Upgrades a cluster of the last release as docs/upgrading.md says, under load.</summary>
[Trait("Category", "Slow")]
public sealed class UpgradeRunbookTests
{
    /// <summary>
    /// Installs this checkout's package with a link to the last release's binary. An upgrade replaces the link's
    /// target too, as it would replace a real package's binary. The root helper restarts only then.
    /// </summary>
    private const string InstallReleasedScript = """
        set -e; cd /srv
        dpkg-deb --raw-extract dcp_new.deb old
        ln -sf /opt/released/dcp old/usr/bin/dcp
        cp /opt/released/dcp /opt/released/kept
        sed -i '1a [ "$1" != upgrade ] || ln -sf /usr/bin/dcp /opt/released/dcp' old/DEBIAN/postrm
        sed -i 's/^Version:.*/Version: 0~released/' old/DEBIAN/control
        dpkg-deb -Znone --build old old.deb && dpkg --install old.deb
        systemctl disable --now dcp
        echo '"app" "secret"' >>/etc/dcp/userlist.txt
        """;

    private const string LogFile = "/var/log/dcp/dcp.log";

    /// <summary>The service's sandbox suits the native executable, and stops a JIT compiler.</summary>
    private const string AllowJitScript = """
        mkdir -p /etc/systemd/system/dcp.service.d
        printf '[Service]\nMemoryDenyWriteExecute=no\n' >/etc/systemd/system/dcp.service.d/jit.conf
        """;

    /// <summary>Four clients that are in a transaction most of the time, and connect again after each.</summary>
    private const string StartLoadScript = """
        cat >/run/client <<'END'
        until [ -e /run/stop ]; do
            PGPASSWORD=secret /usr/lib/postgresql/*/bin/psql -h 10.0.0.250 -p 6432 -U app -At app \
                -c 'begin; select pg_sleep(0.5)' -c commit || sleep 0.1
        done >>/run/answers 2>&1
        END
        systemd-run --unit=clients bash -c 'for i in 1 2 3 4; do bash /run/client & done; wait'
        """;

    private const string StopLoadScript = """
        touch /run/stop
        while systemctl --quiet is-active clients; do sleep 0.1; done
        cat /run/answers
        """;

    [Theory]
    [InlineData("trixie")]
    [InlineData("bookworm")]
    public async Task A_released_cluster_is_upgraded_node_by_node_with_its_edits(string release)
    {
        var releasedBinary = Environment.GetEnvironmentVariable("DCP_TEST_RELEASED");
        Assert.True(
            File.Exists(releasedBinary),
            "DCP_TEST_RELEASED must name the last release; ./test --slow builds it"
        );
        await using var hosts = await RunbookHosts.StartAsync(release);
        await Task.WhenAll(InstallAsync(hosts[1], releasedBinary), InstallAsync(hosts[2], releasedBinary));
        await SetUpAsync(hosts);
        await hosts.DatabaseHost.RunAsync(StartLoadScript);
        var vipStarts = await CountVipStartsAsync(hosts);
        await PgbenchLoad.StartAsync(hosts);

        await hosts.RunSectionAsync(1, "Upgrade a cluster");
        await AssertMixedClusterWorksAsync(hosts);
        await hosts.RunSectionAsync(2, "Upgrade a cluster");

        await PgbenchLoad.StopAsync(hosts);
        await hosts.AssertInstalledDcpRunsAsync();
        await hosts.AssertNoAlertsAsync();
        Assert.Equal(vipStarts, await CountVipStartsAsync(hosts));
        Assert.Contains(
            "kept /etc/dcp/dcp.ini",
            await hosts[1].RunAsync("dcp cluster join /srv/dcp-cluster.tar"),
            StringComparison.Ordinal
        );
        await hosts.RunOnBothAsync($"{RunbookHosts.ConsoleCommand} SHOW DATABASES | grep reports");
        await hosts.AssertUnprivilegedAsync();
        await hosts.AssertLogRotatesAsync(LogFile);
        await hosts[2].RunAsync("dcp cluster push");

        var outputLines = (await hosts.DatabaseHost.RunAsync(StopLoadScript)).Split('\n');
        foreach (var (line, count) in outputLines.CountBy(line => line))
            TestContext.Current.TestOutputHelper?.WriteLine($"{count} times: {line}");
        Assert.Contains("COMMIT", outputLines);
        Assert.Equal(outputLines.Count(line => line == "BEGIN"), outputLines.Count(line => line == "COMMIT"));

        await AssertVipLeavesRejectedNodeAsync(hosts);

        // ha2 still has the unit that the last release started.
        await hosts.AssertStopSparesLongTransactionAsync();
        await hosts[1].RunAsync("dcp cluster rollback");
        await hosts.WaitUntilHealthyAsync();
        await AssertDowngradeAsync(hosts);
    }

    /// <summary>Each version shows the other one's problems, and accepts its push.</summary>
    private static async Task AssertMixedClusterWorksAsync(RunbookHosts hosts)
    {
        foreach (var (node, other) in ((int, int)[])[(1, 2), (2, 1)])
        {
            await hosts[node].RunAsync($"{RunbookHosts.ConsoleCommand} PAUSE reports");
            await hosts.WaitForProblemAsync(other, $"dcp on ha{node}: ");
            await hosts[node].RunAsync($"{RunbookHosts.ConsoleCommand} RESUME reports");
            await hosts[node].RunAsync("dcp cluster push | grep 'is active on ha1, ha2'");
            await hosts[other].RunAsync("until dcp cluster status; do sleep 1; done");
        }
    }

    private static async Task<string[]> CountVipStartsAsync(RunbookHosts hosts)
    {
        const string Script = "grep 'Result of start operation for vip1' /var/log/pacemaker/pacemaker.log | wc -l";
        var counts = await Task.WhenAll(hosts[1].RunAsync(Script), hosts[2].RunAsync(Script));
        Assert.Contains(counts, count => count != "0");
        return counts;
    }

    private static async Task AssertVipLeavesRejectedNodeAsync(RunbookHosts hosts)
    {
        await hosts[1].RunAsync($"ip address | grep -F {RunbookHosts.Vip}");
        await EditHbaAsync("1i host all all 10.0.0.1/32 reject");
        await hosts.WaitForProblemAsync(2, "the database rejects ha1");
        await hosts[2].RunAsync($"until ip address | grep -F {RunbookHosts.Vip}; do sleep 0.5; done");
        Assert.Equal("1", await hosts.QueryAsync(RunbookHosts.Vip, "app", "secret"));
        Assert.Contains(
            "dcp_cluster_node_fault{node=\"ha1\",reason=\"rejected\"} 1",
            await NodeMetrics.ScrapeAsync(hosts[2]),
            StringComparison.Ordinal
        );
        await EditHbaAsync("1d");
        await hosts.WaitUntilHealthyAsync();

        Task EditHbaAsync(string edit) =>
            hosts.DatabaseHost.RunAsync(
                $"sed -i '{edit}' /etc/postgresql/*/main/pg_hba.conf && systemctl reload postgresql"
            );
    }

    /// <summary>After the runbook's downgrade, the last release can remove a VIP.</summary>
    private static async Task AssertDowngradeAsync(RunbookHosts hosts)
    {
        await hosts.RunOnBothAsync("mv /opt/released/kept /opt/released/dcp && mv /srv/old.deb /srv/dcp_new.deb");
        foreach (var node in (int[])[1, 2])
        {
            await hosts.RunSectionAsync(node, "Downgrade a cluster");
            await hosts.WaitUntilHealthyAsync();
        }

        Assert.Equal("1", await hosts.QueryAsync(RunbookHosts.Vip, "app", "secret"));
        await hosts[1].RunAsync("sed -i 's/^vip = .*/vip = none/' /etc/dcp/dcp.ini && dcp cluster push");
        Assert.DoesNotContain(
            "vip1",
            await hosts[1].RunAsync("cibadmin --query --scope resources"),
            StringComparison.Ordinal
        );
    }

    private static async Task SetUpAsync(RunbookHosts hosts)
    {
        var config = RunbookHosts.GetExampleConfig(LogFile);
        await hosts[1]
            .RunAsync(
                $"set -e; cd /srv; echo '{config}' >dcp.ini; dcp cluster init dcp.ini; scp dcp-cluster.tar ha2:/srv"
            );
        await hosts.RunOnBothAsync("dcp cluster join /srv/dcp-cluster.tar");
        await hosts.WaitUntilHealthyAsync();
        await hosts.RunOnBothAsync(
            $"sed -i 's/^app = .*/&\\nreports = host=10.0.0.11/' /etc/dcp/dcp.ini && {RunbookHosts.ConsoleCommand} RELOAD"
        );
    }

    private static async Task InstallAsync(DebianHost host, string releasedBinary)
    {
        var directory = Path.GetDirectoryName(releasedBinary)!;
        if (File.Exists($"{releasedBinary}.dll"))
        {
            // The quick build needs its assemblies and the .NET runtime.
            var dotnetRoot = Path.GetFullPath("../../..", RuntimeEnvironment.GetRuntimeDirectory());
            await host.CopyAsync(directory, "/opt/released");
            await host.CopyAsync($"{dotnetRoot}/host", "/usr/share/dotnet/host");
            await host.CopyAsync($"{dotnetRoot}/shared", "/usr/share/dotnet/shared");
            await host.RunAsync(AllowJitScript);
        }
        else
            await host.CopyAsync(releasedBinary, "/opt/released/dcp");
        await host.RunAsync(InstallReleasedScript);
    }
}
