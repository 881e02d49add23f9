using Dcp.Workload.Results;

namespace Dcp.Workload.Running.Comparing;

/// <summary>One run of a comparison and its outcome.</summary>
/// <param name="Result">Null if the run produced no result.</param>
/// <param name="Failure">
/// The reason for a missing or partial result; null after a complete run. A partial result is kept, but excluded from
/// the statistics.
/// </param>
/// <param name="IsControl">This is a control run, which repeats the first target to measure run-to-run noise.</param>
internal sealed record ComparedRun(string Target, int Round, RunResult? Result, string? Failure, bool IsControl = false)
{
    public bool IsIncluded => Result is not null && Failure is null;

    /// <summary>The target's name in lists of runs.</summary>
    public string Label => IsControl ? $"{Target} again" : Target;
}
