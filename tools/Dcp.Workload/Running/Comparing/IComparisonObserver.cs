namespace Dcp.Workload.Running.Comparing;

/// <summary>Receives progress notifications from a comparison.</summary>
internal interface IComparisonObserver
{
    /// <returns>A receiver for the run's once-per-second progress, or null.</returns>
    IProgress<RunProgress>? OnRunStarting(string target, int round);

    void OnRunFinished(ComparedRun run);
}
