using Dcp.Cluster.Agents;
using Dcp.Tests.Hosting;

namespace Dcp.Tests.Cluster;

/// <summary>Reports about a host, with a program in place of Pacemaker's.</summary>
[Collection<StartsProcesses>]
public sealed class HostReporterTests : IDisposable
{
    private static readonly PoolerFile s_unreadableFile = new()
    {
        Path = "/nowhere/dcp.ini",
        Problem = "cannot be read",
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
    public async Task A_report_that_fails_is_no_failure_of_dcp_and_is_repeated()
    {
        await ReportAsync();
        InstallUpdater("exit 1");
        await ReportAsync();
        Assert.Equal(["dcp-port 0"], ReadReports());

        InstallUpdater("exit 0");
        await ReportAsync();
        Assert.Equal(["dcp-port 0", "dcp-files unusable"], ReadReports());
        await ReportAsync();
        Assert.Empty(ReadReports());
    }

    [Fact]
    public async Task Reports_are_repeated_after_the_clock_was_set_back()
    {
        InstallUpdater("exit 0");
        await ReportAsync();
        Assert.NotEmpty(ReadReports());

        await new HostReporter(_record, new SetBackClock()).ReportAsync(s_unreadableFile, force: false);

        Assert.NotEmpty(ReadReports());
    }

    private Task ReportAsync() =>
        new HostReporter(_record, TimeProvider.System).ReportAsync(s_unreadableFile, force: false);

    private void InstallUpdater(string exitCommand)
    {
        var program = Path.Combine(_directory, "attrd_updater");
        File.WriteAllText(program, $"#!/bin/sh\necho \"$2 $4\" >>{_directory}/told\n{exitCommand}\n");
        File.SetUnixFileMode(program, AgentScripts.ExecutableMode);
    }

    private string[] ReadReports()
    {
        var file = Path.Combine(_directory, "told");
        var reports = File.Exists(file) ? File.ReadAllLines(file) : [];
        File.Delete(file);
        return reports;
    }

    private sealed class SetBackClock : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => base.GetUtcNow().AddHours(-1);
    }
}
