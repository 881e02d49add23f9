using Dcp.Workload.Report;
using Dcp.Workload.Results;
using Dcp.Workload.Statistics;

namespace Dcp.Tests.Report;

public sealed class ConcurrentRunsTests
{
    [Fact]
    public void Concurrent_runs_are_merged_and_their_connections_added()
    {
        var firstRun = CreateRun("a", 10, 100);
        var secondRun = CreateRun("b", 30, 300) with
        {
            StartTime = firstRun.StartTime.AddSeconds(2),
            EndTime = firstRun.EndTime.AddSeconds(2),
        };

        var target = Assert.Single(Assert.Single(RunGroup.CreateAll([secondRun, firstRun])).Targets);
        var run = Assert.Single(target.Rounds);

        Assert.Equal(1024, run.Connections);
        Assert.Equal(40, RunMetrics.FindCycleResult(run)!.Count);
        Assert.Equal(0.4, RunMetrics.CyclesPerSecond(run), 6);
        Assert.Equal(300, RunMetrics.FindCycleResult(run)!.P50Ms, 0.5);
        Assert.Equal("2", run.Options["load_machines"]);
    }

    [Fact]
    public void Runs_one_after_the_other_are_rounds()
    {
        var firstRun = CreateRun("a", 10, 100);
        var secondRun = CreateRun("b", 30, 300) with
        {
            StartTime = firstRun.EndTime,
            EndTime = firstRun.EndTime.AddSeconds(100),
        };

        Assert.Equal(2, Assert.Single(Assert.Single(RunGroup.CreateAll([firstRun, secondRun])).Targets).Rounds.Count);
    }

    private static RunResult CreateRun(string name, int cycles, int latencyMs)
    {
        LatencyHistogram latencies = new();
        for (var cycle = 0; cycle < cycles; cycle++)
            latencies.Record(TimeSpan.FromMilliseconds(latencyMs));
        var operation = new OperationResult(
            "__cycle__",
            512,
            cycles,
            latencyMs,
            latencyMs,
            latencyMs,
            latencyMs,
            latencyMs,
            latencyMs,
            latencies.ToBase64(),
            0
        );
        return SampleRuns.Direct() with
        {
            RunName = name,
            Operations = [operation],
            Connect = operation with { Id = "__connect__" },
        };
    }
}
