using Dcp.SystemTests.Runbook;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Docs;

[Trait("Category", "Smoke")]
public sealed class SwitchoverSampleTests
{
    [Theory]
    [InlineData("nothing", "PAUSE switchover RESUME")]
    [InlineData("PAUSE", "PAUSE")]
    [InlineData("switchover", "PAUSE switchover RESUME")]
    public async Task A_switchover_runs_only_during_a_pause_and_always_ends_it(string failingStep, string steps)
    {
        var script = $$"""
            step() { echo "$1"; [ "$1" != {{failingStep}} ]; }
            dcp() { step "$2"; }
            patronictl() { step "$1"; }
            {{OperatedSite.GetSample("load-balancing.md", "Switchovers").Text}}
            """;

        Assert.Equal(steps, string.Join(' ', (await Tool.RunAsync("bash", ["-c", script])).Lines));
    }
}
