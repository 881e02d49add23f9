namespace Dcp.Server.Pools;

/// <summary>The times (timestamps) of the next run of a check. Each event gives a new schedule.</summary>
/// <param name="EarliestAt">The end of the pause after the last refresh.</param>
/// <param name="RoutineAt">The time of the refresh that looks for changes outside dcp.</param>
/// <param name="IsStale">The copy is known to lack something, so the refresh is due after the pause.</param>
/// <param name="IsRequired">A client cannot continue without the next refresh, so it is overdue at once.</param>
internal readonly record struct RefreshSchedule(long EarliestAt, long RoutineAt, bool IsStale, bool IsRequired = false)
{
    /// <summary>The time between two routine checks. With the <see cref="Grace"/>, it adds up to ten seconds.</summary>
    internal static readonly TimeSpan Interval = TimeSpan.FromSeconds(8.5);

    /// <summary>A check is overdue if no client has released a server for it within this time.</summary>
    internal static readonly TimeSpan Grace = TimeSpan.FromSeconds(1.5);

    /// <summary>The least pause after a refresh, as a multiple of the time that it took.</summary>
    internal const int MinPauseFactor = 100;

    internal long DueAt =>
        IsRequired ? 0
        : IsStale ? EarliestAt
        : RoutineAt;

    internal bool IsOverdue(long now, PoolTime time) => IsRequired || now >= RoutineAt + time.ToClockTicks(Grace);

    /// <summary>Clients wait for an overdue refresh. One that begins in time may take as long as it needs.</summary>
    internal RefreshSchedule Begin(long now, PoolTime time) =>
        new(EarliestAt, IsOverdue(now, time) ? 0 : now + time.ToClockTicks(Interval), IsStale: false);

    internal RefreshSchedule End(RefreshOutcome outcome, long now, PoolTime time)
    {
        var duration = now - outcome.StartedAt;
        var retryAt = now + time.ToClockTicks(outcome.Backoff);
        var restedAt = Math.Max(now + (duration * outcome.PauseFactor), retryAt);
        var routineAt = Math.Max(outcome.StartedAt + time.ToClockTicks(Interval), restedAt);
        var earliestAt =
            outcome.CanWait ? routineAt
            : outcome.NeedsRetry ? retryAt
            : Math.Max(now + (duration * outcome.StalePauseFactor), retryAt);
        var isStale = IsStale || (outcome.NeedsRetry && !outcome.CanWait);
        return new(Math.Min(earliestAt, routineAt), routineAt, isStale, IsRequired);
    }
}

/// <param name="PauseFactor">The least pause before a routine refresh, as a multiple of this one's duration.</param>
/// <param name="Backoff">The least pause after failures.</param>
/// <param name="NeedsRetry">The refresh was put off, or has failed in a way that may pass.</param>
/// <param name="CanWait">Its server is lost, so its duration is meaningless. The copy stays in use meanwhile.</param>
internal readonly record struct RefreshOutcome(
    long StartedAt,
    int PauseFactor,
    TimeSpan Backoff,
    bool NeedsRetry = false,
    bool CanWait = false
)
{
    /// <summary>The same as <see cref="PauseFactor"/>, for a refresh that has a reason.</summary>
    internal int StalePauseFactor { get; init; } = RefreshSchedule.MinPauseFactor;
}

/// <summary>The state of the server on which a refresh runs.</summary>
internal enum RefreshOccasion
{
    Idle,

    /// <summary>A client waits for the new server, so a large catalog is left for later.</summary>
    Login,

    /// <summary>The server has a client's session, whose role or cancel request may cause a failure.</summary>
    Lease,
}
