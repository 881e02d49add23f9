namespace Dcp.Server.Targets;

/// <summary>
/// A time limit for several steps together, which begins now. A new limit for each step would keep a slow host in use.
/// </summary>
internal sealed class SharedDeadline(TimeProvider clock, TimeLimit limit)
{
    private readonly long _startedAt = clock.GetTimestamp();
    private TimeSpan _travelTime;
    private int _roundTripCount;
    private bool _hasResponse;

    internal SharedDeadline(TimeProvider clock, TimeSpan timeout)
        : this(clock, TimeLimit.Total(timeout)) { }

    /// <summary>The time of steps that have a limit of their own, and do not count.</summary>
    internal TimeSpan ExcludedTime { get; set; }

    internal bool IsExpired => Elapsed >= Timeout;

    /// <summary>The limit for the next step. Never zero, which would mean no limit.</summary>
    internal TimeSpan Remaining => new(Math.Max(1, (Timeout - Elapsed).Ticks));

    private TimeSpan Elapsed => clock.GetElapsedTime(_startedAt) - ExcludedTime;

    private TimeSpan Timeout => _hasResponse && limit.WaitsForSlowHost ? limit.Max : limit.Allow(_travelTime);

    /// <summary>Allows for further round trips. The earlier ones count with the latest measurement too.</summary>
    internal void AddRoundTrips(int count, RoundTrip roundTrip) =>
        _travelTime = roundTrip.Allowance * (_roundTripCount += count);

    internal void OnResponse() => _hasResponse = true;
}
