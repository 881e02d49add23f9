namespace Dcp.Workload.Timing;

/// <summary>A client's pause before a cycle.</summary>
internal static class ThinkTime
{
    /// <summary>Varies by 25 % each way, so that the clients do not stay in step.</summary>
    public static TimeSpan Next(double meanMs, Random random) =>
        TimeSpan.FromMilliseconds(meanMs * (0.75 + (random.NextDouble() / 2)));
}
