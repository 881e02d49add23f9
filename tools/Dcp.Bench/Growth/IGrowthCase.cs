namespace Dcp.Bench.Growth;

/// <summary>A benchmark case whose input can be scaled up.</summary>
internal interface IGrowthCase
{
    /// <summary>Names of the metrics, which are all in milliseconds.</summary>
    IReadOnlyList<string> MetricNames { get; }

    /// <summary>The smallest size.</summary>
    int BaseSize { get; }

    /// <summary>Returns one value for each of <see cref="MetricNames"/>.</summary>
    /// <exception cref="BenchException">The measurement failed.</exception>
    Task<double[]> MeasureAsync(int size, CancellationToken cancellation);
}
