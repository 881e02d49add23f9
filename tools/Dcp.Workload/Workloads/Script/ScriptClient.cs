using System.Collections.Immutable;

namespace Dcp.Workload.Workloads.Script;

/// <summary>
/// A client that picks a weighted choice of scripts for each cycle. As in pgbench, its variables keep their values
/// for the whole run.
/// </summary>
internal sealed class ScriptClient(
    ImmutableArray<ScriptChoice> choices,
    IReadOnlyDictionary<string, ScriptValue> variables,
    bool autocommit,
    Random random,
    TimeProvider time
) : ISleepingClient
{
    private readonly ScriptExecutor _executor = new(time);
    private readonly ScriptContext _context = new(random, variables);
    private readonly int _totalWeight = choices.Sum(choice => choice.Weight);
    private readonly WorkloadTransaction[]?[] _cycles = new WorkloadTransaction[choices.Length][];

    /// <summary>The position in the cycle of the script that ran last; null before the cycle's first.</summary>
    private int? _lastStep;

    public long WakeTimestamp => _executor.WakeTimestamp;

    public void CancelSleepsWith(CancellationToken cancellation) => _executor.SleepCancellation = cancellation;

    public ValueTask<IReadOnlyList<WorkloadTransaction>> NextCycleAsync(CancellationToken stop)
    {
        stop.ThrowIfCancellationRequested();
        _lastStep = null;
        var remainingWeight = random.Next(_totalWeight);
        for (var i = 0; i < choices.Length; i++)
        {
            remainingWeight -= choices[i].Weight;
            if (remainingWeight < 0)
                return new(_cycles[i] ??= [.. choices[i].Files.Select(CreateTransaction)]);
        }

        throw new InvalidOperationException("The random draw exceeds the total weight.");
    }

    private WorkloadTransaction CreateTransaction(ScriptFile file, int step) =>
        new(
            file.Name,
            (connection, cancellation) =>
            {
                // A retry starts with the same variables as the first attempt.
                if (_lastStep == step)
                    _context.UndoChanges();
                else
                    _context.KeepChanges();
                _lastStep = step;
                return _executor.RunAsync(file, _context, connection, cancellation);
            },
            // A partly committed script must not be retried from the start.
            MaxRetries: autocommit && !file.IsOneTransaction ? 0 : null,
            SkipsAfterFailure: step > 0,
            GetLocation: () => $"{file.Path}:{_context.Line}"
        );
}
