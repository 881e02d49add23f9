namespace Dcp.Workload.Workloads.Script;

/// <summary>
/// A client that picks a weighted choice of scripts for each cycle. As in pgbench, its variables keep their values
/// for the whole run.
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
    private readonly ScriptContext _context = new(random, variables);
    private readonly int _totalWeight = choices.Sum(choice => choice.Weight);

    public ValueTask<IReadOnlyList<WorkloadTransaction>> NextCycleAsync(CancellationToken stop)
    {
        stop.ThrowIfCancellationRequested();
        var remainingWeight = random.Next(_totalWeight);
        foreach (var choice in choices)
        {
            remainingWeight -= choice.Weight;
            if (remainingWeight < 0)
                return new ValueTask<IReadOnlyList<WorkloadTransaction>>([.. choice.Files.Select(CreateTransaction)]);
        }

        throw new InvalidOperationException("The random draw exceeds the total weight.");
    }

    private WorkloadTransaction CreateTransaction(ScriptFile file, int index)
    {
        ScriptContext? firstAttempt = null;
        return new(
            file.Name,
            (connection, cancellation) =>
            {
                // A retry starts with the same variables as the first attempt.
                if (firstAttempt is null)
                    firstAttempt = _context.Copy();
                else
                    _context.Restore(firstAttempt);
                return _executor.RunAsync(file, _context, connection, cancellation);
            },
            // A partly committed script must not be retried from the start.
            MaxRetries: autocommit && !file.IsOneTransaction ? 0 : null,
            SkipsAfterFailure: index > 0,
            GetLocation: () => $"{file.Path}:{_context.Line}"
        );
    }
}
