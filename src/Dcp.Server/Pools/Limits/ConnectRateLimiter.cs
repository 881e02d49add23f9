using Dcp.Net;

namespace Dcp.Server.Pools;

/// <summary>
/// Limits the rate at which servers are opened to a database, over all its pools, so that many new clients do not cause
/// a burst of logins. Any thread.
/// </summary>
internal sealed class ConnectRateLimiter
{
    private readonly Lock _lock = new();
    private long _nextAllowedAt = long.MinValue;

    /// <summary>Null if a server may be opened now. Otherwise the time until then.</summary>
    /// <param name="maxPerSecond">0 for no limit.</param>
    internal TimeSpan? TryAcquire(int maxPerSecond, Reactor reactor)
    {
        if (maxPerSecond == 0)
            return null;
        lock (_lock)
        {
            var now = reactor.Clock.GetTimestamp();
            if (now < _nextAllowedAt)
                return reactor.Elapsed(now, _nextAllowedAt);
            _nextAllowedAt = now + reactor.ToClockTicks(TimeSpan.FromSeconds(1) / maxPerSecond);
            return null;
        }
    }
}
