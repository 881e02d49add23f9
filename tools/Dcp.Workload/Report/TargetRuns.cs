using Dcp.Workload.Output;
using Dcp.Workload.Results;

namespace Dcp.Workload.Report;

/// <summary>All rounds against one target. Its values are medians across the rounds.</summary>
public sealed class TargetRuns
{
    /// <summary>The number of distinct target colors.</summary>
    private const int Colours = 5;

    private readonly int _index;

    /// <param name="name">The target's name in the result files.</param>
    /// <param name="connections">Distinguishes targets with the same name; null if the name is unique.</param>
    internal TargetRuns(string name, int? connections, int index, IReadOnlyList<RunResult> rounds)
    {
        var suffix = connections is { } count ? $", {Numbers.Whole(count)} connections" : "";
        Name = name + suffix;
        Label = LabelOf(name) + suffix;
        Way =
            name == RunGroup.DirectTarget ? $"without a pooler{suffix}"
            : LabelOf(name) == name ? $"with {Name}"
            : Label;
        _index = index;
        Rounds = rounds;
        Operations =
        [
            .. rounds[0]
                .Operations.Select(operation =>
                    Median(operation.Id, run => Find(run, operation.Id)!, HasAll(operation.Id))
                ),
        ];
        Connect = Median(rounds[0].Connect.Id, run => run.Connect, rounds);
    }

    /// <summary>The name for machine-readable output, as in the result files.</summary>
    public string Name { get; }

    /// <summary>For headings: <c>direct</c>, <c>through dcp</c>, or the name that the user chose.</summary>
    public string Label { get; }

    /// <summary>For sentences: <c>without a pooler</c>, <c>through dcp</c>, <c>with pgbouncer</c>.</summary>
    public string Way { get; }

    /// <summary>The CSS class that gives the target its color.</summary>
    public string Role => $"t{_index % Colours}";

    /// <summary>In the order in which they ran.</summary>
    public IReadOnlyList<RunResult> Rounds { get; }

    /// <summary>
    /// The round with the median throughput. Charts show this one, because the time series of several rounds cannot be
    /// combined.
    /// </summary>
    public RunResult Typical => Rounds.OrderBy(RunFigures.CyclesPerSecond).ElementAt((Rounds.Count - 1) / 2);

    /// <summary>Each operation's statistics, as medians across the rounds.</summary>
    public IReadOnlyList<OperationResult> Operations { get; }

    public OperationResult Connect { get; }

    public OperationResult? Cycle => Operations.FirstOrDefault(operation => operation.Id == RunGroup.CycleId);

    /// <summary>Failures of the worst round; null if no round had any.</summary>
    public RunFailures? Failures => Rounds.Select(RunFailures.Of).MaxBy(failures => failures?.Share ?? 0);

    public Figure? Of(Func<RunResult, double?> figure) => Figure.Of(Rounds.Select(figure));

    /// <summary>A measurement's value in each round that has one.</summary>
    public double[] Values(Func<RunResult, double?> figure) => [.. Rounds.Select(figure).OfType<double>()];

    /// <summary>A statistic of an operation, with its range across the rounds.</summary>
    public Figure? Of(string operation, Func<OperationResult, double> figure) =>
        Of(run => Find(run, operation) is { } found ? figure(found) : null);

    internal static OperationResult? Find(RunResult run, string id) =>
        run.Operations.FirstOrDefault(operation => operation.Id == id);

    private static string LabelOf(string name) =>
        name switch
        {
            RunGroup.ManagedTarget or "dcp" => "through dcp",
            _ => name,
        };

    private static OperationResult Median(
        string id,
        Func<RunResult, OperationResult> find,
        IReadOnlyList<RunResult> rounds
    )
    {
        OperationResult[] all = [.. rounds.Select(find)];
        return all.Length == 1
            ? all[0]
            : new OperationResult(
                id,
                all[0].Threads,
                (long)Middle(one => one.Count),
                Middle(one => one.MeanMs),
                Middle(one => one.P50Ms),
                Middle(one => one.P90Ms),
                Middle(one => one.P95Ms),
                Middle(one => one.P99Ms),
                Middle(one => one.MaxMs),
                "",
                all.Any(one => one.Skipped is null) ? null : (long)Middle(one => one.Skipped!.Value)
            );

        double Middle(Func<OperationResult, double> figure) =>
            Figure.Of(all.Select(one => (double?)figure(one)))!.Value.Median;
    }

    private RunResult[] HasAll(string operation) => [.. Rounds.Where(run => Find(run, operation) is not null)];
}
