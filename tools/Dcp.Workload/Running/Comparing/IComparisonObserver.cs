namespace Dcp.Workload.Running.Comparing;

/// <summary>Receives progress notifications from a comparison.</summary>
internal interface IComparisonObserver
{
    /// <summary>Announces a change to a database before a run.</summary>
    void OnPreparing(string action);

    void OnRunFinished(ComparedRun run);
}
