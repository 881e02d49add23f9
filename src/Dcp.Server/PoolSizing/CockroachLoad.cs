using System.Globalization;

namespace Dcp.Server.PoolSizing;

/// <summary>
/// Calculates the load of a CockroachDB node from two readings of its metrics: goroutines that wait for a core, the
/// part of the time in which admission control had no free slot, and the waiting time for admission. The largest one
/// counts.
/// </summary>
internal sealed class CockroachLoad
{
    /// <summary>
    /// The value at which admission control itself begins to remove slots
    /// (admission.kv_slot_adjuster.overload_threshold).
    /// </summary>
    private const double MaxRunnablePerCpu = 32;

    /// <summary>No slot was free half of the time. dcp's own choice.</summary>
    private const double MaxExhaustedFraction = 0.5;

    /// <summary>A mean waiting time for admission that is longer than most statements. dcp's own choice.</summary>
    private const double MaxWaitSeconds = 0.01;

    private const double Nanosecond = 1e-9;
    private const double Microsecond = 1e-6;

    private StatusVarsReader? _previousMetrics;

    /// <param name="elapsedSeconds">Time since the last reading.</param>
    internal DatabaseLoad Compute(StatusVarsReader current, double elapsedSeconds)
    {
        var previous = _previousMetrics;
        _previousMetrics = current;
        var exhaustedFraction =
            GetDurationUnit(current.Version) is { } unit && elapsedSeconds > 0
                ? Delta(current.ExhaustedDuration, previous?.ExhaustedDuration) * unit / elapsedSeconds
                : null;
        var waitCount = Delta(current.WaitCount, previous?.WaitCount);
        var meanWait =
            waitCount > 0
                ? Delta(current.WaitNanoseconds, previous?.WaitNanoseconds) * Nanosecond / waitCount
                : waitCount;
        List<string> details = [];
        if (current.RunnablePerCpu is { } runnable)
            details.Add($"{runnable:0.0} runnable/cpu");
        if (exhaustedFraction is { } fraction)
            details.Add($"slots exhausted {100 * fraction:0}%");
        if (meanWait is { } waitSeconds)
            details.Add($"admission wait {1000 * waitSeconds:0.0}ms");
        var pressure = Math.Max(
            Math.Max(
                (current.RunnablePerCpu ?? 0) / MaxRunnablePerCpu,
                (exhaustedFraction ?? 0) / MaxExhaustedFraction
            ),
            (meanWait ?? 0) / MaxWaitSeconds
        );
        return new DatabaseLoad(pressure, string.Join(", ", details));
    }

    /// <summary>
    /// The unit of the exhausted durations in seconds: microseconds up to version 25, nanoseconds from 26.1 on. Null
    /// for an unknown version, because no value is better than one that may be wrong by a factor of a thousand.
    /// </summary>
    internal static double? GetDurationUnit(string? version)
    {
        if (
            version is null
            || !version.StartsWith('v')
            || version.IndexOf('.', StringComparison.Ordinal) is var dotIndex && dotIndex < 0
        )
            return null;
        if (
            !int.TryParse(
                version.AsSpan(1, dotIndex - 1),
                NumberStyles.None,
                CultureInfo.InvariantCulture,
                out var majorVersion
            )
        )
            return null;
        return majorVersion >= 26 ? Nanosecond : Microsecond;
    }

    /// <summary>The increase of a counter; null after a restart of the node, which resets its counters.</summary>
    private static double? Delta(double? current, double? previous) => current >= previous ? current - previous : null;
}
