using System.Diagnostics;
using System.Text.Json;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Cluster;

/// <summary>
/// Runs each fault once on a real cluster on this machine. Skipped, with the reason, without root or namespaces.
/// </summary>
public sealed class LabTests
{
    [Fact]
    public async Task No_fault_loses_rows_and_the_lab_leaves_nothing_behind()
    {
        await using var lab = await LabScope.UpAsync();
        var secondUp = await lab.RunAsync("up");
        Assert.Equal(1, secondUp.ExitCode);
        Assert.Contains("is already running", secondUp.Error, StringComparison.Ordinal);
        await AssertReachableFromOutsideAsync(lab);
        var file = Path.GetTempFileName();

        // Clients with long time limits: the test checks correctness, not speed, because other tests keep the machine
        // busy.
        var drill = await lab.RunAsync("drill", "--patience", "1000", "--json", file);

        Assert.True(drill.ExitCode == 0, $"{drill.Output}\n{drill.Error}");
        using var report = JsonDocument.Parse(await File.ReadAllTextAsync(file));
        File.Delete(file);
        JsonElement[] rounds = [.. report.RootElement.GetProperty("rounds").EnumerateArray()];
        Assert.Equal(13, rounds.Select(round => round.GetProperty("fault").GetString()).Distinct().Count());
        Assert.All(rounds, round =>
        {
            Assert.Equal(0, round.GetProperty("rowsLost").GetInt32());
            Assert.Equal(0, round.GetProperty("doubleAnswers").GetInt32());
            Assert.True(round.GetProperty("committed").GetInt32() > 0);
        });

        // A busy host must not be treated as dead.
        var soak = await lab.RunAsync("soak", "--minutes", "0.2");
        Assert.True(soak.ExitCode == 0, $"{soak.Output}\n{soak.Error}");
        Assert.Contains("fenced: none", soak.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task VIPs_spread_over_three_hosts_and_move_only_from_a_dead_host()
    {
        await using var lab = await LabScope.UpAsync("--nodes", "3", "--vips", "2", "--ipv6");
        var holdersBefore = await lab.GetVipHoldersAsync();
        Assert.Equal(["vip1", "vip2", "vip3"], holdersBefore.Keys.Order());
        Assert.Equal(3, holdersBefore.Values.Distinct().Count());

        // Pacemaker's own validation accepts the configuration.
        (await lab.ExecAsync(holdersBefore["vip1"], "crm_verify", "--live-check", "-V")).EnsureSuccess();

        // The third VIP is an IPv6 address.
        await AssertRespondsAsync(lab, "10.77.0.100", "10.77.0.101", "fd77::100");
        (await lab.RunAsync("kill", holdersBefore["vip3"])).EnsureSuccess();
        await lab.WaitUntilHealthyAsync();

        var holdersAfter = await lab.GetVipHoldersAsync();
        Assert.Equal(holdersBefore["vip1"], holdersAfter["vip1"]);
        Assert.Equal(holdersBefore["vip2"], holdersAfter["vip2"]);
        Assert.Contains(holdersAfter["vip3"], new[] { holdersBefore["vip1"], holdersBefore["vip2"] });
        await AssertRespondsAsync(lab, "10.77.0.100", "10.77.0.101", "fd77::100");

        // One host of three has no majority: it cannot know whether the others are alive, so it stops its resources.
        // The other two die at once: if only one died, the survivors would fence it, which restarts it.
        string[] otherHosts = [holdersBefore["vip2"], holdersBefore["vip3"]];
        foreach (var killResult in await Task.WhenAll(otherHosts.Select(host => lab.RunAsync("kill", host))))
            killResult.EnsureSuccess();
        await WaitForAsync(
            async () => (await lab.GetVipHoldersAsync()).Count == 0,
            () => "the last host keeps its addresses"
        );
        await lab.WaitForStatusAsync(holdersBefore["vip1"], status =>
            status.Contains("NO QUORUM", StringComparison.Ordinal)
        );
        foreach (var host in otherHosts)
            (await lab.RunAsync("heal", host)).EnsureSuccess();
        await lab.WaitUntilHealthyAsync();
        await AssertRespondsAsync(lab, "10.77.0.100", "10.77.0.101", "fd77::100");
    }

    /// <summary>Checks that SQL and HTTP are reachable from the machine that hosts the lab.</summary>
    private static async Task AssertReachableFromOutsideAsync(LabScope lab)
    {
        using var status = JsonDocument.Parse((await lab.RunAsync("status", "--json")).EnsureSuccess().Output);
        var conninfo = status.RootElement.GetProperty("connect").GetString()!;
        Assert.Equal("42", (await Tool.PsqlAsync(conninfo, "select 42")).EnsureSuccess().Output.Trim());
        using HttpClient httpClient = new();
        var pageUrl = status.RootElement.GetProperty("page").GetString()!;
        Assert.Equal(
            "ready\n",
            await httpClient.GetStringAsync($"{pageUrl}ready", TestContext.Current.CancellationToken)
        );
    }

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("echo no >&2; exit 1", "host-killed", "was not fenced: the fence agent fails")]
    [InlineData("exit 0", "link-cut", "the fence agent falsely reported success")]
    public async Task A_drill_reports_a_fence_agent_that_does_not_fence(
        string fenceScript,
        string fault,
        string verdict
    )
    {
        await using var lab = await LabScope.UpAsync();
        var agent = $"/run/dcp-lab/{lab.Name}/layers/usr/sbin/fence_dcp_lab";
        // Rewritten in place: the hosts' overlay mounts would keep running a file that was moved away.
        DcpBinary.Copy([agent], $"{agent}.true");
        await File.WriteAllTextAsync(
            agent,
            $"""
            #!/bin/sh
            input=$(cat)
            case $input in *action=off* | *action=reboot*) {fenceScript} ;; esac
            printf '%s\n' "$input" | exec /usr/sbin/fence_dcp_lab.true "$@"
            """,
            TestContext.Current.CancellationToken
        );

        var drill = await lab.RunAsync("drill", "--faults", fault, "--patience", "1000");

        Assert.Equal(4, drill.ExitCode);
        Assert.Contains(verdict, drill.Output, StringComparison.Ordinal);
        // The fault is undone all the same.
        await lab.WaitUntilHealthyAsync();
    }

    private static async Task AssertRespondsAsync(LabScope lab, params string[] addresses)
    {
        foreach (var address in addresses)
        {
            // The hosts may be settled before the client has learned the address's new host.
            var output = "";
            await WaitForAsync(
                async () =>
                {
                    var response = await lab.RunDcpAsync(
                        "client",
                        "lab",
                        "sql",
                        "app",
                        "app",
                        address,
                        "6432",
                        "select 42"
                    );
                    output = response.Output + response.Error;
                    return response.Output.Trim() == "42";
                },
                () => $"{address}: {output}"
            );
        }
    }

    private static Task WaitForAsync(Func<Task<bool>> condition, Func<string> failureMessage) =>
        Eventually.TrueAsync(condition, failureMessage, seconds: 120);

    [Fact]
    public async Task Lab_down_cleans_up_after_a_killed_lab_up()
    {
        await using var lab = await LabScope.CreateAsync();
        ProcessStartInfo info = new(await DcpBinary.GetPathAsync(), ["lab", "up", "--name", lab.Name])
        {
            RedirectStandardError = true,
        };
        using var upProcess = Process.Start(info)!;

        // The command prints its first step; by then it has processes, namespaces and files.
        Assert.NotNull(await upProcess.StandardError.ReadLineAsync());
        upProcess.Kill();
        await upProcess.WaitForExitAsync();

        Assert.True(Directory.Exists($"/run/dcp-lab/{lab.Name}"));
    }

    [Theory]
    [InlineData(1, "a lab name must be", "status", "--name", "no/name")]
    [InlineData(1, "there is no lab", "status", "--name", "never-made")]
    [InlineData(2, "--nodes must be 2 or 3", "up", "--nodes", "7")]
    [InlineData(2, "--vips must be between 1 and 4", "up", "--vips", "5")]
    [InlineData(2, "--minutes must be greater than 0", "soak", "--minutes", "0")]
    [InlineData(1, "unknown fault 'flood'", "drill", "--faults", "flood")]
    public async Task Invalid_options_and_missing_labs_are_rejected(
        int exitCode,
        string message,
        params string[] arguments
    )
    {
        var result = await DcpProcess.RunAsync(["lab", .. arguments]);

        Assert.Equal(exitCode, result.ExitCode);
        Assert.Contains(message, result.Error, StringComparison.Ordinal);
    }
}
