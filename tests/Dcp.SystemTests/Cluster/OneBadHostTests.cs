using System.Text.RegularExpressions;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Cluster;

/// <summary>
/// A fault on one host must not affect the others. Tested with a real Pacemaker, which may stop a resource on all hosts
/// because of the result that an agent returns on one of them.
/// </summary>
public sealed class OneBadHostTests
{
    private static readonly TimeSpan RecoveryTimeout = TimeSpan.FromMinutes(4);

    /// <summary>
    /// Pairs of scripts: one breaks a host in a way that affects dcp's next start, and one repairs it.
    /// </summary>
    private static readonly (string Name, string Break, string Repair)[] Faults =
    [
        ("no file", "mv /etc/dcp/dcp.ini /etc/dcp/away", "mv /etc/dcp/away /etc/dcp/dcp.ini"),
        (
            "a slip in the file",
            "cp /etc/dcp/dcp.ini /etc/dcp/away && echo 'listen_prot = 1' >>/etc/dcp/dcp.ini && echo 'pool_mode = sometimes' >>/etc/dcp/dcp.ini",
            "mv /etc/dcp/away /etc/dcp/dcp.ini"
        ),
        (
            "a program that says 'wrongly configured'",
            "printf '#!/bin/sh\\nexit 6\\n' >/run/old && chmod 755 /run/old && mount --bind /run/old $DCP",
            "umount $DCP"
        ),
        (
            "a program that is half there",
            "printf '\\177ELF' >/run/half && chmod 755 /run/half && mount --bind /run/half $DCP",
            "umount $DCP"
        ),
        (
            "a full /run",
            "mount -o remount,size=2m /run && ! dd if=/dev/zero of=/run/fill bs=4k 2>/dev/null",
            "rm /run/fill && mount -o remount,size=1g /run"
        ),
        (
            "a full disk for the log",
            "mount -t tmpfs -o size=64k tmpfs /var/log && ! dd if=/dev/zero of=/var/log/fill bs=4k 2>/dev/null",
            "umount -l /var/log"
        ),
    ];

    [Fact]
    [Trait("Category", "Slow")]
    public async Task With_any_fault_on_one_host_the_other_serves_and_recovery_is_automatic()
    {
        await using var lab = await LabScope.UpAsync();
        var goodHost = (await lab.GetVipHoldersAsync())["vip1"];
        var badHost = goodHost == "ha1" ? "ha2" : "ha1";
        foreach (var (name, breakScript, repairScript) in Faults)
        {
            var poolerPid = await GetPoolerPidAsync(lab, goodHost);
            await ShellAsync(lab, badHost, breakScript);
            await KillPoolerAsync(lab, badHost);

            // Long enough for Pacemaker to notice the crash and to decide; whatever it decides, clients are served.
            for (var i = 0; i < 10; i++)
            {
                await Delay.ElapseAsync(500);
                Assert.True(await GetQueryErrorAsync(lab) is null, $"{name}: {await GetQueryErrorAsync(lab)}");
            }

            Assert.True(poolerPid == await GetPoolerPidAsync(lab, goodHost), $"{name}: dcp was ended on the good host");
            Assert.Equal(goodHost, (await lab.GetVipHoldersAsync()).GetValueOrDefault("vip1"));
            await ShellAsync(lab, badHost, repairScript);
            await lab.WaitUntilHealthyAsync();
        }

        Assert.False(File.Exists($"/run/dcp-lab/{lab.Name}/fence.log"), "a host was fenced for its files");
    }

