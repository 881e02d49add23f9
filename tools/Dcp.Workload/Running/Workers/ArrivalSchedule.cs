namespace Dcp.Workload.Running.Workers;

/// <summary>
/// Schedules a worker's cycles at a target rate, whether or not a client is free. The start times form a Poisson
/// process, like requests from many independent users, and so do those of all workers combined. Thread-safe.
/// </summary>
/// <param name="rate">This worker's cycles per second.</param>
internal sealed class ArrivalSchedule(double rate, DateTimeOffset start, Random random)
{
    private readonly Lock _gate = new();
    private DateTimeOffset _nextDueAt = start + NextInterval(rate, random);

    /// <summary>Claims the next cycle. Each goes to one client, in scheduled order.</summary>
    /// <returns>The scheduled start time, which may be far in the past.</returns>
    public DateTimeOffset ClaimNext()
    {
        lock (_gate)
        {
            var dueAt = _nextDueAt;
            _nextDueAt += NextInterval(rate, random);
            return dueAt;
        }
    }

    /// <summary>
    /// Number of unclaimed cycles scheduled before <paramref name="end"/>. All but the first are estimated from the
    /// rate.
    /// </summary>
    public long CountUnclaimed(DateTimeOffset end)
    {
        lock (_gate)
            return _nextDueAt >= end ? 0 : 1 + (long)((end - _nextDueAt).TotalSeconds * rate);
    }

    private static TimeSpan NextInterval(double rate, Random random) =>
        TimeSpan.FromSeconds(-Math.Log(1 - random.NextDouble()) / rate);
}
