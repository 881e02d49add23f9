using System.Runtime.CompilerServices;
using Dcp.SystemTests.Runbook;
using Dcp.SystemTests.Support;
using Dcp.SystemTests.Support.Patroni;

namespace Dcp.SystemTests.LoadBalancing;

/// <summary>
/// dcp with the configuration of docs/load-balancing.md#patroni, in front of Patroni, while hosts fail. A row whose
/// commit a client sees confirmed after the fault must never be lost, however long the failover takes. Rows that the
/// old primary had confirmed before, and not yet sent to a standby, are lost with any pooler. <c>./test --slow --filter
/// PatroniTests</c> prints the stats, a row for each fault.
/// </summary>
[Trait("Category", "Slow")]
public sealed class PatroniTests(ITestOutputHelper output)
{
    private static readonly TimeSpan s_freezeDuration = TimeSpan.FromSeconds(40);

    [Fact]
    public Task A_switchover_loses_no_confirmed_commit() =>
        RunAsync(
            async (cluster, pooler, load, primary) =>
            {
                await cluster.SwitchOverAsync(primary);
                load.RecordFault();
                var newPrimary = await cluster.WaitForNewPrimaryAsync(primary);
                await cluster.WaitUntilHealthyAsync();

                // Reads leave the new primary for the standbys.
                await pooler.WaitForConsoleAsync("SHOW SERVERS", servers =>
                    !servers.Split('\n').Any(line => line.Contains("|app_ro|") && line.Contains(newPrimary.Address))
                );
            }
        );

    [Fact]
    public async Task The_manuals_switchover_fails_no_write()
    {
        var stats = await RunAsync(
            async (_, pooler, load, primary) =>
            {
                var script = OperatedSite
                    .GetSample("load-balancing.md", "Switchovers")
                    .Text.Replace(
                        "dcp switchover",
                        $"'{await DcpBinary.GetPathAsync()}' switchover -c {pooler.Directory}/pooler.ini",
                        StringComparison.Ordinal
                    )
                    .Replace("patronictl", $"patronictl -c {primary.ConfigFile}", StringComparison.Ordinal)
                    .Replace("--force", $"--force --master {primary.Name}", StringComparison.Ordinal);
                load.RecordFault();
                output.WriteLine(
                    (await Tool.RunAsync("env", ["LC_ALL=C.UTF-8", "sh", "-c", script])).EnsureSuccess().Output
                );
            }
        );

        Assert.Equal((0, 0), (stats.FailedWrites, stats.UnreplicatedRows));
    }

    [Fact]
    public Task A_killed_primary_loses_no_later_commit() =>
        RunAsync(
            async (cluster, _, load, primary) =>
            {
                primary.Kill();
                load.RecordFault();
                await cluster.WaitForNewPrimaryAsync(primary);
            }
        );

    [Fact]
    public Task A_primary_that_freezes_and_resumes_loses_no_later_commit() =>
        RunAsync(
            async (cluster, _, load, primary) =>
            {
                primary.Freeze(true);
                load.RecordFault();
                var freezeDelay = Delay.ElapseAsync(s_freezeDuration);
                await cluster.WaitForNewPrimaryAsync(primary);
                await freezeDelay;
                primary.Freeze(false);
                await cluster.WaitUntilHealthyAsync();
            }
        );

    [Fact]
    public Task A_frozen_postmaster_with_working_sessions_loses_no_later_commit() =>
        RunAsync(
            async (_, _, load, primary) =>
            {
                primary.FreezePostmaster(true);
                load.RecordFault();
                await Delay.ElapseAsync(s_freezeDuration);
                primary.FreezePostmaster(false);
            }
        );

    [Fact]
    public Task A_killed_standby_loses_no_commit() =>
        RunAsync(
            async (cluster, _, load, primary) =>
            {
                cluster.Hosts.First(host => !ReferenceEquals(host, primary)).Kill();
                load.RecordFault();
                await Delay.ElapseAsync(TimeSpan.FromSeconds(10));
            }
        );

    [Fact]
    public Task Standbys_that_stop_replaying_lose_no_commit() =>
        RunAsync(
            async (cluster, _, load, primary) =>
            {
                var standbys = cluster.Hosts.Where(host => !ReferenceEquals(host, primary)).ToArray();
                foreach (var standby in standbys)
                    standby.FreezeReplay(true);
                load.RecordFault();
                await Delay.ElapseAsync(TimeSpan.FromSeconds(30));
                foreach (var standby in standbys)
                    standby.FreezeReplay(false);
            }
        );

    [Fact]
    public async Task On_each_path_a_standby_is_a_problem_only_while_its_PostgreSQL_is_down()
    {
        await using var cluster = await PatroniCluster.StartAsync();
        var primary = await cluster.WaitForPrimaryAsync();
        var standby = cluster.Hosts.First(host => !ReferenceEquals(host, primary));
        string[] paths = ["/primary", "/replica", "/read-only?lag=100kB", "/health", "/readiness"];
        await cluster.WaitUntilReplayedAsync();
        foreach (var path in paths)
            await CheckAsync(path, expectedAddress: null);

        standby.BreakPostgres();
        foreach (var path in paths)
            await CheckAsync(path, standby.Address);

        // Nothing listens on the last host. Its problem shows that the others have been judged too.
        async Task CheckAsync(string path, string? expectedAddress)
        {
            PoolerConfig config = new();
            config.Databases["app"] =
                $"host={string.Join(',', cluster.Hosts.Select(host => host.Address))},127.0.0.99 port={cluster.Port} "
                + $"check=http://:{cluster.RestPort}{path} inter=1s fall=2 rise=1";
            await using var pooler = await DcpProcess.StartAsync(config);
            await pooler.WaitForProblemAsync("target|127.0.0.99:");
            if (expectedAddress is not null)
                output.WriteLine($"{path}: {await pooler.WaitForProblemAsync($"target|{expectedAddress}:")}");

            await Delay.ElapseAsync(TimeSpan.FromSeconds(3));
            Assert.Equal(
                expectedAddress is null ? 1 : 2,
                (await pooler.ReadProblemsAsync("target|")).Split('\n').Length
            );
        }
    }

    private async Task<FailoverStats> RunAsync(
        Func<PatroniCluster, PoolerProcess, FailoverLoad, PatroniHost, Task> injectFault,
        [CallerMemberName] string testName = ""
    )
    {
        await using var cluster = await PatroniCluster.StartAsync();
        await using var pooler = await DcpProcess.StartAsync(PatroniGuide.ConfigFor(cluster));
        await using var load = await FailoverLoad.StartAsync(pooler);
        // The standbys must have the load's table before the fault, or the new primary would lack it.
        await cluster.WaitUntilReplayedAsync();
        var primary = await cluster.WaitForPrimaryAsync();
        await injectFault(cluster, pooler, load, primary);
        await load.WaitForWritesAsync();
        var stats = await load.FinishAsync(await cluster.WaitForPrimaryAsync());
        output.WriteLine(stats.FormatMarkdownRow(testName));
        Assert.True(stats.LostRows == 0, $"{stats.LostRows} acknowledged rows are lost.\n{pooler.Log}");
        return stats;
    }
}