    [Fact]
    public async Task An_address_moves_to_a_host_that_serves_clients()
    {
        await using var lab = await LabScope.UpAsync();
        var goodHost = (await lab.GetVipHoldersAsync())["vip1"];
        var badHost = goodHost == "ha1" ? "ha2" : "ha1";

        // A host with a different port gets the VIP only while no other host has a running dcp.
        await ShellAsync(lab, badHost, "sed -i 's/^listen_port = 6432/listen_port = 6433/' /etc/dcp/dcp.ini");
        await KillPoolerAsync(lab, badHost);
        await WaitUntilAsync(
            async () => await HasAttributeAsync(lab, badHost, "dcp-port", "6433"),
            "no word of the other port"
        );
        await KillPoolerAsync(lab, goodHost);
        await WaitUntilAsync(
            async () =>
                (await lab.GetVipHoldersAsync()).GetValueOrDefault("vip1") == goodHost
                && await GetQueryErrorAsync(lab) is null,
            "the address is not where its port is"
        );
        await ShellAsync(lab, badHost, "sed -i 's/^listen_port = 6433/listen_port = 6432/' /etc/dcp/dcp.ini");
        await KillPoolerAsync(lab, badHost);
        await lab.WaitUntilHealthyAsync();

        // The VIP leaves a host that cannot reach the database. If neither host can, the VIP stays and queries wait.
        (await lab.RunAsync("cut", goodHost, "db")).EnsureSuccess();
        await WaitUntilAsync(
            async () => (await lab.GetVipHoldersAsync()).GetValueOrDefault("vip1") == badHost,
            "the address stays without a database"
        );
        (await lab.RunAsync("cut", badHost, "db")).EnsureSuccess();
        await WaitUntilAsync(
            async () => await HasAttributeAsync(lab, badHost, "dcp-database", "0"),
            "nobody misses the database"
        );
        var pendingQuery = GetQueryErrorAsync(lab);
        for (var i = 0; i < 8; i++)
        {
            await Delay.ElapseAsync(1000);
            Assert.Equal(badHost, (await lab.GetVipHoldersAsync()).GetValueOrDefault("vip1"));
        }

        Assert.False(pendingQuery.IsCompleted);
        (await lab.RunAsync("heal", goodHost)).EnsureSuccess();
        (await lab.RunAsync("heal", badHost)).EnsureSuccess();
        await pendingQuery;
        await lab.WaitUntilHealthyAsync();
        Assert.Null(await GetQueryErrorAsync(lab));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_VIP_that_is_moved_to_a_host_right_after_its_boot_stays_there()
    {
        await using var lab = await LabScope.UpAsync();
        var oldHost = (await lab.GetVipHoldersAsync())["vip1"];
        var newHost = oldHost == "ha1" ? "ha2" : "ha1";
        var isRunning = $"\n{newHost}: online, .*pooler";
        (await lab.RunAsync("kill", newHost)).EnsureSuccess();
        await lab.WaitForStatusAsync(oldHost, status => !Regex.IsMatch(status, isRunning));
        await lab.WaitForStatusAsync(oldHost, status =>
            Regex.IsMatch(status, isRunning) && !status.Contains("dcp is not running", StringComparison.Ordinal)
        );

        (await lab.RunDcpAsync(oldHost, "cluster", "move", "vip1", newHost)).EnsureSuccess();

        await lab.WaitUntilHealthyAsync();
        Assert.Equal(newHost, (await lab.GetVipHoldersAsync())["vip1"]);
    }

    private static async Task ShellAsync(LabScope lab, string host, string script) =>
        (await lab.ExecAsync(host, "env", $"DCP={await DcpBinary.GetPathAsync()}", "sh", "-c", script)).EnsureSuccess();

    /// <summary>Kills the supervisor and its child, as if both had crashed.</summary>
    private static Task KillPoolerAsync(LabScope lab, string host) =>
        ShellAsync(lab, host, "kill -9 -$(pgrep -o -f ' supervise /etc/dcp/dcp.ini')");

    private static async Task<string> GetPoolerPidAsync(LabScope lab, string host) =>
        (await lab.ExecAsync(host, "pgrep", "-f", " serve /etc/dcp/dcp.ini")).EnsureSuccess().Output.Trim();

    private static async Task<bool> HasAttributeAsync(LabScope lab, string host, string name, string value) =>
        (await lab.ExecAsync(host, "attrd_updater", "-Q", "-n", name, "-N", host)).Output.Contains(
            $"value=\"{value}\"",
            StringComparison.Ordinal
        );

    /// <summary>Runs a query through the VIP. Returns null on success, otherwise the output.</summary>
    private static async Task<string?> GetQueryErrorAsync(LabScope lab)
    {
        var response = await lab.RunDcpAsync("client", "lab", "sql", "app", "app", "10.77.0.100", "6432", "select 42");
        return response.Output.Trim() == "42" ? null : response.Output + response.Error;
    }

    private static Task WaitUntilAsync(Func<Task<bool>> condition, string failureMessage) =>
        Eventually.TrueAsync(condition, () => failureMessage, (int)RecoveryTimeout.TotalSeconds);
}
