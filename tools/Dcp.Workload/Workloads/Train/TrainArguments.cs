namespace Dcp.Workload.Workloads.Train;

/// <summary>Argument names, which match the workload that this one is modeled on.</summary>
internal static class TrainArguments
{
    public const string MinBatchSize = "min_batch_size";
    public const string MaxBatchSize = "max_batch_size";
    public const string Delay = "delay";
    public const string SkipLocked = "skip_locked";
    public const string Events = "events";
}
