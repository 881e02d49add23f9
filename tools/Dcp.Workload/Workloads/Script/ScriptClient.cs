namespace Dcp.Workload.Workloads.Script;

/// <summary>
/// A client that picks a weighted choice of scripts for each cycle. The scripts of a cycle share variables.
/// </summary>
internal sealed class ScriptClient(
    IReadOnlyList<ScriptChoice> choices,
    IReadOnlyDictionary<string, ScriptValue> variables,
    bool autocommit,
    Random random,
    TimeProvider time
) : IWorkloadClient
{
    private readonly ScriptExecutor _executor = new(time);
    private readonly int _totalWeight = choices.Sum(choice => choice.Weight);

    public ValueTask<IReadOnlyList<WorkloadTransaction>> NextCycleAsync(CancellationToken stop)
    {
        stop.ThrowIfCancellationRequested();
        var remainingWeight = random.Next(_totalWeight);
        foreach (var choice in choices)
        {
            remainingWeight -= choice.Weight;
            if (remainingWeight < 0)
                return new ValueTask<IReadOnlyList<WorkloadTransaction>>(CreateTransactions(choice.Files));
        }

        throw new InvalidOperationException("The random draw exceeds the total weight.");
    }

    private WorkloadTransaction[] CreateTransactions(IReadOnlyList<ScriptFile> files)
    {
        ScriptContext cycleContext = new(random);
        foreach (var (name, value) in variables)
            cycleContext.Set(name, value);
        return
        [
            .. files.Select(
                (file, index) =>
                    new WorkloadTransaction(
                        file.Name,
                        async (connection, cancellation) =>
                        {
                            // A retry starts with the same variables as the first attempt.
                            var attemptContext = cycleContext.Copy();
                            await _executor.RunAsync(file, attemptContext, connection, cancellation);
                            cycleContext.AdoptVariables(attemptContext);
                        },
                        // A partly committed script must not be retried from the start.
                        MaxRetries: autocommit && !file.IsOneTransaction ? 0 : null,
                        SkipsAfterFailure: index > 0
                    )
            ),
        ];
    }
}
