namespace Dcp.Workload.Results;

/// <summary>The failures of a run's worst operation.</summary>
/// <param name="Operation">The operation with the highest error rate.</param>
/// <param name="FailureCount">Number of failures.</param>
/// <param name="ErrorRate">The error rate, from 0 to 1. Retries do not count as separate attempts.</param>
/// <param name="TopError">The operation's most frequent error.</param>
public sealed record RunFailures(string Operation, long FailureCount, double ErrorRate, ErrorCount TopError)
{
    /// <summary>At or above this error rate, the latencies of the successful operations are unreliable.</summary>
    public const double MaxErrorRate = 0.01;

    public bool ExceedsLimit => ErrorRate >= MaxErrorRate;

    /// <summary>Null if nothing failed. Failed connection attempts do not count.</summary>
    public static RunFailures? From(RunResult run) =>
        (
            from error in run.Errors
            group error by error.Operation into errors
            let operation = run.Operations.FirstOrDefault(operation => operation.Id == errors.Key)
            where operation is not null
            let failureCount = errors.Sum(error => error.Count)
            let errorRate = failureCount / (double)(failureCount + operation.Count)
            orderby errorRate descending
            select new RunFailures(errors.Key, failureCount, errorRate, errors.MaxBy(error => error.Count)!)
        ).FirstOrDefault();

    /// <summary>Example: <c>50.6 % of pay operations failed (253: canceling statement …, SQLSTATE 57014)</c>.</summary>
    public override string ToString()
    {
        var sqlStateText = TopError.SqlState.StartsWith('-') ? "" : $", SQLSTATE {TopError.SqlState}";
        var subject = Operation == "__cycle__" ? "cycles" : $"{Operation} operations";
        return $"{100 * ErrorRate:0.#} % of {subject} failed ({FailureCount:N0}: {TopError.Example.ReplaceLineEndings(" ")}{sqlStateText})";
    }
}
