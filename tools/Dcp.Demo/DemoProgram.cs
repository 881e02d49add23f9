using System.Text.RegularExpressions;
using Dcp.Terminal;
using Dcp.Workload;
using Dcp.Workload.Database;
using Dcp.Workload.Report;
using Dcp.Workload.Results;
using Dcp.Workload.Running;
using Dcp.Workload.Running.Comparing;
using Dcp.Workload.Sampling;

namespace Dcp.Demo;

/// <summary>
/// Runs the demo: starts a database, loads data, and runs each part directly and through dcp. Every process that it
/// starts is stopped when <see cref="RunAsync"/> returns or throws.
/// </summary>
internal sealed partial class DemoProgram(DemoOptions options, IDemoDisplay display, TimeProvider time)
{
    public const string WorkloadName = "flights";

    private readonly int _seed = Random.Shared.Next(1_000_000_000);
    private readonly List<RunResult> _results = [];

    /// <summary>True if this or an earlier version of the demo gives a run this name.</summary>
    public static bool IsRunName(string name) => RunNamePattern().IsMatch(name);

    /// <summary>Validates the options before a database is started.</summary>
    /// <exception cref="BadInputException">An option is invalid.</exception>
    public static void Validate(DemoOptions options)
    {
        foreach (var part in (DemoPart[])[DemoPart.Comparison(options), DemoPart.ByClientCount(options)])
            RunPlan.Create(part.BaseOptions with { Uri = "postgresql://demo:5432/demo" });
    }

    /// <returns>All runs, in the order in which they ran.</returns>
    /// <exception cref="BadInputException">An option is invalid.</exception>
    /// <exception cref="ExternalFailureException">The database or a worker failed.</exception>
    /// <exception cref="DatabaseUnavailableException">There is no database.</exception>
    public async Task<IReadOnlyList<RunResult>> RunAsync(CancellationToken cancellation)
    {
        await using var database = await StartDatabaseAsync(cancellation);
        await LoadAsync(database, cancellation);
        await RunPartAsync(DemoPart.Comparison(options), database, cancellation);
        display.WriteLine(Findings.DescribeAll(RunGroup.CreateAll(_results)[0])[0]);
        var slowerRate = _results
            .GroupBy(run => run.Target)
            .Min(target =>
                RoundStats.From(target.Select(run => (double?)RunMetrics.CyclesPerSecond(run)))!.Value.Median
            );
        await RunInterleavedAsync(DemoPart.ByClientCount(options), database, cancellation);
        await RunPartAsync(DemoPart.AtFixedRate(options, slowerRate), database, cancellation);
        await RunPartAsync(DemoPart.PoolingOverhead(options), database, cancellation);
        return _results;
    }

    private async Task<IWorkloadDatabase> StartDatabaseAsync(CancellationToken cancellation)
    {
        var step = display.Begin("Database");
        step.Report(null, "starting");
        var database = await DemoDatabase.StartAsync(
            options,
            text => display.Begin("PostgreSQL").End(text),
            cancellation
        );
        step.End(database.Pid is { } pid ? $"{database.Version}, process {pid}" : database.Version);
        return database;
    }

    private async Task LoadAsync(IWorkloadDatabase database, CancellationToken cancellation)
    {
        var step = display.Begin("Data");
        Dictionary<string, string> setupArguments = new() { ["flights"] = $"{options.FlightCount}" };
        var elapsed = await new WorkloadSetup(time).RunAsync(
            WorkloadName,
            database.UserUri,
            setupArguments,
            new LoadProgress(step),
            cancellation
        );
        step.End($"{options.FlightCount:#,0} flights in {elapsed.TotalSeconds:0.0} s");
    }

    /// <summary>Runs a part in rounds, rotating the order of the targets.</summary>
    private async Task RunPartAsync(DemoPart part, IWorkloadDatabase database, CancellationToken cancellation)
    {
        for (var round = 1; round <= part.Rounds; round++)
        {
            // The rounds also show run-to-run variation, so one control run is enough.
            (bool IsPooled, bool IsControl)[] targets =
                part.HasControl && round == 1
                    ? [(false, false), (true, false), (false, true)]
                    : [(false, false), (true, false)];
            for (var index = 0; index < targets.Length; index++)
            {
                var (isPooled, isControl) = targets[(index + round - 1) % targets.Length];
                var runOptions = part.BaseOptions with
                {
                    RunName = part.GetRunName(isPooled, isControl, round),
                    Round = round,
                    IsControl = isControl,
                    Target = isPooled ? RunGroup.PooledTarget : RunGroup.DirectTarget,
                    Seed = _seed + round,
                };
                var targetLabel =
                    isPooled ? "through dcp"
                    : isControl ? "direct again"
                    : "direct";
                var title =
                    part.Rounds == 1 ? $"{part.Title}, {targetLabel}" : $"{part.Title}, round {round}, {targetLabel}";
                _results.Add(
                    await RunOneAsync(title, runOptions, database, isPooled, part.NeedsFreshData, cancellation)
                );
            }
        }
    }

