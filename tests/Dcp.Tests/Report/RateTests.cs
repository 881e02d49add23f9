using Dcp.Workload.Output;
using Dcp.Workload.Report;

namespace Dcp.Tests.Report;

public sealed class RateTests
{
    [Theory]
    [InlineData("0")]
    [InlineData("3")]
    public void No_output_counts_the_time_in_which_the_last_cycles_finish(string warmUp)
    {
        var run = SampleRuns.Direct();
        run = run with
        {
            EndTime = run.StartTime.AddSeconds(6),
            Options = new Dictionary<string, string> { ["duration"] = "4", ["warmup"] = warmUp },
            Operations =
            [
                SampleRuns.CreateOperation("__cycle__", 1) with
                {
                    Count = 644,
                },
                SampleRuns.CreateOperation("read", 1) with
                {
                    Count = 1288,
                },
            ],
            Timeline = [],
        };

        Assert.All(
            [
                DbworkloadSummary.Format(run),
                TerminalSummary.Format(run, width: 200),
                ReportCsv.FormatOperations(RunGroup.CreateAll([run])),
                ReportBuilder.Build([run]),
            ],
            output => Assert.Matches(@"(?s)__cycle__[^\n]*644\D+161\D.*read[^\n]*1,?288\D+322\D", output)
        );
        Assert.Matches(@"cycles/s\D+161\.00\s+operations/s\D+322\.00", RunExtraMetrics.Format(run));
    }
}
