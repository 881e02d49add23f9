using Dcp.Cluster.Agents;
using Dcp.Cluster.Pacemaker;
using Dcp.Tests.Config;
using Dcp.Tests.Hosting;

namespace Dcp.Tests.Cluster;

/// <summary>Reports about a host, with a script in place of Pacemaker's attrd_updater.</summary>
[Collection<StartsProcesses>]
public sealed class HostReporterTests : IDisposable
{
    private static readonly PoolerFile s_unreadableFile = new()
    {
        Path = "/nowhere/dcp.ini",
        LoadError = "cannot be read",
    };

    private readonly string _directory = Directory.CreateTempSubdirectory("dcp-report").FullName;
    private readonly string? _originalPath = Environment.GetEnvironmentVariable("PATH");
    private readonly PoolerRecord _record;

    public HostReporterTests()
    {
        _record = new PoolerRecord(_directory, "pooler");
        Environment.SetEnvironmentVariable("PATH", _directory);
    }

    public void Dispose()
    {
        Environment.SetEnvironmentVariable("PATH", _originalPath);
        Directory.Delete(_directory, recursive: true);
    }

    [Fact]
    public async Task A_failed_report_does_not_throw_and_is_retried()
    {
        await ReportAsync();
        InstallFakeAttrdUpdater("exit 1");
        await ReportAsync();
        Assert.Equal(["dcp-port 0"], DrainReports());

        InstallFakeAttrdUpdater("exit 0");
        await ReportAsync();
        Assert.Equal(["dcp-port 0", "dcp-files unusable"], DrainReports());
        await ReportAsync();
        Assert.Empty(DrainReports());
    }

    [Fact]
    public async Task Reports_are_repeated_after_the_clock_was_set_back()
    {
        InstallFakeAttrdUpdater("exit 0");
        await ReportAsync();
        Assert.NotEmpty(DrainReports());

        await new HostReporter(_record, new SetBackClock()).ReportAsync(s_unreadableFile, force: false);

        Assert.NotEmpty(DrainReports());
    }

    [Fact]
    public async Task Links_are_reported_until_a_valid_file_no_longer_names_them()
    {
        InstallFakeAttrdUpdater("exit 0");

        Assert.Equal(["dcp-link-missing0 0"], await ReportLinksAsync(CreateFile("missing0")));
        Assert.Equal(["dcp-link-missing0 0"], await ReportLinksAsync(s_unreadableFile));
        Assert.Equal(["dcp-link-missing0 ", "dcp-link-lo 1"], await ReportLinksAsync(CreateFile("lo")));

        async Task<IEnumerable<string>> ReportLinksAsync(PoolerFile file)
        {
            await new HostReporter(_record, TimeProvider.System).ReportAsync(file, force: true, new NodeReport());
            return DrainReports().Where(line => line.StartsWith("dcp-link", StringComparison.Ordinal));
        }
    }

    [Fact]
    public async Task A_changed_reachability_is_sent_alone_so_that_the_next_probe_is_not_late()
    {
        InstallFakeAttrdUpdater("exit 0");
        HostReporter reporter = new(_record, TimeProvider.System);
        await reporter.ReportAsync(CreateFile("lo"), force: true, new NodeReport());
        DrainReports();
        _record.DatabaseReachability = "0";

        await reporter.ReportAsync(CreateFile("lo"), force: false, new NodeReport());

        Assert.Equal(["dcp-database 1"], DrainReports());
    }

    [Fact]
    public async Task The_reachability_is_reported_with_its_delay_and_a_valid_file_is_no_longer_unusable()
    {
        var argumentsFile = Path.Combine(_directory, "arguments");
        InstallFakeAttrdUpdater($"echo \"$*\" >>{argumentsFile}");

        await new HostReporter(_record, TimeProvider.System).ReportAsync(CreateFile("lo"), force: true);

        Assert.Equal(["-n dcp-database -B 1 -d 5s", "-n dcp-files -D"], File.ReadLines(argumentsFile).Take(2));
    }

    [Theory]
    [InlineData("0", "0")]
    [InlineData("1", "1")]
    public async Task A_second_recovery_waits_only_while_another_node_has_the_fault(string other, string expected)
    {
        ManualClock clock = new();
        SetOtherNode(other);

        foreach (var value in (string[])["1", "0", "1", "0"])
            Assert.Equal(value, await LimitAsync(clock, value));
        clock.Now += TimeSpan.FromSeconds(14);
        Assert.Equal(expected, await LimitAsync(clock, "1"));
        clock.Now += TimeSpan.FromSeconds(1);
        Assert.Equal("1", await LimitAsync(clock, "1"));
    }

    [Theory]
    [InlineData("dcp-database", "1")]
    [InlineData("dcp-link-lo", "1")]
    [InlineData(ResourceNames.AdmissionAttribute, "1")]
    [InlineData("dcp-port", "6432")]
    public async Task A_held_recovery_is_reported_when_the_other_node_recovers(string name, string healthy)
    {
        ManualClock clock = new();
        HostReporter reporter = new(_record, clock);
        _record.Port = 6432;
        SetOtherNode("0");
        foreach (var value in (string[])["0", healthy, "0"])
            await LimitAsync(clock, value, name);

        await reporter.ReportAsync(CreateFile("lo"), force: true, new NodeReport());
        Assert.Contains($"{name} 0", DrainReports());
        Assert.False(PoolerRecord.HasAnyLostDatabase(_directory));

        SetOtherNode(healthy);
        await reporter.ReportAsync(CreateFile("lo"), force: false, new NodeReport());
        Assert.Contains($"{name} {healthy}", DrainReports());
    }

    private void SetOtherNode(string value) =>
        InstallFakeAttrdUpdater($"""printf 'host="%s" value="%s"\n' self 0 other {value}""");

    private async Task<string> LimitAsync(TimeProvider clock, string value, string name = "dcp-database") =>
        (await new FlapLimiter(_record, clock).ApplyAsync(new(name, value, TimeSpan.FromSeconds(5)))).Value;

    private static PoolerFile CreateFile(string device) =>
        new()
        {
            Path = "t.ini",
            Config = ConfigText
                .Load(
                    "[pgbouncer]\nlisten_addr = *\nauth_type = any\n[cluster]\nname = t\nfence = none\n"
                        + $"node a = 10.0.0.1\nnode b = 10.0.0.2\nvip = 10.0.0.9/24 {device}"
                )
                .Config,
        };

    private Task ReportAsync() =>
        new HostReporter(_record, TimeProvider.System).ReportAsync(s_unreadableFile, force: false);

    private void InstallFakeAttrdUpdater(string exitCommand)
    {
        var program = Path.Combine(_directory, "attrd_updater");
        File.WriteAllText(program, $"#!/bin/sh\necho \"$2 $4\" >>{_directory}/told\n{exitCommand}\n");
        File.SetUnixFileMode(program, AgentScripts.ExecutableMode);
    }

    private string[] DrainReports()
    {
        var file = Path.Combine(_directory, "told");
        var reports = File.Exists(file) ? File.ReadAllLines(file) : [];
        File.Delete(file);
        return reports;
    }

    private sealed class ManualClock : TimeProvider
    {
        internal DateTimeOffset Now { get; set; } = System.GetUtcNow();

        public override DateTimeOffset GetUtcNow() => Now;
    }

    private sealed class SetBackClock : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => base.GetUtcNow().AddHours(-1);
    }
}
