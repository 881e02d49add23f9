using System.Globalization;

namespace Dcp.Server.PoolSizing;

/// <summary>
/// Calculates the load of a PostgreSQL server from the state of its backends: those that wait for nothing need a core,
/// and those that wait for a lock wait for each other. Readings are noisy, so each is averaged with the previous
/// smoothed value.
/// </summary>
/// <param name="coreCount">The number of cores of the server's host; 0 if not set. Then only locks count.</param>
internal sealed class PostgresLoad(int coreCount)
{
    /// <summary>
    /// One cell with three numbers: backends that run without waiting, those that wait for a lock, and all active ones.
    /// Without pg_read_all_stats, only those of the same user are visible.
    /// </summary>
    internal const string Sql =
        "select concat_ws(' ', count(*) filter (where wait_event is null), count(*) filter (where wait_event_type = 'Lock'), count(*)) "
        + "from pg_catalog.pg_stat_activity where state = 'active' and backend_type = 'client backend' and pid <> pg_catalog.pg_backend_pid()";

    /// <summary>
    /// The number of running backends per core at which the server counts as overloaded. dcp's own choice; the
    /// throughput usually decides much earlier.
    /// </summary>
    private const double MaxRunningPerCore = 4;

    /// <summary>
    /// The fraction of active backends waiting for locks above which more backends are harmful. This only stops growth,
    /// because in a healthy database, too, one lock may have many waiters.
    /// </summary>
    private const double MaxBlockedFraction = 0.5;

    private const double StopGrowthPressure = 0.7;
    private const double MaxLockPressure = 0.95;

    private double? _smoothedRunning;
    private double? _smoothedBlockedFraction;

    /// <summary>Null if the response is invalid.</summary>
    internal DatabaseLoad? Parse(string result)
    {
        var parts = result.Split(' ');
        Span<int> numbers = stackalloc int[3];
        if (parts.Length != numbers.Length)
            return null;
        for (var i = 0; i < numbers.Length; i++)
        {
            if (!int.TryParse(parts[i], NumberStyles.None, CultureInfo.InvariantCulture, out numbers[i]))
                return null;
        }

        var (runningCount, blockedCount, activeCount) = (numbers[0], numbers[1], numbers[2]);
        _smoothedRunning = Smooth(_smoothedRunning, runningCount);
        _smoothedBlockedFraction = Smooth(
            _smoothedBlockedFraction,
            activeCount > 0 ? (double)blockedCount / activeCount : 0
        );
        var cpuPressure = coreCount > 0 ? _smoothedRunning.Value / (MaxRunningPerCore * coreCount) : 0;
        var lockPressure = Math.Min(
            MaxLockPressure,
            _smoothedBlockedFraction.Value / MaxBlockedFraction * StopGrowthPressure
        );
        var text = string.Create(
            CultureInfo.InvariantCulture,
            $"{runningCount} running, {blockedCount} waiting for locks, {activeCount} active{(coreCount > 0 ? $", {coreCount} cores" : "")}"
        );
        return new DatabaseLoad(Math.Max(cpuPressure, lockPressure), text);
    }

    private static double Smooth(double? previous, double current) =>
        previous is { } value ? (value + current) / 2 : current;
}
