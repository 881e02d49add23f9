using System.CommandLine;
using Dcp.Cli;
using Dcp.Cli.Commands;
using Dcp.Lab;
using Dcp.Lab.Experiment;
using Dcp.Terminal;
using Dcp.Tools.Workload;
using Dcp.Workload.Report;
using Dcp.Workload.Results;

namespace Dcp.Tools.Lab;

/// <summary><c>dcp lab experiment</c>: measures pooling and a failover, from a new lab to the report.</summary>
internal static class LabExperimentCommand
{
    internal static Command Create()
    {
        Option<string> output = new("--out")
        {
            Description = "Directory for the results and the report [default: dcp-experiment-DATE-TIME].",
            HelpName = "DIR",
        };
        Option<bool> install = new("--install") { Description = "Install any missing Debian packages." };
        Command command = new(
            "experiment",
            "Run the workloads directly and through a cluster, cut a host's power, and write one report."
        )
        {
            output,
            install,
        };
        var optionSet = CreateOptions();
        optionSet.AddTo(command);
        return command.WithLabAction(
            async (parsed, lab, cancellation) =>
            {
                var options = optionSet.Read(parsed, new ExperimentOptions());
                if (options is { Rounds: 0, Failovers: 0 })
                    throw new BadInputException("--rounds and --failovers are both 0, so there is nothing to run");
                var directory = parsed.GetValue(output)
                    ?? $"dcp-experiment-{TimeProvider.System.GetLocalNow():yyyyMMdd-HHmmss}";
                if (Directory.Exists(directory) && Directory.EnumerateFileSystemEntries(directory).Any())
                    throw new BadInputException($"--out {directory} is not empty; use a new or empty directory");
                if (parsed.GetValue(install))
                    await LabRequirements.InstallAsync();
                return await RunAsync(lab, options, directory, cancellation);
            }
        );
    }

    private static OptionSet<ExperimentOptions> CreateOptions()
    {
        OptionSet<ExperimentOptions> options = new();
        options.AddFlag("--quick", "Run one round without a warm-up, with the same number of clients.", o =>
            o with
            {
                IsQuick = true,
                Rounds = 1,
            }
        );
        Option<string> database = new("--database")
        {
            Description = "Use this database instead of the lab's. A temporary schema holds the tables.",
            HelpName = "URI",
        };
        options.Add(database, (o, uri) => o with { DatabaseUri = WorkloadOptions.CheckUri(uri) });
        ExperimentOptions defaults = new();
        AddNumber("--clients", "Clients. The train workloads have half as many.", defaults.Clients, 2..8192, (o, n) =>
            o with
            {
                Clients = n,
            }
        );
        AddNumber("--pool-size", "Server connections of each host.", defaults.PoolSize, 1..4096, (o, n) =>
            o with
            {
                PoolSize = n,
            }
        );
        AddNumber(
            "--rounds",
            $"Runs of each workload and target. Default: {defaults.Rounds}, or 1 with --quick.",
            null,
            0..100,
            (o, n) => o with { Rounds = n }
        );
        AddNumber("--failovers", "Runs with a power cut.", defaults.Failovers, 0..100, (o, n) =>
            o with
            {
                Failovers = n,
            }
        );
        return options;

        void AddNumber(
            string name,
            string description,
            int? defaultValue,
            Range allowed,
            Func<ExperimentOptions, int, ExperimentOptions> apply
        ) =>
            options.Add(
                new Option<int?>(name)
                {
                    Description = description,
                    HelpName = "N",
                    DefaultValueFactory = defaultValue is null ? null : _ => defaultValue,
                },
                (o, n) =>
                    n >= allowed.Start.Value && n <= allowed.End.Value
                        ? apply(o, n.Value)
                        : throw new BadInputException($"{name} must be from {allowed.Start} to {allowed.End}, not {n}")
            );
    }

    private static async Task<int> RunAsync(
        LabDirectory lab,
        ExperimentOptions options,
        string directory,
        CancellationToken cancellation
    )
    {
        var clock = TimeProvider.System;
        var startedAt = clock.GetTimestamp();
        var isNewDirectory = !Directory.Exists(directory);
        WorkloadOptions.PrepareDirectory(directory);
        List<RunResult> runs = [];
        try
        {
            await using ExperimentSite site = new(lab, options, Log, clock);
            await site.StartAsync(cancellation);
            await new ExperimentRunner(site, options, Save, Log, clock).RunAsync(cancellation);
        }
        finally
        {
            // An interruption or a failure keeps the runs that were finished.
            if (runs.Count > 0)
                Console.WriteLine(ReportEnding.Format(runs, ReportBuilder.Write(directory)));
            else if (isNewDirectory)
                Directory.Delete(directory);
        }

        string[] problems =
        [
            .. from run in runs
            let problem = ExperimentRunner.FindProblem(run)
            where problem is not null
            select $"{run.RunName}: {problem}",
        ];
        return problems.Length == 0
            ? ExitCode.Success
            : await Verb.ReportErrorAsync(Console.Error, string.Join('\n', problems), ExitCode.Violation);

        void Log(string text) => Console.Out.WriteLine($@"{clock.GetElapsedTime(startedAt):h\:mm\:ss} {text}");

        void Save(RunResult run)
        {
            RunResultFile.Write(RunResultFile.GetPath(directory, run.RunName), run);
            runs.Add(run);
        }
    }
}
