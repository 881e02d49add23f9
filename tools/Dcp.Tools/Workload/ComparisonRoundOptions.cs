using System.CommandLine;
using Dcp.Cli;
using Dcp.Cli.Commands;
using Dcp.Terminal;
using Dcp.Workload.Running;
using Dcp.Workload.Running.Comparing;

namespace Dcp.Tools.Workload;

/// <summary>The options for a comparison of runs.</summary>
internal sealed class ComparisonRoundOptions : OptionSet<ComparisonOptions>
{
    internal ComparisonRoundOptions()
    {
        Option<int> rounds = new("--rounds")
        {
            Description = "Runs of each target, in alternating order.",
            DefaultValueFactory = _ => 3,
            HelpName = "n",
        };
        Add(rounds, (o, v) => o with { Rounds = v });
        Option<double> pause = new("--pause")
        {
            Description = "Seconds between two runs.",
            DefaultValueFactory = _ => 5,
            HelpName = "s",
        };
        Add(pause, (o, v) => o with { Pause = WorkloadOptions.Seconds(pause.Name, v)!.Value });
        Flag("--no-control", "Do not run the first target against itself, which shows how much equal runs differ.", o =>
            o with
            {
                HasControl = false,
            }
        );
        Flag("--init", "Make the workload's data again before each run, in the size that it has.", o =>
            o with
            {
                IsFresh = true,
            }
        );
    }

    /// <exception cref="WorkloadInputException">A value is not allowed.</exception>
    internal ComparisonOptions Read(
        ParseResult parsed,
        WorkloadLoadOptions load,
        IReadOnlyList<ComparisonTarget> targets
    ) => Read(parsed, new ComparisonOptions { Work = SteadyWork(load, parsed), Targets = targets });

    /// <summary>
    /// Leaves the start out of timed runs, in which all clients meet new sessions at once. It has a figure of its own.
    /// </summary>
    private static RunOptions SteadyWork(WorkloadLoadOptions load, ParseResult parsed)
    {
        var work = load.Read(parsed, uri: "");
        return work.Duration is null || work.Schedule.Count > 0 || load.SetsWarmUp(parsed)
            ? work
            : work with
            {
                WarmUp = ComparisonOptions.DefaultWarmUp,
            };
    }
}