    /// <summary>
    /// Runs a part of one round in which the targets take turns at each number of clients, so that other load on the
    /// machine affects both.
    /// </summary>
    private async Task RunInterleavedAsync(DemoPart part, IWorkloadDatabase database, CancellationToken cancellation)
    {
        TargetResults[] resultsByTarget = [new(false), new(true)];
        foreach (var (index, connections) in part.BaseOptions.Steps.Index())
        {
            foreach (var targetResults in index % 2 == 0 ? resultsByTarget : resultsByTarget.Reverse())
            {
                if (targetResults.Failure is not null)
                    continue;
                var runOptions = part.BaseOptions with
                {
                    Steps = [],
                    Connections = connections,
                    RunName = part.GetRunName(targetResults.IsPooled, isControl: false, round: 1),
                    Round = 1,
                    Target = targetResults.IsPooled ? RunGroup.PooledTarget : RunGroup.DirectTarget,
                    Seed = _seed + 1,
                };
                var title = $"{part.Title}, {(targetResults.IsPooled ? "through dcp" : "direct")}";
                try
                {
                    targetResults.Levels.Add(
                        await RunOneAsync(
                            title,
                            runOptions,
                            database,
                            targetResults.IsPooled,
                            part.NeedsFreshData,
                            cancellation
                        )
                    );
                }
                catch (ExternalFailureException e) when (targetResults.Levels.Count > 0)
                {
                    targetResults.Failure = $"{connections} connections: {e.Message}";
                }
            }
        }

        _results.AddRange(
            resultsByTarget.Select(targetResults =>
                LevelMerger.Merge(targetResults.Levels, part.BaseOptions.Steps, targetResults.Failure)
            )
        );
    }

    /// <summary>Each pooled run starts a new pooler, so its server connections are as fresh as direct ones.</summary>
    private async Task<RunResult> RunOneAsync(
        string title,
        RunOptions runOptions,
        IWorkloadDatabase database,
        bool isPooled,
        bool needsFreshData,
        CancellationToken cancellation
    )
    {
        var step = display.Begin(title);
        step.Report(0, "preparing the database");
        if (needsFreshData && database is ScratchPostgres scratch)
            await scratch.SaveOrRestoreSnapshotAsync(cancellation);
        else if (needsFreshData)
            await new WorkloadSetup(time).ReloadAsync(
                WorkloadName,
                database.UserUri,
                runOptions.Arguments,
                cancellation
            );
        await DatabaseMaintenance.VacuumAsync(
            database.UserUri,
            WorkloadName,
            _ => step.Report(0, "vacuuming the workload's tables"),
            cancellation
        );
        await DatabaseMaintenance.CheckpointAsync(database.AdminUri, cancellation);
        if (!isPooled)
            return await MeasureAsync(step, runOptions, database, null, cancellation);
        await using var pooler = await DemoPooler.StartAsync(
            PostgresUri.Parse(database.UserUri),
            options.PoolSize,
            options.MaxConnections,
            cancellation,
            GetFlavorKeys(database)
        );
        return await MeasureAsync(step, runOptions, database, pooler, cancellation);
    }

    /// <summary>A CockroachDB cluster that the demo started gets HTTP health checks.</summary>
    private static string GetFlavorKeys(IWorkloadDatabase database) =>
        database is ScratchCockroach { HttpUris: [var first, ..] }
            ? $"flavor=cockroachdb check=https://:{first.Port}/health?ready=1"
            : "";

    private async Task<RunResult> MeasureAsync(
        IDemoStep step,
        RunOptions runOptions,
        IWorkloadDatabase database,
        DemoPooler? pooler,
        CancellationToken cancellation
    )
    {
        runOptions = runOptions with
        {
            Uri = pooler?.Uri ?? database.UserUri,
            Arguments = new Dictionary<string, string>(runOptions.Arguments)
            {
                ["txn_pooling"] = pooler is null ? "false" : "true",
            },
        };
        SamplingOptions samplingOptions = new()
        {
            DatabaseUri = database.AdminUri,
            Run = runOptions,
            DatabasePid = database.Pid,
            ConsoleUri = pooler?.ConsoleUri,
            PoolerPid = pooler?.Pid,
            CockroachNodes = (database as ScratchCockroach)?.HttpUris,
        };
        await using var sampler = await RunSampling.StartAsync(samplingOptions, time, cancellation);
        var result = await new WorkloadRunner(time).RunAsync(runOptions, new RunProgressLine(step), cancellation);
        cancellation.ThrowIfCancellationRequested();
        result = await sampler.StopAndAddToAsync(result);
        step.End(Describe(result));
        return RunConditions.AddTo(result, options, isPooled: pooler is not null);
    }

    private static string Describe(RunResult result)
    {
        var levels = result.Levels.Count == 0 ? [result] : result.Levels.Select(level => level.AsRun(result));
        return string.Join(
            ", ",
            levels.Select(level => $"{level.Connections:#,0} clients {RunMetrics.CyclesPerSecond(level):#,0} cycles/s")
        );
    }

    [GeneratedRegex(@"^flights(\.(clients|tiny|rate))?\.(direct|managed)(-again)?(\.r[0-9]+)?$")]
    private static partial Regex RunNamePattern();

    /// <summary>Results of one target, for each number of clients so far.</summary>
    private sealed class TargetResults(bool isPooled)
    {
        public bool IsPooled => isPooled;

        public List<RunResult> Levels { get; } = [];

        public string? Failure { get; set; }
    }

    private sealed class LoadProgress(IDemoStep step) : IProgress<string>
    {
        public void Report(string value) => step.Report(null, value);
    }

    private sealed class RunProgressLine(IDemoStep step) : IProgress<RunProgress>
    {
        public void Report(RunProgress value)
        {
            if (value.Phase == RunPhase.Connecting)
            {
                step.Report(0, $"opening connections, {value.OpenConnections:#,0} of {value.TargetConnections:#,0}");
                return;
            }

            var errors = value.Errors == 0 ? "" : $", {value.Errors:#,0} errors";
            step.Report(
                value.Fraction,
                $"{value.OpenConnections:#,0} clients, {value.CyclesPerSecond:#,0} cycles/s{errors}"
            );
        }
    }
}
