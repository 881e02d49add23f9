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
    private readonly int _weights = choices.Sum(choice => choice.Weight);

    public ValueTask<IReadOnlyList<WorkloadTransaction>> NextCycleAsync(CancellationToken stop)
    {
        stop.ThrowIfCancellationRequested();
        var drawn = random.Next(_weights);
        foreach (var choice in choices)
        {
            drawn -= choice.Weight;
            if (drawn < 0)
                return new ValueTask<IReadOnlyList<WorkloadTransaction>>(Begin(choice.Files));
        }

        throw new InvalidOperationException("The random draw exceeds the total weight.");
    }

    private WorkloadTransaction[] Begin(IReadOnlyList<ScriptFile> files)
    {
        ScriptContext cycle = new(random);
        foreach (var (name, value) in variables)
            cycle.Set(name, value);
        return
        [
            .. files.Select(
                (file, index) =>
                    new WorkloadTransaction(
                        file.Name,
                        async (connection, cancellation) =>
                        {
                            // A retry starts with the same variables as the first attempt.
                            var own = cycle.Copy();
                            await _executor.RunAsync(file, own, connection, cancellation);
                            cycle.Adopt(own);
                        },
                        // A partly committed script must not be retried from the start.
                        Retries: autocommit && !file.IsOneTransaction ? 0 : null,
                        NeedsLast: index > 0
                    )
            ),
        ];
    }
}
