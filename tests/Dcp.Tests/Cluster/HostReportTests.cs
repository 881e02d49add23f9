using Dcp.Cluster.Agents;
using Dcp.Tests.Hosting;

namespace Dcp.Tests.Cluster;

/// <summary>Reports about a host, with a program in place of Pacemaker's.</summary>
[Collection<StartsProcesses>]
public sealed class HostReportTests : IDisposable
{
    private static readonly PoolerFile s_broken = new() { Path = "/nowhere/dcp.ini", Problem = "cannot be read" };

    private readonly string _scratch = Directory.CreateTempSubdirectory("dcp-report").FullName;
    private readonly string? _path = Environment.GetEnvironmentVariable("PATH");
    private readonly PoolerRecord _record;

    public HostReportTests()
    {
        _record = new PoolerRecord(_scratch, "pooler");
        Environment.SetEnvironmentVariable("PATH", _scratch);
    }

    public void Dispose()
    {
        Environment.SetEnvironmentVariable("PATH", _path);
        Directory.Delete(_scratch, recursive: true);
    }

    [Fact]
    public async Task A_report_that_fails_is_no_failure_of_dcp_and_is_repeated()
    {
        await TellAsync();
        Accept("exit 1");
        await TellAsync();
        Assert.Equal(["dcp-port 0"], Told());

        Accept("exit 0");
        await TellAsync();
        Assert.Equal(["dcp-port 0", "dcp-files unusable"], Told());
        await TellAsync();
        Assert.Empty(Told());
    }

    [Fact]
    public async Task Reports_are_repeated_after_the_clock_was_set_back()
    {
        Accept("exit 0");
        await TellAsync();
        Assert.NotEmpty(Told());

        await new HostReport(_record, new EarlierTime()).TellAsync(s_broken, always: false);

        Assert.NotEmpty(Told());
    }

    private Task TellAsync() => new HostReport(_record, TimeProvider.System).TellAsync(s_broken, always: false);

    private void Accept(string end)
    {
        var program = Path.Combine(_scratch, "attrd_updater");
        File.WriteAllText(program, $"#!/bin/sh\necho \"$2 $4\" >>{_scratch}/told\n{end}\n");
        File.SetUnixFileMode(program, AgentScripts.Mode);
    }

    private string[] Told()
    {
        var file = Path.Combine(_scratch, "told");
        var told = File.Exists(file) ? File.ReadAllLines(file) : [];
        File.Delete(file);
        return told;
    }

    private sealed class EarlierTime : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => base.GetUtcNow().AddHours(-1);
    }
}
