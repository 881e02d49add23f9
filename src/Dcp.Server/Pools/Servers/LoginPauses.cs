namespace Dcp.Server.Pools;

/// <summary>
/// Limits logins according to earlier results. Until one has succeeded, only one at a time is tried, to find out
/// whether the database can be reached. After a failure there is a pause, which doubles each time. Times are timestamps
/// of the clock. Under the pool's lock.
/// </summary>
internal sealed class LoginPauses(PoolTime time)
{
    /// <summary>
    /// Limit of simultaneous logins: enough to fill a pool quickly, without overloading the database.
    /// </summary>
    internal const int MostTogether = 4;

    internal static readonly TimeSpan First = TimeSpan.FromMilliseconds(200);

    private TimeSpan _pause;
    private long _until;
    private long? _failingSince;
    private long? _reportedAt;
    private bool _isProven;

    /// <summary>The error of the last login; null if it succeeded, or if it says nothing about the next one.</summary>
    internal PoolError? Failure { get; private set; }

    /// <summary>
    /// The database was unreachable, starting or full. That may have changed, so the next client does not get this
    /// error without a new attempt.
    /// </summary>
    internal bool IsAway { get; private set; }

    internal bool IsPause(long now) => Failure is not null && now < _until;

    internal bool Allows(int underWay, long now) =>
        underWay < (_isProven ? MostTogether : 1) && (Failure is null || (underWay == 0 && now >= _until));

    internal void Succeeded()
    {
        Forget();
        _isProven = true;
    }

    /// <summary>
    /// Notes a failed login, and returns the time until the next attempt. Simultaneous failures count as one.
    /// </summary>
    internal TimeSpan Failed(LoginFailed failure, TimeSpan longest, long now)
    {
        if (!IsPause(now))
        {
            _pause = _pause == TimeSpan.Zero ? First : _pause * 2;
            if (_pause > longest)
                _pause = longest;
            _until = now + time.Ticks(_pause);
            if (!failure.Away)
                _until = Math.Min(_until, now + UntilRegularAttempt(time.Ticks(longest), now));
        }

        Failure = failure.Told;
        IsAway = failure.Away || failure.Error.IsTransient || failure.Outage is not null;
        _isProven = false;
        return time.Span(_until - now);
    }

    /// <summary>
    /// Decides whether waiting clients get this error. They get a transient one only after each full interval, so that
    /// they can outwait it however many attempts dcp makes meanwhile.
    /// </summary>
    internal bool TryReport(LoginFailed failure, TimeSpan interval, long now)
    {
        if (failure.Error.IsTransient && now - (_reportedAt ??= now) < time.Ticks(interval))
            return false;
        _reportedAt = now;
        return true;
    }

    /// <summary>Forgets failures, because the host or login has changed.</summary>
    internal void Forget()
    {
        (Failure, _failingSince, _reportedAt) = (null, null, null);
        _pause = TimeSpan.Zero;
    }

    /// <summary>Growing pauses must not skip the attempts that a fixed interval would have made.</summary>
    private long UntilRegularAttempt(long interval, long now) =>
        interval > 0 ? interval - ((now - (_failingSince ??= now)) % interval) : 0;
}

/// <summary>Calculates with times as differences of a clock's timestamps.</summary>
/// <param name="Frequency">Ticks of the clock per second.</param>
internal readonly record struct PoolTime(long Frequency)
{
    internal long Ticks(TimeSpan span) => (long)((Int128)span.Ticks * Frequency / TimeSpan.TicksPerSecond);

    internal TimeSpan Span(long ticks) => new((long)((Int128)ticks * TimeSpan.TicksPerSecond / Frequency));
}
